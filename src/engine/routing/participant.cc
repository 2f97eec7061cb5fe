#include "routing/participant.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/check.h"
#include "loop/job_ids.h"
#include "loop/key_prefetcher.h"
#include "loop/record_loader.h"
#include "loop/share_pass.h"
#include "primary/primaries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "routing/key_reader.h"
#include "routing/own_copy.h"

namespace kindred {

namespace {

// Of the records in one answer. The shares beyond it are asked for again, by themselves.
constexpr size_t kVotedBytesMax = size_t{2} << 20;

// A reader validates what it has paused, so any decided record will do, even without a lease.
const CachedRecord* FindSettled(Stripe& stripe, std::string_view record_key) {
  const CachedRecord* const entry = stripe.Borrow(record_key);
  if (entry == nullptr || !entry->settled || !stripe.UndecidedOf(*entry).empty()) return nullptr;
  const auto& versions = entry->record.versions;
  return versions.size() == 1 && versions.front().guarded ? entry : nullptr;
}

}  // namespace

void Participant::Run(const Job& job, uint64_t request, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Part& part = *job.commands->part;
  const size_t count = part.shares.size();
  const uint64_t id = deps_.ids.Next(count);
  Ballot& ballot =
      ballots_[id] = {id, request, job.commands->part, std::vector<Vote>(count), count + 1};
  if (part.step == Part::Step::kPause) {
    ballot.job = job.Part(job.commands, nullptr);
    ballot.job->sender = job.sender;
    ballot.job->once = job.once;
  }
  std::vector<Located> located;
  located.reserve(count);
  for (uint32_t i = 0; i < count; ++i) {
    if (const std::optional<uint32_t> vnode = VnodeOf(part.shares[i], turn)) {
      located.push_back({deps_.stripes.IndexOf(*vnode), i, *vnode});
    } else {
      Cast(ballot, i, {Vote::What::kNotRun}, turn);
    }
  }

  std::vector<size_t> leaving;
  const auto key_of = [&](const Located& share) -> std::string_view {
    return part.shares[share.index].keys.front().key;
  };
  const auto fetch = [this](uint32_t vnode) {
    deps_.primaries.OfVnode(vnode).fast_path().FetchForWrite(vnode);
  };
  const auto run = [&](Stripe&, std::span<const Located> shares) {
    for (const Located& share : shares) {
      const bool has_run =
          (part.step == Part::Step::kRead && TryRead(ballot, share, turn)) ||
          (part.step == Part::Step::kPause && TryPause(ballot, share, turn)) ||
          (part.step == Part::Step::kPrepare && TryPrepareShare(job, ballot, share, turn));
      if (!has_run) leaving.push_back(share.index);
    }
  };
  SharePass(deps_.stripes, deps_.primaries.cluster(), deps_.settings.rules)
      .Visit(located, *turn.view, key_of, fetch, run);

  std::unique_lock in_order(deps_.primaries.arrival_mutex(), std::defer_lock);
  if (part.step == Part::Step::kLock) in_order.lock();
  const bool has_paused = part.step == Part::Step::kRead && part.ticket != 0;
  const bool by_quorum = has_paused && MayReadByQuorum(turn);
  ballot.resumes = by_quorum;  // a job would wait for its own pause
  for (const size_t index : leaving)
    by_quorum ? ReadByQuorum(job, ballot, index, turn) : RunAsJob(job, ballot, index, turn);
  if (has_paused && !ballot.resumes) Resume(part.ticket, turn);
  AnswerIfComplete(ballot, turn);
}

// Nothing if this node locates its keys otherwise, or is not their primary: the router has chosen
// it for the first share alone.
std::optional<uint32_t> Participant::VnodeOf(const Share& share, const Turn& turn) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(share.keys.front().key);
  for (const Share::Key& each : share.keys) {
    const RecordKeyFields key = *SplitRecordKey(each.key);
    if (LocateKey(turn.topology(), key.key, key.db, &record_key_) != vnode ||
        record_key_ != each.key)
      return {};
  }
  const bool is_own = turn.view->PrimaryOf(vnode) == kSelf ||
                      Sabotaged(deps_.settings.rules.first_alive_is_primary);
  return is_own ? std::optional(vnode) : std::nullopt;
}

bool Participant::TryRead(Ballot& ballot, const Located& share, const Turn& turn) {
  SLOW_CHECK(deps_.stripes[share.stripe].mutex().IsHeld());
  CHECK(Part::OnlyReads(ballot.part->step));
  Vote vote{Vote::What::kYes};
  for (const Share::Key& each : ballot.part->shares[share.index].keys) {
    Stripe& stripe = deps_.stripes[share.stripe];
    const CachedRecord* entry =
        deps_.own_copy.FindLeased(stripe, each.key, share.vnode, turn, each.detail);
    if (entry == nullptr && ballot.part->step == Part::Step::kPause)
      entry = FindSettled(stripe, each.key);
    if (entry == nullptr) return false;
    vote.records.push_back(WithDetail(entry->record, each.detail));
    ballot.after = std::max(ballot.after, entry->sequence);
  }
  Cast(ballot, share.index, std::move(vote), turn);
  return true;
}

bool Participant::TryPause(Ballot& ballot, const Located& share, const Turn& turn) {
  const ReadPauses::Paused paused =
      deps_.primaries[share.stripe].Pause({{ballot.part, &ballot.part->shares[share.index]},
                                           ballot.part->ticket,
                                           EntryId(ballot.id, share.index),
                                           turn.loop},
                                          turn);
  if (paused == ReadPauses::Paused::kRefused)
    Cast(ballot, share.index, {Vote::What::kConflict}, turn);
  return paused != ReadPauses::Paused::kNow || TryRead(ballot, share, turn);
}

void Participant::OnPaused(Ballot& ballot, uint32_t index, Outcome outcome, const Turn& turn) {
  if (outcome != Outcome::kDone) return Cast(ballot, index, {Vote::What::kConflict}, turn);
  const std::optional<uint32_t> vnode = VnodeOf(ballot.part->shares[index], turn);
  if (!vnode.has_value()) return Cast(ballot, index, {Vote::What::kNotRun}, turn);
  std::unique_lock lock(deps_.stripes.OfVnode(*vnode).mutex());
  if (TryRead(ballot, {deps_.stripes.IndexOf(*vnode), index, *vnode}, turn)) return;
  lock.unlock();
  RunAsJob(*ballot.job, ballot, index, turn);
}

void Participant::Resume(uint64_t ticket, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  for (uint32_t stripe = 0; stripe < deps_.stripes.size(); ++stripe) {
    std::lock_guard lock(deps_.stripes[stripe].mutex());
    deps_.primaries[stripe].Resume(ticket, turn);
  }
}

bool Participant::TryPrepareShare(const Job& job, const Ballot& ballot, const Located& share,
                                  const Turn& turn) {
  SLOW_CHECK(deps_.stripes[share.stripe].mutex().IsHeld());
  CHECK(ballot.part->step == Part::Step::kPrepare);
  const Share& keys = ballot.part->shares[share.index];
  HeldRecords held;
  for (const Share::Key& each : keys.keys) {
    const auto replaces = [&each](const Record*) { return IsWholeChange(each.change); };
    CachedRecord* const entry = deps_.loader.IsLoading(each.key)
                                    ? nullptr
                                    : deps_.stripes[share.stripe].Find(each.key, replaces);
    if (entry == nullptr) return false;
    held.Add(entry);
  }
  return deps_.primaries[share.stripe].fast_path().TryPrepareShare(
      job, keys, EntryId(ballot.id, share.index), held.entries(), share.vnode, turn);
}

// It stands in for a lease read. During a flush only a job will do, as that waits for the flush.
bool Participant::MayReadByQuorum(const Turn& turn) const {
  return deps_.own_copy.UsesLeases(turn) && deps_.reader.deps().flushes.held_dbs() == 0 &&
         !Sabotaged(deps_.settings.rules.validate_by_quorum);
}

// Validation needs no common moment for the keys, so each is read by itself. No read may queue at
// the primary, as the pauses last meanwhile. If one fails, the coordinator sends the share as a
// job.
void Participant::ReadByQuorum(const Job& job, Ballot& ballot, size_t index, const Turn& turn) {
  struct Tally {
    Vote vote{Vote::What::kYes};
    size_t open = 0;
  };
  const auto& keys = ballot.part->shares[index].keys;
  const auto tally = std::make_shared<Tally>();
  tally->open = keys.size();
  tally->vote.records.resize(keys.size());
  for (size_t key = 0; key < keys.size(); ++key) {
    const auto hear = [this, &ballot, index, key, tally](JobResult&& result, const Turn& then) {
      Vote& vote = tally->vote;
      ballot.after = std::max(ballot.after, result.after);
      const bool is_read = vote.what == Vote::What::kYes && result.outcome == Outcome::kDone &&
                           RecordOfReply(result.reply, &vote.records[key]);
      if (!is_read) vote = {Vote::What::kNotRun};
      if (--tally->open == 0) Cast(ballot, index, std::move(vote), then);
    };
    Share one;
    one.keys.push_back(keys[key]);
    Job read = job.Part(LocateShare(turn.topology(), one, Part::Step::kRead, {}), hear);
    read.consistency = {};  // a majority, whatever the client has chosen
    read.consistency.strict = true;
    deps_.reader.Read(std::move(read), turn, /*may_ask_primary=*/false);
  }
}

void Participant::RunAsJob(const Job& job, Ballot& ballot, size_t index, const Turn& turn) {
  const Part& part = *ballot.part;
  const auto hear = [this, &ballot, index](JobResult&& result, const Turn& then) {
    OnResult(ballot, index, result, then);
  };
  Job share = job.Part(
      LocateShare(turn.topology(), part.shares[index], part.step, job.commands->decision), hear);
  share.sender = job.sender;
  share.once = job.once;
  run_share_(std::move(share), turn);
}

void Participant::OnHandover(Outbox::Handover&& handover, const Turn& turn) {
  const auto next = ballots_.upper_bound(handover.request);
  if (next == ballots_.begin()) return;
  Ballot& ballot = std::prev(next)->second;
  const uint64_t index = EntryIndex(ballot.id, handover.request);
  if (index >= ballot.votes.size()) return;
  if (ballot.part->step == Part::Step::kPause)
    return OnPaused(ballot, static_cast<uint32_t>(index), handover.outcome, turn);
  OnResult(ballot, index, JobResult::Of(std::move(handover)), turn);
}

void Participant::OnResult(Ballot& ballot, size_t index, const JobResult& result,
                           const Turn& turn) {
  ballot.after = std::max(ballot.after, result.after);
  Cast(ballot, index, Vote::Of(result, ballot.part->step, ballot.part->shares[index].keys.size()),
       turn);
}

void Participant::Cast(Ballot& ballot, size_t index, Vote vote, const Turn& turn) {
  CHECK(index < ballot.votes.size());
  if (ballot.bytes > kVotedBytesMax && !vote.records.empty()) vote = {Vote::What::kNotRun};
  for (const Record& record : vote.records) ballot.bytes += record.MemoryBytes();
  ballot.votes[index] = std::move(vote);
  AnswerIfComplete(ballot, turn);
}

void Participant::AnswerIfComplete(Ballot& ballot, const Turn& turn) {
  CHECK(ballot.open > 0);
  if (--ballot.open > 0) return;
  if (ballot.resumes) Resume(ballot.part->ticket, turn);
  const bool is_each =
      !Sabotaged(deps_.settings.rules.vote_by_share) || ballot.part->step != Part::Step::kPrepare;
  std::string votes, reply;
  ByteWriter out(&votes);
  for (const Vote& vote : ballot.votes) (is_each ? vote : ballot.votes.front()).Encode(out);
  ReplyWriter(&reply, 2).Bulk(votes);
  turn.out->handovers.push_back(
      {turn.loop, ballot.request, Outcome::kDone, ballot.after, std::move(reply)});
  ballots_.erase(uint64_t{ballot.id});
}

}  // namespace kindred
