#include "cluster/script_library.h"

#include <memory>
#include <utility>

#include "command/handler_tools.h"
#include "keys/dump_payload.h"
#include "request/error_reply.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// One FUNCTION LOAD, DELETE, FLUSH or RESTORE.
class LibraryEdit {
 public:
  // `repeats` outlives it.
  LibraryEdit(const Request& request, ExpectedRepeats& repeats)
      : command_(request.row->name),
        args_(request.args),
        may_repeat_(request.cluster_face),
        repeats_(repeats) {}

  // Returns the name of the library that FUNCTION LOAD has loaded. It may be called again.
  absl::StatusOr<std::string> Apply(FunctionLibraries* libraries) {
    const Args args = args_.args();
    names_.clear();
    if (command_ == "function|load")
      return Add(args.back(), /*replaces=*/args.size() > 3, libraries);
    if (command_ == "function|delete") {
      if (!libraries->Delete(args[2]) && !IsRepeat(args[2])) {
        return absl::InvalidArgumentError("ERR Library not found");
      }
      names_.emplace_back(args[2]);
    }
    if (command_ == "function|flush") Flush(libraries);
    if (command_ == "function|restore") {
      if (auto restored = Restore(args, libraries); !restored.ok()) return restored;
    }
    return std::string();
  }

  void OnDone() {
    if (has_flushed_) repeats_.Clear();
    for (const std::string& name : names_) repeats_.Remove(name);
  }

 private:
  bool IsRepeat(std::string_view name) const { return may_repeat_ && repeats_.Has(name); }

  absl::StatusOr<std::string> Add(std::string_view code, bool replaces,
                                  FunctionLibraries* libraries) {
    for (const auto& [name, library] : libraries->all()) {
      if (library->code == code && IsRepeat(name)) return names_.emplace_back(name);
    }
    auto name = libraries->Add(code, replaces);
    if (name.ok()) names_.push_back(*name);
    return name;
  }

  void Flush(FunctionLibraries* libraries) {
    libraries->Clear();
    has_flushed_ = true;
  }

  absl::Status Restore(Args args, FunctionLibraries* libraries) {
    const std::string_view policy = args.size() > 3 ? args[3] : "append";
    const bool replaces = SameWord(policy, "replace");
    if (!replaces && !SameWord(policy, "append") && !SameWord(policy, "flush")) {
      return absl::InvalidArgumentError(
          "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
    }
    std::vector<std::string> codes;
    if (!DecodeFunctions(args[2], &codes)) {
      return absl::InvalidArgumentError(std::string(kDumpChecksum));
    }
    if (SameWord(policy, "flush")) Flush(libraries);
    for (const std::string& code : codes) {
      const auto added = Add(code, replaces, libraries);
      if (added.ok()) continue;
      std::string error(added.status().message());
      std::erase(error, '\'');  // Redis quotes a library's name here and there
      return absl::InvalidArgumentError(error);
    }
    return absl::OkStatus();
  }

  const std::string_view command_;
  const OwnedArgs args_;
  const bool may_repeat_;
  ExpectedRepeats& repeats_;
  std::vector<std::string> names_;  // of the libraries that it has added or deleted
  bool has_flushed_ = false;
};

RosterChange ChangeOfFunctions(const Scripts& scripts, CurrentRoster& roster,
                               const Request& request) {
  const auto edit = std::make_shared<LibraryEdit>(request, roster.changed_libraries());
  RosterChange change;
  change.on_done = [edit](std::string*) { edit->OnDone(); };
  change.edit = [&scripts, edit](RosterSections* sections, ReplyWriter& reply) {
    auto libraries = FunctionLibraries::Decode(sections->functions, *scripts.libraries());
    const auto loaded = edit->Apply(&libraries);
    std::string text = libraries.Encode();
    if (!loaded.ok()) {
      reply.Error(std::string(loaded.status().message()));
      return false;
    }
    if (sections->users.size() + text.size() >= kRosterBytesMax) {
      reply.Error("ERR the libraries are too large together");
      return false;
    }
    sections->functions = std::move(text);
    loaded->empty() ? reply.Simple("OK") : reply.Bulk(*loaded);
    return true;
  };
  change.protocol = request.protocol;
  change.deadline_ms = request.deadline_ms;
  return change;
}

}  // namespace

Submitted ScriptLibrary::Submit(const Request& request, std::string* reply, const Turn& turn) {
  const std::string_view command = request.row->name;
  const bool kills = command.ends_with("|kill");
  if (command.starts_with("function|") && !kills) {
    return {.id = deps_.roster_changes.Submit(
                ChangeOfFunctions(deps_.scripts, deps_.roster, request), turn)};
  }
  ScriptNews news;
  std::string answer;
  if (command == "script|load") {
    const auto script = deps_.scripts.Add(request.args[2], /*stays=*/true);
    if (!script.ok()) {
      ReplyWriter(reply, request.protocol).Error(std::string(script.status().message()));
      return {.done = true};
    }
    news.what = ScriptNews::What::kLoaded;
    news.texts = {std::string(request.args[2])};
    ReplyWriter(&answer, request.protocol).Bulk((*script)->name);
  } else {
    news.what = kills ? ScriptNews::What::kKilled : ScriptNews::What::kFlushed;
    ReplyWriter(&answer, request.protocol).Simple("OK");
  }
  const uint64_t id = deps_.rounds.NewId();
  const bool has_to_kill = !Take(news, turn) && kills;
  const auto then = [id, has_to_kill, answer](Tally<ScriptNewsHeard>&& heard, const Turn& later) {
    const bool killed =
        std::ranges::any_of(heard.answers, [](const auto& each) { return each.second.killed; });
    later.out->replies.push_back(
        {id, 0, has_to_kill && !killed ? ErrorReply(kNotBusy, 2) : answer});
  };
  const RoundTerms terms{OtherMembers(*turn.view), request.deadline_ms, request.deadline_ms};
  deps_.rounds.Begin<ScriptNewsHeard>(
      {.terms = terms, .question = Asking(std::move(news)), .then = then}, turn);
  return {.id = id};
}

// Whether a script was killed.
bool ScriptLibrary::Take(const ScriptNews& news, const Turn& turn) {
  switch (news.what) {
    case ScriptNews::What::kLoaded:
      for (const std::string& text : news.texts) {
        const auto unused = deps_.scripts.Add(text, /*stays=*/true);
        static_cast<void>(unused);  // the node that loaded it has checked it
      }
      return false;
    case ScriptNews::What::kFlushed:
      deps_.scripts.Flush();
      return false;
    case ScriptNews::What::kKilled:
      return deps_.slow_scripts.Kill(turn.now_ms);
    case ScriptNews::What::kRoster: {
      Roster roster;
      const bool is_one = !news.texts.empty() && Roster::Decode(news.texts.front(), &roster);
      if (is_one && deps_.clock.Hear(roster.time(), turn.now_ms)) {
        deps_.roster.Take(std::move(roster));
      }
      return false;
    }
  }
  return false;
}

void ScriptLibrary::OnNews(Peer from, LinkId link, const ScriptNews& news, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;  // as with any roster (Members::OnMessage)
  const bool killed = Take(news, turn);
  const uint64_t after = news.what == ScriptNews::What::kRoster ? deps_.store.last_sequence() : 0;
  turn.out->answers.push_back({link, after, ScriptNewsHeard{news.id, killed}});
}

void ScriptLibrary::OnLinkUp(Peer peer, const Turn& turn) {
  if (turn.loop != 0) return;
  ScriptNews news{0, ScriptNews::What::kLoaded, deps_.scripts.Stays()};
  if (!news.texts.empty()) turn.out->sends.push_back({peer, turn.loop, std::move(news)});
}

}  // namespace kindred
