#include "results/result_writer.h"

namespace kindred::search {

ResultWriter::ResultWriter(ReplyWriter& reply, uint64_t total, size_t results, size_t parts)
    : reply_(reply), total_(total), parts_(parts) {
  if (has_maps()) {
    reply.Map(5);
    Part("attributes").Array(0);
    Part("format").Simple("STRING");
    Part("results").Array(results);
  } else {
    reply.Array(1 + results * parts);
    reply.Integer(total);
  }
}

void ResultWriter::BeginResult() {
  if (has_maps()) reply_.Map(parts_ + 1);
}

ReplyWriter& ResultWriter::Part(std::string_view name) {
  if (has_maps()) reply_.Simple(name);
  return reply_;
}

void ResultWriter::EndResult() {
  if (has_maps()) Part("values").Array(0);
}

void ResultWriter::Finish() {
  if (!has_maps()) return;
  Part("total_results").Integer(total_);
  Part("warning").Array(0);
}

}  // namespace kindred::search
