// Keeps a transaction from fetching long strings of which this node has a copy. It asks for their
// outlines, and takes each value from the own version with the same dot. A dot names one value, so
// it does not matter whether that version is known here to be decided.
//
// A plain value, for one step of a transaction. It takes the locks of stripes.
#ifndef KINDRED_LOOP_BORROWED_STRINGS_H_
#define KINDRED_LOOP_BORROWED_STRINGS_H_

#include <map>
#include <string>
#include <vector>

#include "causal/record.h"
#include "request/cluster_view.h"
#include "request/settings.h"
#include "state/stripes.h"

namespace kindred {

class BorrowedStrings {
 public:
  // Both outlive it.
  BorrowedStrings(Stripes& stripes, const Settings& settings)
      : stripes_(stripes), settings_(settings) {}

  // The key's value is about to be read.
  void Consider(const std::string& record_key, const ClusterView& view);
  // Whether to ask for its outline instead.
  bool Has(const std::string& record_key) const { return versions_.contains(record_key); }
  // Completes the record that was read of a key. False: this node lacks one of its values.
  bool Fill(const std::string& record_key, Record* record, const ClusterView& view) const;

 private:
  std::vector<Version> OwnVersionsOf(const std::string& record_key, const ClusterView& view) const;

  Stripes& stripes_;
  const Settings& settings_;
  std::map<std::string, std::vector<Version>> versions_;  // as they were before the read
};

}  // namespace kindred

#endif  // KINDRED_LOOP_BORROWED_STRINGS_H_
