#include "keys/dump_payload.h"

#include <utility>

#include "rdb/encoding.h"
#include "rdb/payload.h"
#include "tree/tree_stop.h"

namespace kindred {

std::string EncodeFunctions(const std::vector<std::string_view>& codes) {
  std::string object;
  RdbWriter out(&object);
  for (std::string_view code : codes) {
    out.Type(RdbType::kFunctions);
    out.String(code);
  }
  return WithPayloadFooter(std::move(object));
}

bool DecodeFunctions(std::string_view payload, std::vector<std::string>* codes) {
  constexpr size_t kFunctionBytesMax = size_t{16} << 20;
  try {
    RdbReader in(WithoutPayloadFooter(payload), kFunctionBytesMax);
    while (!in.AtEnd()) {
      if (static_cast<RdbType>(in.Byte()) != RdbType::kFunctions) return false;
      codes->push_back(in.Element());
    }
    return true;
  } catch (const CommandError&) {
    return false;
  }
}

}  // namespace kindred
