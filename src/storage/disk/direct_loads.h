// Reads bodies of the value log with direct I/O and libaio, while the log bypasses the page cache
// (directory/segment_folder.h). Headers come from memory. All else is left to workers: a header on
// the disk, a body that is huge or has patches, a device whose queue is full, and each error.
//
// Threads: one loop's.
#ifndef KINDRED_DISK_DIRECT_LOADS_H_
#define KINDRED_DISK_DIRECT_LOADS_H_

#include <libaio.h>

#include <cstddef>
#include <cstdlib>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "directory/segment_folder.h"
#include "store/async_loads.h"
#include "vlog/place.h"

namespace kindred {

class DirectLoads final : public AsyncLoads {
 public:
  // Gives the value of `records`, with its locator, if that needs no I/O.
  using LookUp = std::function<Found(std::string_view key, std::string* stored)>;
  using IsValid = bool (*)(Column column, std::string_view key, std::string_view value);

  // `segments` outlives it.
  DirectLoads(const SegmentFolder& segments, LookUp look_up, IsValid is_valid);
  // Waits for the reads under way.
  ~DirectLoads() override;
  DirectLoads(const DirectLoads&) = delete;
  DirectLoads& operator=(const DirectLoads&) = delete;

  bool Begin(const std::string& key) override;
  void Submit() override;
  int descriptor() const override { return wake_; }
  void Take(OnLoaded on_loaded) override;

 private:
  struct Load {
    std::string key;
    Found found = Found::kNotInMemory;
    std::string value = {};  // the header, until the body is read
    Locator locator = {};
    std::shared_ptr<const int> file = nullptr;  // until the kernel has the request
    std::unique_ptr<char, decltype(&std::free)> pages{nullptr, std::free};
    iocb request = {};
    std::list<Load>::iterator self = {};
  };

  bool HasRoom();
  bool AppendBody(Load& load, int64_t read_bytes) const;

  const SegmentFolder& segments_;
  const LookUp look_up_;
  const IsValid is_valid_;
  const int wake_;
  io_context_t context_ = nullptr;  // made when it is first needed, as its end takes a while
  bool is_refused_ = false;         // by the kernel
  std::list<Load> reading_, done_;
  std::vector<iocb*> unsubmitted_;
};

}  // namespace kindred

#endif  // KINDRED_DISK_DIRECT_LOADS_H_
