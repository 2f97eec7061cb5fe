// Any bytes as an RDB file. The parser must end without a crash or a large allocation, and with the
// same result whether the bytes arrive at once or a few at a time.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "tests/fixtures/rdb_transcript.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  const kindred::RdbTranscript whole(file), pieces(file, size % 7 + 1);
  CHECK(whole.status.code() == pieces.status.code());
  CHECK(whole.text == pieces.text);
  return 0;
}
