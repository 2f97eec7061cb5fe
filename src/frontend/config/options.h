#ifndef KINDRED_CONFIG_OPTIONS_H_
#define KINDRED_CONFIG_OPTIONS_H_

// The one table of options. The command line's flags, the configuration file, CONFIG GET and SET,
// and conf/kindred.toml all derive from it, so that adding an option touches one place. Options
// that Redis has carry Redis's names; some of those have one value only and are there because
// clients ask for them.
//
// Constant data; any thread.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/option_row.h"

namespace kindred {

// In the order of the configuration file.
std::span<const OptionRow> OptionRows();
// Those, and behind them the ones without effect (config/idle_options.h).
const std::vector<const OptionRow*>& AllOptions();

// By name or alias, in any case; null if there is none.
const OptionRow* FindOption(std::string_view name);

// The option's name that is most like `name`, for messages about unknown options.
std::string_view NearestOption(std::string_view name);

// Whether its value is a list of words, which Redis's files have without quotes: bind 127.0.0.1 ::1
bool TakesWords(const OptionRow& row);

// No message may show its value, which may have a line end.
bool IsPassword(const OptionRow& row);

// "Network", ...
std::string_view SectionTitle(OptionSection section);

// Why `row` does not take `text`, in the words of Redis's CONFIG SET ("argument must be ..."), or
// nothing if it does.
std::optional<std::string> WhyRefused(const OptionRow& row, std::string_view text);

// The number that `text` stands for: integers and sizes as they are, percents less than 0, yes is 1
// and no is 0, others are 0. REQUIRES: !WhyRefused(row, text)
int64_t OptionNumber(const OptionRow& row, std::string_view text);

}  // namespace kindred

#endif  // KINDRED_CONFIG_OPTIONS_H_
