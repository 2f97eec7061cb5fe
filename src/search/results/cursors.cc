#include "results/cursors.h"

#include <algorithm>
#include <iterator>

#include "base/bytes.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

// A batch ends with the row that passes this.
constexpr size_t kCursorBatchBytes = size_t{4} << 20;
constexpr uint64_t kCursorSweepMs = 1000;

}  // namespace

Cursor Cursor::Parse(ArgumentReader& in) {
  for (Cursor cursor;;) {
    if (in.Skip("COUNT")) {
      cursor.batch_rows = in.Count("COUNT", 1, UINT32_MAX);
    } else if (in.Skip("MAXIDLE")) {
      // redis-py sends seconds times 1000, which may have a fraction.
      cursor.idle_ms = std::min<double>(in.Number("MAXIDLE", 1, 0x1p63), kIdleMsMax);
    } else {
      return cursor;
    }
  }
}

std::string Cursor::TakeBatch(uint64_t id) {
  const std::string_view rest = std::string_view(rows).substr(taken_bytes);
  size_t count = 0, bytes = 0;
  for (ByteReader in(rest); count < batch_rows && bytes < std::min(rest.size(), kCursorBatchBytes);
       ++count) {
    in.Bytes();
    bytes = rest.size() - in.remaining();
  }
  taken_bytes += bytes;
  std::string batch;
  ByteWriter out(&batch);
  out.Varint(total);
  out.Varint(is_done() ? 0 : id);
  out.Varint(count);
  out.Raw(rest.substr(0, bytes));
  return batch;
}

CursorCommand::CursorCommand(ArgumentReader in) {
  in.Text("the command");
  deletes = in.Skip("DEL");
  if (!deletes && !in.Skip("READ"))
    FailUnsupported("FT.CURSOR " + std::string(in.Text("FT.CURSOR")));
  in.Text("the index");
  id = in.Count("the cursor", 0, INT64_MAX);
  if (!deletes && in.Skip("COUNT")) batch_rows = in.Count("COUNT", 0, UINT32_MAX);
  in.ExpectEnd();
}

absl::Status Cursors::Open(uint64_t index_id, uint64_t id, Cursor cursor, uint64_t now_ms) try {
  const std::lock_guard lock(mutex_);
  const size_t others =
      std::distance(open_.lower_bound({index_id, 0}), open_.upper_bound({index_id, UINT64_MAX}));
  CheckLimit(others + 1, kPerIndexMax, "open cursors of an index on this node");
  CheckLimit(bytes_ + cursor.rows.size(), kBytesMax, "bytes in the open cursors of this node");
  if (open_.contains({index_id, id}))
    Fail("TRYAGAIN the id that was drawn for the cursor is in use");
  bytes_ += cursor.rows.size();
  open_[{index_id, id}] = {std::move(cursor), now_ms};
  return absl::OkStatus();
} catch (const CommandError& error) {
  return absl::ResourceExhaustedError(error.text);
}

absl::StatusOr<std::string> Cursors::Answer(uint64_t index_id,
                                            std::span<const std::string_view> args,
                                            uint64_t now_ms) try {
  const CursorCommand command{ArgumentReader(args)};
  const std::lock_guard lock(mutex_);
  const auto found = open_.find({index_id, command.id});
  if (found == open_.end() || found->second.IsIdle(now_ms))
    Fail(command.deletes ? "Cursor does not exist"
                         : "Cursor not found, id: " + std::to_string(command.id));
  auto& [cursor, used_ms] = found->second;
  used_ms = now_ms;
  if (command.batch_rows > 0) cursor.batch_rows = command.batch_rows;
  std::string batch = command.deletes ? "" : cursor.TakeBatch(command.id);
  if (command.deletes || cursor.is_done()) {
    bytes_ -= cursor.rows.size();
    open_.erase(found);
  }
  return batch;
} catch (const CommandError& error) {
  return absl::NotFoundError(error.text);
}

void Cursors::Sweep(uint64_t now_ms, absl::FunctionRef<bool(uint64_t)> exists) {
  const std::lock_guard lock(mutex_);
  if (now_ms < sweep_ms_) return;
  sweep_ms_ = now_ms + kCursorSweepMs;
  std::erase_if(open_, [&](const auto& each) REQUIRES(mutex_) {
    const bool ends = each.second.IsIdle(now_ms) || !exists(each.first.first);
    if (ends) bytes_ -= each.second.cursor.rows.size();
    return ends;
  });
}

}  // namespace kindred::search
