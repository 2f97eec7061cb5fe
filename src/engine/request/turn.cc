#include "request/turn.h"

namespace kindred {

void Turn::RunOn(uint32_t its_loop, std::function<void(const Turn&)> run) const {
  its_loop == loop ? run(*this) : out->posts.push_back({its_loop, std::move(run)});
}

}  // namespace kindred
