#include "replica/grants.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {
namespace {
constexpr uint8_t kGrantFormat = 1;
const Grant kNobody;

// At most half as far ahead as the vnode has been held. `from` may lie before `since`: messages of
// several rounds.
uint64_t LogUntil(uint64_t since, uint64_t from, uint64_t until) {
  if (from <= since || until <= from) return until;
  return from + std::min((from - since) / 2, Grants::kLoggedMax * (until - from));
}
}  // namespace

std::string Grant::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kGrantFormat);
  out.U64(holder);
  out.U64(since);
  out.U64(until);
  return bytes;
}

bool Grant::Decode(std::string_view bytes, Grant* grant) {
  ByteReader in(bytes);
  if (in.U8() != kGrantFormat) return false;
  grant->holder = in.U64();
  grant->since = in.U64();
  grant->until = in.U64();
  return in.ok() && in.AtEnd();
}

Grants::Answer Grants::OnPrepare(uint32_t vnode, uint64_t actor, uint64_t from, uint64_t until) {
  Given& given = grants_[vnode];
  Grant& grant = given.grant;
  Answer answer;
  answer.granted = grant.holder == actor || from >= grant.until;
  if (!answer.granted) {
    answer.refused_below = grant.until;
    return answer;
  }
  if (grant.holder != actor) {
    answer.taken_over = grant.holder != 0;
    grant = {actor, from, 0};
    given.logged_until = 0;
  }
  grant.until = std::max(grant.until, until);
  answer.since = grant.since;
  if (grant.until > given.logged_until) {
    given.logged_until = std::max(grant.until, LogUntil(grant.since, from, until));
    answer.log = Grant{actor, grant.since, given.logged_until};
  }
  return answer;
}

std::optional<Grant> Grants::Heed(uint32_t vnode, uint64_t holder, uint64_t until) {
  if (until <= Of(vnode).until) return {};
  Given& given = grants_[vnode];
  // It cannot say that nobody else has had it before.
  const uint64_t since = given.grant.holder == holder ? given.grant.since : until;
  given.grant = {holder, since, until};
  given.logged_until = std::max(given.logged_until, until);
  return Grant{holder, since, given.logged_until};
}

const Grant& Grants::Of(uint32_t vnode) const {
  auto found = grants_.find(vnode);
  return found == grants_.end() ? kNobody : found->second.grant;
}

std::optional<Peer> Grants::HolderOf(uint32_t vnode) const {
  const auto found = grants_.find(vnode);
  return found == grants_.end() ? std::nullopt : found->second.peer;
}

std::string Grants::MetaKey(uint32_t vnode) {
  std::string key(kMetaPrefix);
  ByteWriter(&key).U32(vnode);
  return key;
}

bool Grants::VnodeOfMetaKey(std::string_view key, uint32_t* vnode) {
  if (!key.starts_with(kMetaPrefix)) return false;
  ByteReader in(key.substr(kMetaPrefix.size()));
  *vnode = in.U32();
  return in.ok() && in.AtEnd();
}

void Grants::HeldBy(uint32_t vnode, Peer peer) { grants_[vnode].peer = peer; }

void Grants::Restore(uint32_t vnode, const Grant& grant) { grants_[vnode] = {grant, grant.until}; }

}  // namespace kindred
