#ifndef KINDRED_CONFIG_IDLE_OPTIONS_H_
#define KINDRED_CONFIG_IDLE_OPTIONS_H_

// The settings of Redis and Valkey that have no effect here, each with the reason. They are options
// like those of config/options.h: files and flags may have them, CONFIG GET answers Redis's default
// or what was set, and CONFIG SET takes what Redis would. So whoever comes with a Redis's settings,
// or a program that asks for them, needs to change nothing; the log says once what is idle, and
// why.
//
// Constant data; any thread.

#include <span>
#include <string_view>

#include "config/option_row.h"

namespace kindred {

// `doc` is the reason: a sentence without its full stop, the same for all rows that share it.
std::span<const OptionRow> IdleOptionRows();

// What Redis's files may say and a Kindred refuses, as to go on would betray their author.
struct RefusedSetting {
  std::string_view name;
  std::string_view alias;
  std::string_view why;
  // The value that asks for nothing. It is taken, and the option's idle row takes no other.
  std::string_view unless = {};
};
std::span<const RefusedSetting> RefusedSettings();

}  // namespace kindred

#endif  // KINDRED_CONFIG_IDLE_OPTIONS_H_
