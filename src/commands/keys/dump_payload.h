#ifndef KINDRED_KEYS_DUMP_PAYLOAD_H_
#define KINDRED_KEYS_DUMP_PAYLOAD_H_

// The code of libraries of functions, as FUNCTION DUMP gives it and FUNCTION RESTORE takes it. It
// ends as the payload of a key does (rdb/payload.h). Pure functions, any thread.
//
//   payload := (0xf5 code:string)* version:u16 crc64:u64

#include <string>
#include <string_view>
#include <vector>

namespace kindred {

std::string EncodeFunctions(const std::vector<std::string_view>& codes);
// False: it is none, or damaged.
bool DecodeFunctions(std::string_view payload, std::vector<std::string>* codes);

}  // namespace kindred

#endif  // KINDRED_KEYS_DUMP_PAYLOAD_H_
