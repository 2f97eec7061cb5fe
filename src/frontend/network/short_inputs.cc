#include "network/short_inputs.h"

#include "network/connection.h"
#include "resp/look_ahead.h"

namespace kindred {
namespace {

// Longer ones are most often several commands, whose session looks ahead itself.
constexpr size_t kShortBytesMax = 512;

}  // namespace

bool ShortInputs::Keep(Connection& connection, std::string_view bytes) {
  // Of TLS, the buffer has only what it was made from.
  const bool lies_in_buffer = bytes.data() == buffer_.bytes.data() + buffer_.kept;
  if (!lies_in_buffer || bytes.size() > kShortBytesMax) return false;
  inputs_.push_back({&connection, bytes});
  buffer_.kept += bytes.size();
  return true;
}

void ShortInputs::Run() {
  if (inputs_.size() > 1) LookAhead();
  for (const Input& input : inputs_) input.connection->Run(input.bytes);
  inputs_.clear();
  buffer_.kept = 0;
}

// The first key of each client, those in one database together: nearly always all.
void ShortInputs::LookAhead() {
  uint8_t db = 0;
  for (const Input& input : inputs_) {
    if (input.connection->db() != db) {
      node_.LookAhead(keys_, db);
      keys_.clear();
      db = input.connection->db();
    }
    FirstArguments(input.bytes, 1, &keys_);
  }
  node_.LookAhead(keys_, db);
  keys_.clear();
}

}  // namespace kindred
