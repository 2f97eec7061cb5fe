// One row of the table of options (config/options.h). A plain value.
#ifndef KINDRED_CONFIG_OPTION_ROW_H_
#define KINDRED_CONFIG_OPTION_ROW_H_

#include <cstdint>
#include <string_view>

namespace kindred {

enum class OptionType : uint8_t {
  kInteger,
  kBytes,  // A size: 1048576, 1mb, 1m, as in Redis.
  kShare,  // A size, or a percentage of the memory that there is: 25%.
  kBool,   // yes or no; true and false in the file.
  kEnum,   // One of `values`.
  kLevel,  // 1..N, ONE, QUORUM, ALL, auto.
  kText,
  kPercentiles,   // config/percentiles.h
  kEvents,        // config/event_classes.h
  kBufferLimits,  // config/buffer_limits.h; a change names only the classes that it changes.
};

// A majority of the replicas, however many they become.
inline constexpr std::string_view kAutoLevel = "auto";

enum class OptionSection : uint8_t {
  kNetwork,
  kSecurity,
  kTls,
  kCluster,
  kStorage,
  kLog,
  kProcess,
  kIdle,  // config/idle_options.h
};

struct OptionRow {
  std::string_view name;
  std::string_view alias;  // A second name, or empty.
  OptionType type = OptionType::kText;
  std::string_view default_text;
  int64_t min = 0;  // kInteger and kBytes: both bounds are allowed.
  int64_t max = 0;
  std::string_view values;  // kEnum: separated by "|".
  OptionSection section = OptionSection::kNetwork;
  bool run_time = false;  // CONFIG SET may change it.
  std::string_view doc;   // One sentence.
};

}  // namespace kindred

#endif  // KINDRED_CONFIG_OPTION_ROW_H_
