// The rules that can be left out of the simulated nodes, by name: each of these variants is broken,
// and the simulator has to notice it.
#ifndef KINDRED_TESTS_SIM_VARIANTS_H_
#define KINDRED_TESTS_SIM_VARIANTS_H_

#include <string_view>

#include "tests/sim/world.h"

namespace kindred {

struct RuleName {
  std::string_view name;
  Rule Rules::*rule;
};

inline constexpr RuleName kRuleNames[] = {
    {"AckAfterSync", &Rules::ack_after_sync},
    {"NewActorAfterCrash", &Rules::new_actor_after_crash},
    {"RefuseRollbacks", &Rules::refuse_rollbacks},
    {"NewTimelines", &Rules::new_timelines},
    {"SyncMarks", &Rules::sync_marks},
    {"MarkTombstones", &Rules::mark_tombstones},
    {"InheritMarks", &Rules::inherit_marks},
    {"VoteOnCancel", &Rules::vote_on_cancel},
    {"CancelBlocking", &Rules::cancel_blocking},
    {"RecoverFromAll", &Rules::recover_from_all},
    {"RefuseGivenUp", &Rules::refuse_given_up},
    {"MemberMajority", &Rules::member_majority},
    {"RedealReplaced", &Rules::redeal_replaced},
    {"OutwaitLeases", &Rules::outwait_leases},
    {"AwaitSources", &Rules::await_sources},
    {"PlanAround", &Rules::plan_around},
    {"FixedStandIns", &Rules::fixed_stand_ins},
    {"FormerStandIns", &Rules::former_stand_ins},
    {"SloppyOnRequest", &Rules::sloppy_on_request},
    {"SloppySpansZones", &Rules::sloppy_spans_zones},
    {"VetoPassingOver", &Rules::veto_passing_over},
    {"RetryWrites", &Rules::retry_writes},
    {"HearRequests", &Rules::hear_requests},
    {"InheritCompletions", &Rules::inherit_completions},
    {"HeedHorizon", &Rules::heed_horizon},
    {"HeedCollected", &Rules::heed_collected},
    {"CommitReplays", &Rules::commit_replays},
    {"RecordRetries", &Rules::record_retries},
    {"IgnoreUnrecorded", &Rules::ignore_unrecorded},
    {"Grants", &Rules::grants},
    {"QuorumBase", &Rules::quorum_base},
    {"GrantersBase", &Rules::granters_base},
    {"EqualRoots", &Rules::equal_roots},
    {"NoticeBrokenGrant", &Rules::notice_broken_grant},
    {"Guard", &Rules::guard},
    {"OwnCopyLast", &Rules::own_copy_last},
    {"LinksOnce", &Rules::links_once},
    {"ConfirmUndecided", &Rules::confirm_undecided},
    {"SpreadDecidedOnly", &Rules::spread_decided_only},
    {"WholeGroups", &Rules::whole_groups},
    {"ConcludeGroups", &Rules::conclude_groups},
    {"KeepUnchanged", &Rules::keep_unchanged},
    {"HeedDecision", &Rules::heed_decision},
    {"DropBeforeAsked", &Rules::drop_before_asked},
    {"AskDecisions", &Rules::ask_decisions},
    {"AskDecided", &Rules::ask_decided},
    {"KeepDecisions", &Rules::keep_decisions},
    {"LookTwice", &Rules::look_twice},
    {"RunOnce", &Rules::run_once},
    {"CheckReads", &Rules::check_reads},
    {"VoteByShare", &Rules::vote_by_share},
    {"ForgetShares", &Rules::forget_shares},
    {"PrepareAll", &Rules::prepare_all},
    {"ReadUnlessBlind", &Rules::read_unless_blind},
    {"QueueLarge", &Rules::queue_large},
    {"QueueAcrossLoops", &Rules::queue_across_loops},
    {"RunAfterArrival", &Rules::run_after_arrival},
    {"CountAfterVerdicts", &Rules::count_after_verdicts},
    {"GiveWay", &Rules::give_way},
    {"AwaitShareReplicas", &Rules::await_share_replicas},
    {"SlotsInOrder", &Rules::slots_in_order},
    {"HandOverLast", &Rules::hand_over_last},
    {"PipelineBarriers", &Rules::pipeline_barriers},
    {"TellLeased", &Rules::tell_leased},
    {"CoverEachKey", &Rules::cover_each_key},
    {"ValidateGranted", &Rules::validate_granted},
    {"HeedChanges", &Rules::heed_changes},
    {"HeedClosed", &Rules::heed_closed},
    {"LeasesEnd", &Rules::leases_end},
    {"LeaseFromAsking", &Rules::lease_from_asking},
    {"LeasesHoldWrites", &Rules::leases_hold_writes},
    {"LeasesHoldGrants", &Rules::leases_hold_grants},
    {"LeasesHoldStarts", &Rules::leases_hold_starts},
    {"MendDifferences", &Rules::mend_differences},
    {"SettleWithAll", &Rules::settle_with_all},
    {"HintsUntilAck", &Rules::hints_until_ack},
    {"HintsHoldFloors", &Rules::hints_hold_floors},
    {"HintsForAll", &Rules::hints_for_all},
    {"WidenScripts", &Rules::widen_scripts},
    {"ShareTime", &Rules::share_time},
    {"FillFirst", &Rules::fill_first},
    {"StreamWitnesses", &Rules::stream_witnesses},
    {"StreamShown", &Rules::stream_shown},
    {"StreamFences", &Rules::stream_fences},
    {"StreamMerges", &Rules::stream_merges},
    {"FillMoved", &Rules::fill_moved},
    {"CleanFirst", &Rules::clean_first},
    {"HoldDisplaced", &Rules::hold_displaced},
    {"RosterByMajority", &Rules::roster_by_majority},
    {"RosterToldFirst", &Rules::roster_told_first},
    {"BatchInOrder", &Rules::batch_in_order},
    {"BatchWatches", &Rules::batch_watches},
    {"UndoVoidRuns", &Rules::undo_void_runs},
    {"DiscoverFresh", &Rules::discover_fresh},
    {"ReturnToFront", &Rules::return_to_front},
    {"MarkReads", &Rules::mark_reads},
    {"MarkKnownOnly", &Rules::mark_known_only},
    {"ComputeFromDecided", &Rules::compute_from_decided},
    {"ValidateByRoots", &Rules::validate_by_roots},
    {"SettleFinished", &Rules::settle_finished},
    {"SettlePresent", &Rules::settle_present},
    {"DoubtInvalidates", &Rules::doubt_invalidates},
    {"QueueInOrder", &Rules::queue_in_order},
    {"AckOnlyTaken", &Rules::ack_only_taken},
    {"AckNoPending", &Rules::ack_no_pending},
    {"NackNoPending", &Rules::nack_no_pending},
    {"RefuseAlone", &Rules::refuse_alone},
    {"KeepRequestId", &Rules::keep_request_id},
    {"UnchangedUnderLease", &Rules::unchanged_under_lease},
    {"GuardInOrder", &Rules::guard_in_order},
    {"RestoreDeltas", &Rules::restore_deltas},
    {"CheckPages", &Rules::check_pages},
    {"VoidMissedPages", &Rules::void_missed_pages},
    {"FlushTrees", &Rules::flush_trees},
    {"ConfirmOwners", &Rules::confirm_owners},
    {"FollowRenames", &Rules::follow_renames},
    {"RereadOwners", &Rules::reread_owners},
    {"PruneSources", &Rules::prune_sources},
    {"HeedAnchors", &Rules::heed_anchors},
    {"WatchSources", &Rules::watch_sources},
    {"MergeEdits", &Rules::merge_edits},
    {"StandInActors", &Rules::stand_in_actors},
    {"LocalBase", &Rules::local_base},
    {"LocalAcks", &Rules::local_acks},
    {"LocalReads", &Rules::local_reads},
    {"LocalPlainOnly", &Rules::local_plain_only},
    {"RenewHeaders", &Rules::renew_headers},
    {"DeleteBodies", &Rules::delete_bodies},
    {"HideOutlines", &Rules::hide_outlines},
    {"LogWhenDecided", &Rules::log_when_decided},
    {"LoadToRewrite", &Rules::load_to_rewrite},
};

// False: there is no such rule.
inline bool LeaveOut(std::string_view name, WorldOptions* options) {
  // Of the links.
  if (name == "StreamsInOrder") {
    options->pieces = options->pipelines = options->calm = options->batches = true;
    options->pieces_keep_order = false;
    return true;
  }
  if (name == "HeedPolls") {
    options->nodes = 10;
    options->stand_ins = options->settling = true;
    options->rules.heed_polls = false;
    return true;
  }
  if (name == "RootWithPages") {  // in one group
    options->collections = true;
    options->rules.whole_groups = false;
    return true;
  }
  for (const RuleName& each : kRuleNames) {
    if (each.name != name) continue;
    options->rules.*each.rule = false;
    // The guard catches what a base has missed: with a base of granters that is next to nothing.
    if (Sabotaged(options->rules.guard)) options->rules.granters_base = false;
    const bool granters_only =
        !Sabotaged(options->rules.guard) && Sabotaged(options->rules.granters_base);
    if (Sabotaged(options->rules.whole_groups) || Sabotaged(options->rules.widen_scripts) ||
        Sabotaged(options->rules.conclude_groups) ||
        Sabotaged(options->rules.notice_broken_grant) || granters_only) {
      options->groups = true;
    }
    const Rules& all = options->rules;
    options->slots = Sabotaged(all.ask_decisions) || Sabotaged(all.look_twice) ||
                     Sabotaged(all.keep_decisions) || Sabotaged(all.keep_unchanged) ||
                     Sabotaged(all.heed_decision) || Sabotaged(all.drop_before_asked) ||
                     Sabotaged(all.ask_decided);
    options->groups = options->groups || options->slots;
    options->calm_duels = granters_only;
    // It takes clocks that differ, which the nodes see to.
    if (granters_only) options->rules.share_time = false;
    if (Sabotaged(all.slots_in_order) || Sabotaged(all.hand_over_last) ||
        Sabotaged(all.pipeline_barriers))
      options->pipelines = true;
    const bool of_order = Sabotaged(all.batch_in_order) || Sabotaged(all.return_to_front);
    if (of_order) options->calm = true;
    const bool of_drafts = Sabotaged(all.batch_watches) || Sabotaged(all.undo_void_runs) ||
                           Sabotaged(all.discover_fresh) || Sabotaged(all.mark_reads) ||
                           Sabotaged(all.mark_known_only) || Sabotaged(all.compute_from_decided);
    options->batches = of_order || of_drafts || Sabotaged(all.ack_only_taken) ||
                       Sabotaged(all.ack_no_pending) || Sabotaged(all.guard_in_order);
    options->pipelines = options->pipelines || of_order;
    options->groups = options->groups || of_drafts;
    options->slots = options->slots || Sabotaged(all.compute_from_decided);
    if (Sabotaged(all.queue_in_order))
      options->batches = options->groups = options->slots = options->calm = true;
    const Rules& rules = options->rules;
    const bool of_vnodes = Sabotaged(rules.validate_by_roots) ||
                           Sabotaged(rules.doubt_invalidates) || Sabotaged(rules.settle_finished) ||
                           Sabotaged(rules.settle_present);
    options->leases = of_vnodes || Sabotaged(rules.validate_granted) ||
                      Sabotaged(rules.heed_changes) || Sabotaged(rules.heed_closed) ||
                      Sabotaged(rules.leases_end) || Sabotaged(rules.lease_from_asking) ||
                      Sabotaged(rules.leases_hold_writes) || Sabotaged(rules.leases_hold_grants) ||
                      Sabotaged(rules.leases_hold_starts);
    options->readers = options->leases || granters_only;
    if (Sabotaged(all.vote_by_share) || Sabotaged(all.prepare_all) ||
        Sabotaged(all.read_unless_blind))
      options->batches = options->groups = options->slots = true;
    if (Sabotaged(rules.check_reads) || Sabotaged(rules.cover_each_key))
      options->leases = options->groups = options->slots = true;
    if (Sabotaged(rules.tell_leased)) {
      options->leases = options->readers = true;
      options->nodes = 5;
    }
    options->restarts = Sabotaged(rules.leases_hold_starts);
    options->links_repeat = Sabotaged(options->rules.links_once);
    options->stand_ins = Sabotaged(rules.hints_until_ack) || Sabotaged(rules.hints_hold_floors);
    options->settling = Sabotaged(rules.settle_with_all) || Sabotaged(rules.hints_hold_floors) ||
                        Sabotaged(rules.clean_first);
    options->moves = Sabotaged(rules.fill_moved) || Sabotaged(rules.clean_first);
    options->users = Sabotaged(rules.roster_by_majority) || Sabotaged(rules.roster_told_first);
    for (const Rule rule : {rules.renew_headers, rules.delete_bodies, rules.hide_outlines,
                            rules.log_when_decided, rules.load_to_rewrite})
      options->headers = options->headers || Sabotaged(rule);
    options->patterns = Sabotaged(rules.hold_displaced);
    options->lost_disks = Sabotaged(rules.fill_first);
    if (Sabotaged(rules.hints_for_all))
      options->stand_ins = options->moves = options->lost_disks = true;
    options->healing =
        Sabotaged(rules.mend_differences) || of_vnodes || Sabotaged(rules.equal_roots);
    if (Sabotaged(rules.stream_witnesses) || Sabotaged(rules.stream_shown) ||
        Sabotaged(rules.stream_fences) || Sabotaged(rules.stream_merges))
      options->lost_disks = options->moves = options->healing = options->settling = true;
    options->clocks = Sabotaged(rules.share_time) && !granters_only;
    options->collections = Sabotaged(rules.restore_deltas) || Sabotaged(rules.check_pages) ||
                           Sabotaged(rules.void_missed_pages) || Sabotaged(rules.flush_trees) ||
                           Sabotaged(rules.confirm_owners) || Sabotaged(rules.merge_edits) ||
                           Sabotaged(rules.stand_in_actors) || Sabotaged(rules.heed_anchors) ||
                           Sabotaged(rules.watch_sources) || Sabotaged(rules.follow_renames) ||
                           Sabotaged(rules.reread_owners);
    if (Sabotaged(rules.prune_sources))
      options->collections = options->long_commands = options->healing = true;
    options->stand_ins = options->stand_ins || Sabotaged(rules.stand_in_actors) ||
                         Sabotaged(rules.sloppy_on_request);
    options->sites = options->sites || Sabotaged(rules.local_base) || Sabotaged(rules.local_acks) ||
                     Sabotaged(rules.local_reads) || Sabotaged(rules.local_plain_only);
    return true;
  }
  return false;
}

// The control of a sabotage: the world that LeaveOut has made, with that rule.
inline WorldOptions PutBack(std::string_view name, WorldOptions options) {
  options.pieces_keep_order = true;
  options.links_repeat = false;
  options.rules.heed_polls = options.rules.whole_groups = true;
  for (const RuleName& each : kRuleNames) {
    if (each.name == name) options.rules.*each.rule = true;
  }
  return options;
}

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_VARIANTS_H_
