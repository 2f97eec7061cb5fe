#ifndef KINDRED_SYSTEM_START_THREAD_H_
#define KINDRED_SYSTEM_START_THREAD_H_

// Starts a thread of this process that runs `body`. Its first act is to take some memory: where a
// thread's first dealing with jemalloc 5.3.0 is to give some back, jemalloc sets the thread up
// while it holds a lock that this needs itself, if the heap has hooks (process/allocator.h). Such a
// thread hangs for good.

#include <cstdlib>
#include <thread>
#include <utility>

namespace kindred {

template <typename Body>
std::thread StartThread(Body body) {
  return std::thread([body = std::move(body)]() mutable {
    void* volatile first = std::malloc(1);
    std::free(first);
    body();
  });
}

}  // namespace kindred

#endif  // KINDRED_SYSTEM_START_THREAD_H_
