// CRC-32C, the checksum of RocksDB's logs and blob files. ISA-L picks the fastest instructions that
// the processor has, on x86-64 and on arm64. A pure function.
//
// Debian builds RocksDB for processors without SSE 4.2. Where it is linked statically, the linker
// points its calls here (`--wrap` in src/CMakeLists.txt).
#ifndef KINDRED_WAL_CRC32C_H_
#define KINDRED_WAL_CRC32C_H_

#include <cstdint>
#include <string_view>

namespace kindred {

// `crc` is the checksum of what precedes the bytes; 0 at the start.
uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes);

}  // namespace kindred

#endif  // KINDRED_WAL_CRC32C_H_
