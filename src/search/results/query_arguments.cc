#include "results/query_arguments.h"

namespace kindred::search {

QueryArguments::QueryArguments(ArgumentReader& in) {
  const std::string_view command = in.Text("the command");
  in.Text(command);
  text = in.Text(command);
}

void QueryArguments::ParseOption(ArgumentReader& in) {
  in.RefuseUnsupported({"SUMMARIZE", "HIGHLIGHT", "EXPANDER", "EXPLAINSCORE", "PAYLOAD",
                        "WITHPAYLOADS", "WITHCURSOR", "FORMAT"});
  if (in.Skip("PARAMS")) {
    for (ArgumentReader pairs(in.List("PARAMS")); !pairs.done();) {
      const std::string_view name = pairs.Text("PARAMS");
      if (!options.parameters.emplace(name, pairs.Text("PARAMS")).second)
        FailAbout("Duplicate parameter `{}`", name);
    }
  } else if (in.Skip("DIALECT")) {
    options.dialect = in.Count("DIALECT", 1, 4);
  } else if (in.Skip("TIMEOUT")) {
    timeout_ms = in.Count("TIMEOUT", 0, INT64_MAX);
    if (timeout_ms == 0 || timeout_ms > kTimeoutMsMax) timeout_ms = kTimeoutMsMax;
  } else if (in.Skip("VERBATIM")) {
    options.is_verbatim = true;
  } else if (in.Skip("SLOP")) {
    options.slop = ParseSlop(in.Text("SLOP"));
  } else if (in.Skip("INORDER")) {
    options.is_ordered = true;
  } else if (in.Skip("NOSTOPWORDS")) {
    options.keeps_stop_words = true;
  } else if (in.Skip("LANGUAGE")) {
    options.language = in.Language();
  } else if (in.Skip("INFIELDS")) {
    options.in_fields = in.List("INFIELDS");
    CheckLimit(options.in_fields.size(), kFieldsMax, "fields");
  } else if (in.Skip("SCORER")) {
    scorer = in.Text("SCORER");
  } else if (in.Skip("BM25STD_TANH_FACTOR")) {
    tanh_factor = in.Count("BM25STD_TANH_FACTOR", 1, 10'000);
  } else if (!in.Skip("WITHCOUNT") && !in.Skip("WITHOUTCOUNT")) {  // The count is always exact.
    in.ExpectEnd();
  }
}

void ParseLimit(ArgumentReader& in, Ordering& ordering) {
  ordering.offset = in.Count("LIMIT", 0, kResultsMax);
  ordering.count = in.Count("LIMIT", 0, INT32_MAX);
}

std::vector<Projection> ParseProjections(std::span<const std::string_view> list) {
  std::vector<Projection> projections;
  for (ArgumentReader in(list); !in.done();) {
    const std::string identifier = PropertyName(in.Text("a field"));
    projections.push_back({identifier, in.Skip("AS") ? std::string(in.Text("AS")) : identifier});
    CheckLimit(projections.size(), kColumnsMax, "properties");
  }
  return projections;
}

std::string PropertyName(std::string_view text) {
  return std::string(text.substr(text.starts_with('@') ? 1 : 0));
}

}  // namespace kindred::search
