#include "url/percent_encoding.h"

#include <boost/url/encode.hpp>
#include <boost/url/grammar/alnum_chars.hpp>
#include <boost/url/grammar/lut_chars.hpp>
#include <boost/url/pct_string_view.hpp>

namespace kindred {

std::string PercentEncode(std::string_view bytes, const char* kept, bool lower_case) {
  constexpr boost::urls::grammar::lut_chars kAlnum(boost::urls::grammar::alnum_chars);
  boost::urls::encoding_opts options;
  options.lower_case = lower_case;
  return boost::urls::encode(bytes, kAlnum + kept, options);
}

std::optional<std::string> PercentDecode(std::string_view text) {
  const auto checked = boost::urls::make_pct_string_view(text);
  return checked ? std::optional(checked->decode()) : std::nullopt;
}

}  // namespace kindred
