// Loads records for one event loop without a worker: the loop asks the device itself, and is told
// through a descriptor when that has answered. No method waits for the disk.
//
// Threads: its loop's.
#ifndef KINDRED_STORE_ASYNC_LOADS_H_
#define KINDRED_STORE_ASYNC_LOADS_H_

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "store/store.h"

namespace kindred {

class AsyncLoads {
 public:
  virtual ~AsyncLoads() = default;

  // False: this record is for a worker.
  virtual bool Begin(const std::string& key) = 0;
  // Hands all that were begun to the device.
  virtual void Submit() = 0;

  // It is readable when there is something to take.
  virtual int descriptor() const = 0;
  // kNotInMemory: the read has failed, and is for Store::Load. It must not call the methods above.
  using OnLoaded = absl::FunctionRef<void(const std::string& key, Found, std::string_view value)>;
  virtual void Take(OnLoaded on_loaded) = 0;
};

}  // namespace kindred

#endif  // KINDRED_STORE_ASYNC_LOADS_H_
