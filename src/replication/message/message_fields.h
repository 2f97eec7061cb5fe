#ifndef KINDRED_MESSAGE_MESSAGE_FIELDS_H_
#define KINDRED_MESSAGE_MESSAGE_FIELDS_H_

// The fields of every message, in the order in which they are sent: the one place to touch when a
// message gets a field. For message_codec.cc and message_describe.cc; field_codec.h explains the
// verbs.

#include "message/all_messages.h"
#include "message/disaster_fields.h"
#include "message/failure_fields.h"
#include "message/field_codec.h"
#include "message/frame_fields.h"
#include "message/hold_fields.h"
#include "message/node_fields.h"
#include "message/search_fields.h"
#include "message/settle_fields.h"

namespace kindred {

void Fields(auto& io, Is<Dot> auto& dot) {
  io.Word("actor", dot.actor);
  io.Time("time", dot.time);
}
inline constexpr auto kAsDot = [](auto& io, auto& dot) { io.Group("", dot); };

void Fields(auto& io, Is<Decided> auto& decided) {
  io.Word("actor", decided.actor);
  io.Time("from", decided.from);
  io.Time("below", decided.below);
  io.List("except", decided.exceptions, kAsTime);
}

// --- a key's records

void Fields(auto& io, Is<Standing> auto& standing) {
  io.Id(standing.life);
  io.Count("changes", standing.changes);
  io.Count("missed", standing.missed);
}

void Fields(auto& io, Is<Guarded::Item> auto& item) {
  io.Key("", item.key);
  io.Object("base", item.base);
  io.Group("dot", item.dot);
  io.Object("", item.change);
  io.List("kept", item.kept, kAsObject);
  io.Time("flushed", item.flushed);
  io.Flag("renamed", item.renamed);
  io.Time("written", item.written);
}

void Fields(auto& io, Is<Guarded> auto& guarded) {
  io.Id(guarded.id);
  io.Items(guarded.items, kAsFields);
  io.Maybe("", guarded.standing, kAsFields);
  io.List("concluded", guarded.concluded, kAsDot);
  io.FlagAndCount("to-reader", guarded.to_reader, "fits-full-disk", guarded.fits_full_disk);
  io.Id(guarded.of_epoch);
  io.Key("decision", guarded.decision);
}

void Fields(auto& io, Is<Ask::Item> auto& item) {
  io.Key("", item.key);
  io.Maybe("digest", item.digest, kAsWord);
}

void Fields(auto& io, Is<Ask> auto& ask) {
  io.Id(ask.id);
  io.Items(ask.items, kAsFields);
  io.Flag("step", ask.step);
  io.Maybe("primary", ask.primary, kAsWord);
  io.Flag("hints", ask.hints);
  io.Id(ask.of_epoch);
}

void Fields(auto& io, Is<Step> auto& step) {
  io.Group("", step.standing);
  io.Word("holder", step.holder);
  io.Flag("holds", step.holds);
}

void Fields(auto& io, Is<Tell::Item> auto& item) {
  io.Flag("same", item.same);
  io.Object("", item.record);
  io.Db("db", item.db);
  io.Time("flushed", item.flushed);
}

void Fields(auto& io, Is<Tell> auto& tell) {
  io.Id(tell.id);
  io.Items(tell.items, kAsFields);
  io.Maybe("step", tell.step, kAsFields);
  io.Flag("not-granted", tell.not_granted);
  io.Id(tell.clock);
  io.Id(tell.fence);
  io.List("undecided", tell.undecided, kAsFields);
}

void Fields(auto& io, Is<LeaseAsk> auto& ask) {
  io.Id(ask.id);
  io.Group("", ask.known);
  io.Flag("lease", ask.lease);
  io.Id(ask.epoch);
}

void Fields(auto& io, Is<Lease> auto& lease) {
  io.Id(lease.id);
  io.Group("", lease.standing);
  io.Flag("all", lease.all);
  io.List("changed", lease.changed, kAsNumber);
  io.Group("decided", lease.decided);
  io.List("flushed", lease.flushed, kAsTime);
  io.Count("us", lease.lease_us);
  io.List("closed", lease.closed, kAsNumber);
}

void Fields(auto& io, Is<Prepare::Item> auto& item) {
  io.Number("vnode", item.vnode);
  io.Time("from", item.from);
  io.Time("until", item.until);
  io.Maybe("root", item.root, kAsWord);
}

void Fields(auto& io, Is<Prepare> auto& prepare) {
  io.Id(prepare.id);
  io.Word("actor", prepare.actor);
  io.List("", prepare.items, kAsFields);
  io.Id(prepare.of_epoch);
}

void Fields(auto& io, Is<Prepared::Item> auto& item) {
  io.Number("vnode", item.vnode);
  io.Time("since", item.since);
  io.Time("refused-below", item.refused_below);
  io.Flag("same", item.same);
}

void Fields(auto& io, Is<Prepared> auto& prepared) {
  io.Id(prepared.id);
  io.List("", prepared.items, kAsFields);
}

void Fields(auto& io, Is<Replicate> auto& replicate) {
  io.Id(replicate.id);
  io.Key("", replicate.key);
  io.Object("", replicate.record);
  io.Id(replicate.as_of);
  io.Id(replicate.of_epoch);
}

void Fields(auto& io, Is<Hint> auto& hint) {
  io.Id(hint.id);
  io.List("for", hint.targets, kAsText);
  io.Key("", hint.key);
  io.Object("", hint.record);
  io.Flag("only-copy", hint.is_only_copy);
  io.Id(hint.of_epoch);
}

void Fields(auto& io, Is<Ack> auto& ack) {
  io.Id(ack.id);
  io.Maybe("", ack.standing, kAsFields);
  io.Flag("heard", ack.heard);
}

void Fields(auto& io, Is<Nack> auto& nack) {
  io.Id(nack.id);
  io.Flag("holder-is-another", nack.holder_is_another);
  io.Time("clock", nack.clock);
  io.Db("db", nack.db);
  io.Time("flushed", nack.flushed);
  io.Object("", nack.record);
  io.List("undecided", nack.undecided, kAsFields);
  io.Flag("lacks-base", nack.lacks_base);
}

void Fields(auto& io, Is<GroupDecided> auto& decided) {
  io.Key("", decided.key);
  io.Group("", decided.dot);
  io.List("concluded", decided.concluded, kAsDot);
}

void Fields(auto& io, Is<GroupAsk> auto& ask) {
  io.Id(ask.id);
  io.Key("", ask.key);
  io.Group("", ask.dot);
}

void Fields(auto& io, Is<GroupTell> auto& tell) {
  io.Id(tell.id);
  io.Maybe("", tell.group, kAsFields);
}

void Fields(auto& io, Is<Verdict> auto& verdict) {
  io.Key("", verdict.decision);
  io.Flag("done", verdict.done);
}

// --- whole requests

void Fields(auto& io, Is<Once> auto& once) {
  io.Time("sent", once.sent);
  io.Flag("second", once.unused);
}

void Fields(auto& io, Is<Forward::Command> auto& command) {
  io.Db("db", command.db);
  io.List("", command.args, kAsText);
}

void Fields(auto& io, Is<Forward::Watch> auto& watch) {
  io.Key("", watch.key);
  io.Object("seen", watch.seen);
  io.Flag("existed", watch.existed);
}

void Fields(auto& io, Is<Forward> auto& forward) {
  io.Id(forward.id);
  io.Number("deadline-ms", forward.deadline_in_ms);
  io.Group("", forward.once);
  io.Number("protocol", forward.protocol);
  io.Flag("multi", forward.multi);
  io.Flag("confirm", forward.confirm);
  io.Text("w", forward.write_level);
  io.Flag("strict", forward.strict);
  io.Maybe("context", forward.context, kAsObject);
  io.Items(forward.commands, kAsFields);
  io.List("watches", forward.watches, kAsFields);
  io.Id(forward.writer);
  io.Key("decision", forward.decision);
}

void Fields(auto& io, Is<Lookups> auto& lookups) {
  io.Count("hits", lookups.hits);
  io.Count("misses", lookups.misses);
}

void Fields(auto& io, Is<Forwarded> auto& forwarded) {
  io.Id(forwarded.id);
  io.Choice("", forwarded.outcome, Outcome::kWants);
  io.Text("reply", forwarded.reply);
  io.Time("clock", forwarded.clock);
  io.Group("", forwarded.lookups);
}

void Fields(auto& io, Is<ForwardFailed> auto& failed) {
  io.Group("", failed.answer);
  io.Group("", failed.failure);
}

void Fields(auto& io, Is<Attempt> auto& attempt) {
  io.Group("request", attempt.request);
  io.Time("since", attempt.since);
  io.Flag("retry", attempt.is_retry);
}

void Fields(auto& io, Is<HistoryAsk> auto& ask) {
  io.Group("", ask.version);
  io.Time("since", ask.since);
}

void Fields(auto& io, Is<HistoryTell> auto& tell) {
  io.List("", tell.entries, [](auto& its_io, auto& entry) { its_io.Blob("", entry); });
}

// --- extensions: fields that are sent only if they are set

bool HasExtension(const auto&) { return false; }

inline bool HasExtension(const Ask& ask) { return ask.takes_leased || ask.string_bytes_max != 0; }
void Extension(auto& io, Is<Ask> auto& ask) {
  io.FlagAndCount("takes-leased", ask.takes_leased, "string-bytes-max", ask.string_bytes_max);
}

inline bool HasExtension(const Tell& tell) { return tell.is_leased || tell.withheld != 0; }
void Extension(auto& io, Is<Tell> auto& tell) {
  io.FlagAndCount("leased", tell.is_leased, "withheld", tell.withheld);
}

inline bool HasExtension(const Guarded& guarded) { return !guarded.history.empty(); }
void Extension(auto& io, Is<Guarded> auto& guarded) { io.Blob("history", guarded.history); }

inline bool HasExtension(const Forward& forward) {
  return !forward.attempt.empty() || forward.is_segment || forward.reply_kib_max != 0;
}
void Extension(auto& io, Is<Forward> auto& forward) {
  io.Group("", forward.attempt);
  io.FlagAndCount("segment", forward.is_segment, "reply-kib-max", forward.reply_kib_max);
}

inline bool HasExtension(const Relayed<Forward>& relayed) { return HasExtension(relayed.message); }
void Extension(auto& io, Is<Relayed<Forward>> auto& relayed) { Extension(io, relayed.message); }

inline bool HasExtension(const Forwarded& forwarded) { return forwarded.is_recorded; }
void Extension(auto& io, Is<Forwarded> auto& forwarded) {
  io.Flag("recorded", forwarded.is_recorded);
}

inline bool HasExtension(const ScanAsk& ask) { return !ask.filter.empty(); }
void Extension(auto& io, Is<ScanAsk> auto& ask) { io.Blob("vnodes", ask.filter); }

inline bool HasExtension(const ScanTell& tell) { return tell.undecided != 0; }
void Extension(auto& io, Is<ScanTell> auto& tell) { io.Number("undecided", tell.undecided); }

inline bool HasExtension(const CountAsk& ask) { return ask.is_exact; }
void Extension(auto& io, Is<CountAsk> auto& ask) { io.Flag("exact", ask.is_exact); }

inline bool HasExtension(const Freeze& freeze) { return freeze.drains || freeze.resumes; }
void Extension(auto& io, Is<Freeze> auto& freeze) {
  io.Flag("drains", freeze.drains);
  io.Flag("resumes", freeze.resumes);
}

inline bool HasExtension(const SnapshotRead& read) { return read.wants_digests; }
void Extension(auto& io, Is<SnapshotRead> auto& read) { io.Flag("digests", read.wants_digests); }

inline bool HasExtension(const SnapshotTell& tell) { return tell.pace != 0; }
void Extension(auto& io, Is<SnapshotTell> auto& tell) { io.Number("pace", tell.pace); }

inline bool HasExtension(const DigestTell& tell) { return !tell.marks.empty(); }
void Extension(auto& io, Is<DigestTell> auto& tell) { io.List("marks", tell.marks, kAsFields); }

inline bool HasExtension(const SettleTell& tell) { return tell.mark != TimelineMark(); }
void Extension(auto& io, Is<SettleTell> auto& tell) { io.Group("mark", tell.mark); }

inline bool HasExtension(const SettleAsk& ask) { return !ask.passed_over.empty(); }
void Extension(auto& io, Is<SettleAsk> auto& ask) {
  io.List("passed-over", ask.passed_over, kAsWord);
}

inline bool HasExtension(const Settle& settle) { return !settle.marks.empty(); }
void Extension(auto& io, Is<Settle> auto& settle) { io.List("marks", settle.marks, kAsFields); }

inline bool HasExtension(const JoinAsk& ask) { return ask.version != 0; }
void Extension(auto& io, Is<JoinAsk> auto& ask) { io.Number("version", ask.version); }

inline bool HasExtension(const ClusterVersion& told) { return told.finalized_format != 0; }
void Extension(auto& io, Is<ClusterVersion> auto& told) {
  io.Number("finalized-format", told.finalized_format);
}

// --- many keys

void Fields(auto& io, Is<ScanAsk> auto& ask) {
  io.Id(ask.id);
  io.Number("db", ask.db);
  io.Key("from", ask.from);
  io.Key("until", ask.until);
  io.Number("max", ask.entries_max);
}

void Fields(auto& io, Is<ScanTell::Item> auto& item) {
  io.Key("", item.key);
  io.Object("", item.record);
}

void Fields(auto& io, Is<ScanTell> auto& tell) {
  io.Id(tell.id);
  io.List("", tell.items, kAsFields);
  io.Key("next", tell.next);
}

void Fields(auto& io, Is<CountAsk> auto& ask) {
  io.Id(ask.id);
  io.List("vnodes", ask.vnodes, kAsNumber);
}

inline constexpr auto kAsCounts = [](auto& io, auto& counts) {
  io.Number("keys", counts.keys);
  io.Number("expiring", counts.expiring);
  io.Count("untimed", counts.untimed);
  io.Count("mean-expiry", counts.mean_expiry_ms);
};

void Fields(auto& io, Is<CountTell> auto& tell) {
  io.Id(tell.id);
  io.List("", tell.by_db, kAsCounts);
}

// --- what replicas hold

inline constexpr auto kAsKey = [](auto& io, auto& key) { io.Key("", key); };

void Fields(auto& io, Is<DigestAsk> auto& ask) {
  io.Id(ask.id);
  io.Number("vnode", ask.vnode);
  io.Word("digest", ask.digest);
  io.Flag("fills", ask.fills);
  io.Id(ask.at_epoch);
}

void Fields(auto& io, Is<DigestTell::Promises> auto& promises) {
  io.Word("holder", promises.holder);
  io.Time("granted-until", promises.granted_until);
  io.Time("fence", promises.fence);
  io.List("flushed", promises.flushed, kAsTime);
  io.List("kept", promises.kept, kAsKey);
}

void Fields(auto& io, Is<DigestTell> auto& tell) {
  io.Id(tell.id);
  io.Flag("counting", tell.is_counting);
  io.List("slots", tell.slots, kAsWord);
  io.Maybe("", tell.promises, kAsFields);
}

void Fields(auto& io, Is<RangeAsk::Range> auto& range) {
  io.Key("from", range.from);
  io.Word("digest", range.digest);
}

void Fields(auto& io, Is<RangeAsk> auto& ask) {
  io.Id(ask.id);
  io.List("", ask.ranges, kAsFields);
  io.Key("until", ask.until);
  io.Id(ask.at_epoch);
}

void Fields(auto& io, Is<RangeTell::Item> auto& item) {
  io.Key("", item.key);
  io.Word("hash", item.hash);
}

void Fields(auto& io, Is<RangeTell::Range> auto& range) {
  io.Number("range", range.number);
  io.List("", range.items, kAsFields);
}

void Fields(auto& io, Is<RangeTell> auto& tell) {
  io.Id(tell.id);
  io.Key("from", tell.from);
  io.List("", tell.ranges, kAsFields);
  io.Key("next", tell.next);
}

void Fields(auto& io, Is<RangeRead> auto& read) {
  io.Id(read.id);
  io.Number("vnode", read.vnode);
  io.Key("from", read.from);
  io.Key("until", read.until);
  io.Number("entries", read.entries_max);
  io.Number("bytes", read.bytes_max);
  io.Flag("hashes", read.wants_hashes);
  io.Id(read.at_epoch);
}

void Fields(auto& io, Is<RangeFrame::Item> auto& item) {
  io.Key("", item.key);
  io.Object("", item.record);
  io.Flag("decided", item.is_decided);
}

void Fields(auto& io, Is<RangeFrame> auto& frame) {
  io.Id(frame.id);
  io.List("", frame.items, kAsFields);
  io.List("hashes", frame.hashes, kAsWord);
  io.Key("next", frame.next);
  io.Id(frame.as_of);
  io.Number("pace", frame.pace);
  io.Id(frame.at_epoch);
}

// --- letting go

// --- eviction

void Fields(auto& io, Is<UseAsk> auto& ask) {
  io.Id(ask.id);
  io.FlagAndCount("by-frequency", ask.by_frequency, "format", ask.format);
  io.List("", ask.keys, kAsKey);
}

void Fields(auto& io, Is<UseTell> auto& tell) {
  io.Id(tell.id);
  io.List("worth", tell.worth, kAsNumber);
}

// --- scripts

void Fields(auto& io, Is<ScriptNews> auto& news) {
  io.Id(news.id);
  io.Choice("", news.what, ScriptNews::What::kRoster);
  io.List("", news.texts, kAsText);
}

void Fields(auto& io, Is<ScriptNewsHeard> auto& heard) {
  io.Id(heard.id);
  io.Flag("killed", heard.killed);
}

// --- nodes

void Fields(auto& io, Is<RosterVersion> auto& version) {
  io.Time("", version.time);
  io.Word("digest", version.digest);
}

void Fields(auto& io, Is<Clocks> auto& clocks) {
  io.Id(clocks.asked_ms);
  io.Id(clocks.wall_ms);
  io.Id(clocks.time_ms);
}

template <typename T>
concept IsHeartbeat = Is<T, Heartbeat> || Is<T, HeartbeatSeen>;

void Fields(auto& io, IsHeartbeat auto& heartbeat) {
  io.Id(heartbeat.id);
  io.Number("epoch", heartbeat.epoch);
  io.Time("clock", heartbeat.clock);
  io.Group("decided", heartbeat.decided);
  io.List("flushed", heartbeat.flushed, kAsTime);
  io.Maybe("roster", heartbeat.roster, kAsFields);
  io.Count("addresses", heartbeat.addresses);
  io.Group("", heartbeat.clocks);
  io.Flag("refuses-writes", heartbeat.refuses_writes);
  io.Id(heartbeat.parts_from_ms);
}

void Fields(auto& io, Is<SyncState> auto& sync_state) {
  io.Flag("catching-up", sync_state.is_catching_up);
  io.Flag("restarted", sync_state.has_restarted);
  io.Flag("isolated", sync_state.is_isolated);
  io.Flag("repairing", sync_state.is_repairing);
  io.Flag("yields", sync_state.yields);
  io.Flag("backlogged", sync_state.is_backlogged);
  io.FlagAndCount("awaits-clients", sync_state.awaits_clients, "torn", sync_state.torn);
}

inline bool HasExtension(const Heartbeat& heartbeat) { return heartbeat.sync_state != SyncState(); }
inline bool HasExtension(const HeartbeatSeen& seen) { return seen.sync_state != SyncState(); }
void Extension(auto& io, IsHeartbeat auto& heartbeat) { io.Group("", heartbeat.sync_state); }

void Fields(auto& io, Is<NodeVersion> auto& version) {
  io.Word("node", version.node);
  io.Time("since", version.generation);
  io.Number("heartbeat", version.heartbeat);
}

void Fields(auto& io, Is<NodeDigest> auto& digest) {
  io.Group("", digest.version);
  io.Number("epoch", digest.epoch);
  io.Count("keys", digest.keys);
  io.Id(digest.oldest_hint_ms);
  io.Id(digest.oldest_floor_ms);
  io.Flag("refuses-writes", digest.refuses_writes);
  io.Flag("filling", digest.is_filling);
}

void Fields(auto& io, Is<GossipAsk> auto& ask) { io.List("", ask.known, kAsFields); }

void Fields(auto& io, Is<GossipTell> auto& tell) {
  io.List("", tell.news, kAsFields);
  io.List("missing", tell.missing, kAsWord);
}

void Fields(auto& io, Is<DecidedNews> auto& news) { io.Group("", news.decided); }

void Fields(auto& io, Is<TopologyAsk> auto& ask) { io.Id(ask.id); }

void Fields(auto& io, Is<TopologyTell> auto& tell) {
  io.Id(tell.id);
  io.Blob("topology", tell.topology);
}

void Fields(auto& io, Is<JoinAsk> auto& ask) {
  io.Id(ask.id);
  io.Group("", ask.node);
  io.Text("replaces", ask.replaces);
}

void Fields(auto& io, Is<JoinTell> auto& tell) {
  io.Id(tell.id);
  io.Text("error", tell.unused);
  io.Blob("topology", tell.topology);
  io.Blob("roster", tell.roster);
}

void Fields(auto& io, Is<ChangeAsk> auto& ask) {
  io.Id(ask.id);
  io.List("", ask.words, kAsText);
}

void Fields(auto& io, Is<Filled> auto& filled) {
  io.Number("epoch", filled.epoch);
  io.Key("displaced", filled.displaced);
}

void Fields(auto& io, Is<FoundAsk> auto& ask) {
  io.Count("ballot", ask.ballot);
  io.Blob("topology", ask.topology);
}

void Fields(auto& io, Is<FoundTell> auto& tell) {
  io.Count("ballot", tell.ballot);
  io.Flag("member", tell.is_member);
  io.Count("promised", tell.promised);
  io.Count("accepted", tell.accepted);
  io.Blob("topology", tell.topology);
  io.Group("", tell.node);
}

void Fields(auto& io, Is<Freeze> auto& freeze) {
  io.Id(freeze.id);
  io.Text("gone", freeze.gone);
  io.Flag("pauses", freeze.pauses);
}

void Fields(auto& io, Is<Frozen> auto& frozen) {
  io.Id(frozen.id);
  io.Number("epoch", frozen.epoch);
  io.Flag("reaches", frozen.reaches);
}

void Fields(auto& io, Is<Install> auto& install) {
  io.Id(install.id);
  io.Blob("topology", install.topology);
}

void Fields(auto& io, Is<Installed> auto& installed) {
  io.Id(installed.id);
  io.Number("epoch", installed.epoch);
}

void Fields(auto& io, Is<CleanAsk> auto& ask) { io.Id(ask.id); }

void Fields(auto& io, Is<CleanTell> auto& tell) {
  io.Id(tell.id);
  io.Number("clean-epoch", tell.clean_epoch);
}

void Fields(auto& io, Is<BrokenLink> auto& link) {
  io.Word("from", link.from);
  io.Word("to", link.to);
  io.Flag("refuses-writes", link.refuses_writes);
}

void Fields(auto& io, Is<LinkReport::SlowPeer> auto& peer) {
  io.Word("node", peer.node);
  io.Number("round-trip", peer.round_trip_ms);
}

void Fields(auto& io, Is<LinkReport> auto& report) {
  io.List("slow", report.slow, kAsFields);
  io.List("bridged", report.bridged, kAsFields);
  io.List("heard", report.heard, kAsFields);
}

void Fields(auto& io, Is<Relayed<Forward>> auto& relayed) {
  io.Word("to", relayed.to);
  io.Group("", relayed.message);
}

void Fields(auto& io, Is<Relayed<Verdict>> auto& relayed) {
  io.Word("to", relayed.to);
  io.Group("", relayed.message);
}

void Fields(auto& /*io*/, Is<CatchingUp> auto& /*message*/) {}

void Fields(auto& io, Is<RemovalVote> auto& vote) {
  io.Text("node", vote.node);
  io.Number("epoch", vote.epoch);
}

void Fields(auto& io, Is<StepAsk> auto& ask) {
  io.Id(ask.id);
  io.Number("vnode", ask.vnode);
  io.Word("root", ask.root);
  io.Id(ask.at_epoch);
}

void Fields(auto& io, Is<StepTell> auto& tell) {
  io.Id(tell.id);
  io.Number("vnode", tell.vnode);
  io.Maybe("step", tell.step, kAsFields);
}

template <size_t kType>
void Fields(auto&, const Retired<kType>&) {}

void Fields(auto& io, Is<ReportAsk> auto& ask) {
  io.Id(ask.id);
  io.Text("question", ask.question);
}

void Fields(auto& io, Is<ReportTell> auto& tell) {
  io.Id(tell.id);
  io.Text("text", tell.text);
}

void Fields(auto& io, Is<SnapshotFreeze> auto& freeze) {
  io.Id(freeze.id);
  io.Word("snapshot", freeze.snapshot);
  io.Flag("thaws", freeze.thaws);
  io.Number("epoch", freeze.epoch);
}

void Fields(auto& io, Is<SnapshotRead> auto& read) {
  io.Id(read.id);
  io.Word("snapshot", read.snapshot);
  io.Number("column", read.column);
  io.Text("from", read.from);
  io.Text("until", read.until);
  io.Number("entries", read.entries_max);
  io.List("keys", read.keys, kAsText);
}

void Fields(auto& io, Is<SnapshotTell::Item> auto& item) {
  io.Text("", item.key);
  io.Blob("", item.value);
}

void Fields(auto& io, Is<SnapshotTell> auto& tell) {
  io.Id(tell.id);
  io.Flag("ok", tell.ok);
  io.List("", tell.items, kAsFields);
  io.Text("next", tell.next);
}

void Fields(auto& io, Is<SnapshotKeep> auto& keep) {
  io.Word("snapshot", keep.snapshot);
  io.Flag("keeps", keep.keeps);
}

void Fields(auto& io, Is<RosterAsk> auto& ask) { io.Id(ask.id); }

void Fields(auto& io, Is<RosterTell> auto& tell) {
  io.Id(tell.id);
  io.Blob("roster", tell.roster);
}

// --- messages between clients

void Fields(auto& io, Is<Audience::Item> auto& item) {
  io.Choice("", item.kind, ChannelKind::kShard);
  io.Text("", item.name);
  io.Number("clients", item.clients);
}

void Fields(auto& io, Is<EventInterests> auto& interests) {
  io.Id(interests.version);
  io.Count("wishes", interests.events);
}

void Fields(auto& io, Is<Audience> auto& news) {
  io.Id(news.id);
  io.Id(news.life);
  io.Number("loop", news.loop);
  io.Flag("anew", news.anew);
  io.List("", news.items, kAsFields);
  io.Group("", news.interests);
}

void Fields(auto& io, Is<AudienceSeen> auto& seen) { io.Id(seen.id); }

void Fields(auto& io, Is<Publish> auto& publish) {
  io.Id(publish.id);
  io.Flag("shard", publish.shard);
  io.Text("channel", publish.channel);
  io.Text("message", publish.message);
}

void Fields(auto& io, Is<Published> auto& published) {
  io.Id(published.id);
  io.Number("clients", published.clients);
}

void Fields(auto& io, Is<SuccessorAsk> auto& ask) {
  io.Group("", ask.ask);
  io.Id(ask.at_epoch);
}

void Fields(auto& io, Is<SuccessorTell> auto& tell) {
  io.Group("", tell.tell);
  io.Id(tell.at_epoch);
}

void Fields(auto& io, Is<ClusterVersion> auto& told) { io.Number("version", told.version); }
void Fields(auto&, Is<DiskTrouble> auto&) {}

void Fields(auto& io, Is<KeysChanged> auto& changed) {
  io.Id(changed.writer);
  io.Flag("all", changed.all);
  io.List("", changed.keys, kAsText);
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_FIELDS_H_
