#include "import/external_sort.h"

#include <algorithm>
#include <deque>
#include <queue>
#include <tuple>
#include <utility>

#include "rdb/encoding.h"
#include "tree/tree_stop.h"

namespace kindred {

namespace {

constexpr size_t kMergedRunsMax = 32;
constexpr size_t kRunBufferBytes = size_t{64} << 10;

struct RunReader {
  explicit RunReader(InputFile& file) : in(file) { in.Byte(); }

  bool Next() {
    if (in.AtEnd()) return false;
    order = in.Length();
    name = in.String();
    return true;
  }

  RdbReader in;  // at the value, which may be large
  uint64_t order = 0;
  std::string name;
};

absl::Status MergeRuns(std::vector<InputFile> runs, ExternalSort::OnItem on_item) {
  const auto is_later = [](const RunReader* a, const RunReader* b) {
    return std::tie(a->order, a->name) > std::tie(b->order, b->name);
  };
  std::priority_queue<RunReader*, std::vector<RunReader*>, decltype(is_later)> heap(is_later);
  std::deque<RunReader> readers;
  absl::Status status;
  try {
    for (InputFile& run : runs) {
      status.Update(run.Rewind());
      if (status.ok() && readers.emplace_back(run).Next()) heap.push(&readers.back());
    }
    while (status.ok() && !heap.empty()) {
      RunReader* const first = heap.top();
      heap.pop();
      status = on_item({first->order, first->name, first->in.String()});
      if (first->Next()) heap.push(first);
    }
  } catch (const ReadStopped& stop) {
    return stop.status;
  } catch (const CommandError&) {
    return absl::DataLossError("a temporary file has been changed");
  }
  return status;
}

absl::StatusOr<InputFile> WriteRun(
    absl::FunctionRef<absl::Status(ExternalSort::OnItem)> visit_items) {
  absl::StatusOr<InputFile> file = InputFile::Temporary();
  if (!file.ok()) return file;
  std::string buffer(1, '\0');  // no gzip file begins so
  absl::Status status = visit_items([&](const ExternalSort::Item& item) {
    RdbWriter out(&buffer);
    out.Length(item.order);
    out.String(item.name);
    out.String(item.value);
    return buffer.size() < kRunBufferBytes ? absl::OkStatus()
                                           : file->Append(std::exchange(buffer, {}));
  });
  if (status.ok()) status = file->Append(buffer);
  if (!status.ok()) return status;
  return file;
}

}  // namespace

absl::Status ExternalSort::Add(const Item& item) {
  buffered_.push_back({item.order, bytes_.size(), static_cast<uint32_t>(item.name.size()),
                       static_cast<uint32_t>(item.value.size())});
  bytes_.append(item.name).append(item.value);
  return bytes_.size() + buffered_.size() * sizeof(Buffered) < run_bytes_ ? absl::OkStatus()
                                                                          : Spill();
}

absl::Status ExternalSort::DrainBuffer(OnItem on_item) {
  const std::string_view bytes = bytes_;
  const auto name_of = [bytes](const Buffered& each) {
    return bytes.substr(each.begin, each.name_bytes);
  };
  std::ranges::sort(buffered_, [&](const Buffered& a, const Buffered& b) {
    return a.order != b.order ? a.order < b.order : name_of(a) < name_of(b);
  });
  absl::Status status;
  for (const Buffered& each : buffered_) {
    status = on_item(
        {each.order, name_of(each), bytes.substr(each.begin + each.name_bytes, each.value_bytes)});
    if (!status.ok()) break;
  }
  buffered_.clear();
  bytes_.clear();
  return status;
}

absl::Status ExternalSort::Spill() {
  absl::StatusOr<InputFile> run = WriteRun([this](OnItem write) { return DrainBuffer(write); });
  for (size_t level = 0; run.ok(); ++level) {
    if (level == runs_.size()) runs_.emplace_back();
    runs_[level].push_back(std::move(*run));
    if (runs_[level].size() < kMergedRunsMax) break;
    run = WriteRun([&](OnItem write) { return MergeRuns(std::exchange(runs_[level], {}), write); });
  }
  return run.status();
}

absl::Status ExternalSort::Drain(OnItem on_item) {
  if (runs_.empty()) return DrainBuffer(on_item);
  if (absl::Status status = Spill(); !status.ok()) return status;
  std::vector<InputFile> all;
  for (std::vector<InputFile>& level : std::exchange(runs_, {}))
    std::ranges::move(level, std::back_inserter(all));
  return MergeRuns(std::move(all), on_item);
}

}  // namespace kindred
