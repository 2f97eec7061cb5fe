#include "acl/acl_sources.h"

#include <optional>
#include <utility>

#include "acl/acl_check.h"
#include "acl/acl_rules.h"
#include "acl/secrets.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/line_end.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint8_t kFormat = 1;
constexpr char kKey[] = "acl-sources";

// Of nothing it is empty.
std::string DigestOf(std::string_view text) { return text.empty() ? "" : PasswordDigest(text); }

Acl::Edit SettingPassword(const CommandTable& commands, std::string_view password) {
  return
      [&commands, password = std::string(password)](AclUsers* users) -> std::optional<std::string> {
        AclUser user = users->default_user();
        CHECK(!ApplyAclRule(commands, "resetpass", &user));
        const std::string rule = password.empty() ? "nopass" : fmt::format(">{}", password);
        CHECK(!ApplyAclRule(commands, rule, &user));
        // Of the clients that read the same secret, some strip its line end and some do not.
        if (const std::string_view bare = WithoutLineEnd(password); !bare.empty())
          CHECK(!ApplyAclRule(commands, fmt::format(">{}", bare), &user));
        users->Put(std::move(user));
        return std::nullopt;
      };
}

Acl::Edit ReplacingBy(AclUsers read) {
  return [read = std::move(read)](AclUsers* users) -> std::optional<std::string> {
    *users = read;
    return std::nullopt;
  };
}

}  // namespace

AclSources::AclSources(Acl& acl, Store& store, Files& files, std::string path)
    : acl_(acl), store_(store), files_(files), path_(std::move(path)) {
  std::string bytes;
  if (store_.Load(Column::kMeta, kKey, &bytes) != Found::kFound) return;
  ByteReader in(bytes);
  const bool known = in.U8() == kFormat;
  Seen seen;
  seen.requirepass = in.Bytes();
  seen.file = in.Bytes();
  if (known && in.AtEnd()) seen_ = std::move(seen);
}

absl::StatusOr<std::string> AclSources::ReadFile() {
  auto text = files_.ReadFile(path_);
  if (text.ok()) return text;
  return absl::Status(text.status().code(),
                      fmt::format("Error loading ACLs, opening file '{}': {}", path_,
                                  std::string(text.status().message())));
}

void AclSources::Remember(const Seen& seen) {
  if (seen == seen_) return;
  seen_ = seen;
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kFormat);
  out.Bytes(seen.requirepass);
  out.Bytes(seen.file);
  Batch batch;
  batch.Put(Column::kMeta, kKey, std::move(bytes));
  store_.Commit(std::move(batch));
}

bool AclSources::IsDefaultPassword(std::string_view password) {
  const Acl::Snapshot now = acl_.Now();
  const AclUser& user = now.users->default_user();
  return !user.nopass && HasPassword(user, password);
}

absl::StatusOr<std::string> AclSources::Settle(std::string_view requirepass, bool joined) {
  std::lock_guard lock(mutex_);
  auto text = ReadFile();
  if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
  Seen seen;
  seen.requirepass = requirepass.empty() ? seen_.requirepass : DigestOf(requirepass);
  seen.file = text.ok() ? DigestOf(*text) : seen_.file;

  std::string note;
  Acl::Edit edit;
  const auto say = [&note](std::string sentence) {
    note += (note.empty() ? "" : "; ") + std::move(sentence);
  };
  if (joined) {
    if (!requirepass.empty() && !IsDefaultPassword(requirepass)) {
      say("requirepass is not the password of the cluster that this node has joined, whose users "
          "hold: change it with CONFIG SET");
    }
    if (text.ok()) {
      say(
          fmt::format("{} was not loaded, as the users of the cluster that this node has joined "
                      "hold",
                      path_));
    }
  } else {
    if (seen.requirepass != seen_.requirepass && !IsDefaultPassword(requirepass)) {
      edit = SettingPassword(acl_.commands(), requirepass);
      say("the default user's password is requirepass");
    }
    if (seen.file != seen_.file) {
      auto users = AclUsers::FromFile(acl_.commands(), *text, path_, all_channels_);
      if (!users.ok()) return users.status();
      if (users->ToRoster().size() >= kRosterBytesMax) {
        return absl::InvalidArgumentError(
            fmt::format("the rules of {} are longer than {} bytes", path_, kRosterBytesMax));
      }
      note.clear();  // the file replaces the default user too
      edit = ReplacingBy(*std::move(users));
      say(fmt::format("the users of {} are those of the cluster", path_));
    }
  }
  if (!edit) {
    Remember(seen);
    return note;
  }
  acl_.Override(edit);
  news_ = acl_.ChangeOf(std::move(edit));
  news_->on_done = [this, seen](std::string*) {
    acl_.Override(nullptr);
    std::lock_guard later(mutex_);
    Remember(seen);
  };
  return note;
}

std::optional<RosterChange> AclSources::TakeNews() {
  std::lock_guard lock(mutex_);
  return std::exchange(news_, std::nullopt);
}

RosterChange AclSources::SetRequirepass(std::string_view password) {
  return acl_.ChangeOf(SettingPassword(acl_.commands(), password));
}

absl::Status AclSources::Save() {
  std::lock_guard lock(mutex_);
  const std::string text = acl_.Now().users->ToFile();
  if (absl::Status status = files_.ReplaceFile(path_, text); !status.ok()) return status;
  Remember({seen_.requirepass, DigestOf(text)});
  return absl::OkStatus();
}

absl::StatusOr<RosterChange> AclSources::Load() {
  std::lock_guard lock(mutex_);
  const auto text = ReadFile();
  if (!text.ok()) return text.status();
  auto users = AclUsers::FromFile(acl_.commands(), *text, path_, all_channels_);
  if (!users.ok()) return users.status();
  RosterChange change = acl_.ChangeOf(ReplacingBy(*std::move(users)));
  change.on_done = [this, digest = DigestOf(*text)](std::string*) {
    std::lock_guard later(mutex_);
    Remember({seen_.requirepass, digest});
  };
  return change;
}

}  // namespace kindred
