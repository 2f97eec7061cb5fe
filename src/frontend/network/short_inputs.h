#ifndef KINDRED_NETWORK_SHORT_INPUTS_H_
#define KINDRED_NETWORK_SHORT_INPUTS_H_

// What clients have sent in one turn of their loop, as long as it is short: it stays in the read
// buffer until all sockets have been read, and is run then. So the records of many clients'
// commands are waited for together, where each client has sent only one (node/node_look_ahead.cc).
//
// Part of a loop, and of its thread.

#include <string_view>
#include <vector>

#include "network/tcp_stream.h"
#include "node/node.h"

namespace kindred {

class Connection;

class ShortInputs {
 public:
  // Both outlive it.
  ShortInputs(ReadBuffer& buffer, Node& node) : buffer_(buffer), node_(node) {}

  // Keeps what `connection` has just read; it lives until Run. False: it is long, and to be run at
  // once, after what is kept. REQUIRES: !full()
  bool Keep(Connection& connection, std::string_view bytes);
  bool empty() const { return inputs_.empty(); }
  bool full() const { return inputs_.size() == Node::kKeysAheadMax; }

  // Runs all that was kept, in its order.
  void Run();

 private:
  void LookAhead();

  struct Input {
    Connection* connection = nullptr;
    std::string_view bytes;
  };

  ReadBuffer& buffer_;
  Node& node_;
  std::vector<Input> inputs_;
  std::vector<std::string_view> keys_;  // LookAhead's; kept for their memory
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_SHORT_INPUTS_H_
