// The sabotage switches (base/rule.h); the numbers are those of primary/primary.h. All rules hold
// in every server; the simulator leaves them out one at a time to show that its checkers notice.
// See docs/internals/extending.md.
#ifndef KINDRED_REQUEST_RULES_H_
#define KINDRED_REQUEST_RULES_H_

#include "base/rule.h"

namespace kindred {

struct Rules {
  Rule ack_after_sync = true;  // an ack leaves only when what it depends on is durable
  Rule new_actor_after_crash = true;
  Rule grants = true;               // 1: guarded dots only below a granted time
  Rule quorum_base = true;          // 2: the first touch of a key reads a quorum
  Rule granters_base = true;        // 2: only replicas that have granted to the reader count
  Rule equal_roots = true;          // 2: a vnode is fresh only where they hold the same of it
  Rule notice_broken_grant = true;  // 2: a grant that was broken makes keys stale
  Rule guard = true;                // 3: replicas refuse what was computed from less than they know
  Rule own_copy_last = true;        // 4
  Rule links_once = true;           // 5: in order and at most once
  Rule confirm_undecided = true;    // 6: a read never answers an undecided version as it is
  Rule spread_decided_only = true;  // 6: repair copies only decided versions
  Rule whole_groups = true;         // the writes of a group travel in one message
  Rule conclude_groups = true;      // a group of unknown outcome is concluded as a whole
  Rule outline_groups = true;       // a large one is fetched once, not sent for each of its keys
  // Transactions on keys of several vnodes (state/decisions.h).
  Rule keep_unchanged = true;        // a part is prepared only if its keys are unchanged
  Rule heed_decision = true;         // the coordinator follows the stored commit record
  Rule drop_before_asked = true;     // it says "dropped" only if it has not asked for "done"
  Rule ask_decisions = true;         // a node in doubt writes "dropped", and follows the record;
  Rule ask_decided = true;           // then it asks a majority again
  Rule keep_decisions = true;        // "done" stays until nobody keeps a part
  Rule look_twice = true;            // what is only read is read again, until nothing has changed
  Rule run_once = true;              // of two nodes that were sent a command one runs it
  Rule compute_from_decided = true;  // the own copy is read in place of the primary's only if it is
  Rule queue_in_order = true;        // contended keys are locked a primary at a time
  Rule check_reads = true;           // keys that get no part are checked when all parts are kept
  Rule vote_by_share = true;         // the answer to a part has each share's own vote
  Rule forget_shares = true;         // a stored share is deleted in the batch that commits it
  Rule rewrite_parts = true;         // also from a part record that has other shares,
  Rule keep_other_shares = true;     // which stay in it
  Rule sync_parts = true;            // an ack waits for the batch with the part record
  Rule parts_when_final = true;      // no part record is written before data format 6
  Rule tally_whole_acks = true;      // a part's tally counts only acks of all its shares
  Rule prepare_all = true;           // a share of unknown outcome does not count as prepared
  Rule read_unless_blind = true;     // a key is not read only if all its commands overwrite it
  Rule queue_large = true;           // transactions wait for each other however many keys they have
  Rule queue_across_loops = true;    // and whichever loops their clients are on
  Rule run_after_arrival = true;  // a loop runs them only if it has read its clock since they came
  Rule count_after_verdicts = true;  // a primary counts keys once its prepared shares have ended
  Rule give_way = true;              // only a request for locks waits long for another transaction
  Rule await_share_replicas = true;  // a decision stays while a replica of its shares is down
  // Pipelines (pipeline/dependencies.h).
  Rule slots_in_order = true;
  Rule hand_over_last = true;
  Rule pipeline_barriers = true;  // transactions and scripts, and everything in strict order
  // Retries (docs/internals/retries.md).
  Rule retry_writes = true;         // a write of unknown outcome is sent again
  Rule hear_requests = true;        // a primary names dots after the time of the request
  Rule inherit_completions = true;  // a version is linked to the one that it was computed from
  Rule heed_horizon = true;         // a retry is not run if records may be missing,
  Rule heed_collected = true;       // also those of a tombstone that is gone
  Rule commit_replays = true;     // a recorded reply is given only after the keys are written again
  Rule record_retries = true;     // also one that changes nothing
  Rule ignore_unrecorded = true;  // after a retry only recorded answers count
  Rule time_silence = true;       // deadlines are renewed (routing/request_timeouts.h)
  // Batches (primary/batch_run.h).
  Rule ack_only_taken = true;   // an ack of several writes leaves out those that were refused,
  Rule ack_no_pending = true;   // and those that wait for their records (node/frame_receiver.h)
  Rule nack_no_pending = true;  // nor are these refused
  Rule refuse_alone = true;     // a refusal says nothing of the other writes of its frame
  Rule keep_request_id = true;  // when a command leaves its frame (routing/frame_router.h)
  Rule unchanged_under_lease = true;  // only then a write that changes nothing asks no replica
  Rule guard_in_order = true;         // a write is guarded against the earlier ones of its frame
  Rule batch_in_order = true;   // an operation joins only if it is the first for all of its keys
  Rule batch_watches = true;    // a watch fails if an earlier operation of the batch has written
  Rule undo_void_runs = true;   // a script that lacked something leaves nothing in the drafts
  Rule discover_fresh = true;   // a discovered record joins a batch at once only if it is fresh
  Rule return_to_front = true;  // a batch that has missed records keeps its place,
  Rule yield_to_older = true;   // and a lock ends if that has put it ahead of an older one
  Rule mark_reads = true;       // keys that were only read get a dot (proposer/named_changes.h)
  Rule mark_known_only = true;  // it is no marker if it would cover a write of unknown outcome
  Rule restore_deltas = true;   // a group that was logged as its changes is whole after a start
  // Collections (value/pages.h, merging/merge_siblings.h).
  Rule check_pages = true;         // a page counts only with the hash that its parent has
  Rule void_missed_pages = true;   // a run that has missed a page is repeated with it
  Rule flush_trees = true;         // a tree that was born before a flush is absent
  Rule confirm_owners = true;      // a tree is reaped only if a majority's owner does not name it
  Rule follow_renames = true;      // that owner is the key that the tree's owner page names
  Rule reread_owners = true;       // both before and after it is asked
  Rule feed_until_settled = true;  // a feed tells of a write again once that is settled
  Rule feed_undecided = true;      // its final read tells the keys of undecided groups
  Rule feed_majority = true;       // it has a gap if the feeds of a majority are in doubt
  Rule merge_edits = true;         // siblings of a hash or a set are merged by element
  Rule stand_in_actors = true;     // a fallback's edit does not cover those that it has forgotten
  Rule heed_anchors = true;        // a staged tree is reaped only when its anchor is gone
  Rule watch_sources = true;       // it is committed only if what it was made from is unchanged
  Rule prune_sources = true;       // its source has no detached pages, which it would count
  Rule decide_pops = true;         // a blocking pop commits at its client's node
  // Snapshots (snapshot/cluster_snapshot.h).
  Rule freeze_stores = true;       // nothing becomes durable until all nodes have taken theirs
  Rule snapshot_majority = true;   // each vnode is read from a majority
  Rule snapshot_groups = true;     // undecided groups are concluded,
  Rule snapshot_decisions = true;  // the parts of transactions as their decisions say
  Rule snapshot_digests = true;    // one replica is read for another only if their digests agree
  Rule snapshot_in_flight = true;  // a slot whose records recovery changes has no digest
  // Range streams (maintenance/range_stream.h).
  Rule stream_witnesses = true;  // what is not known to be decided needs a majority,
  Rule stream_shown = true;      // without a primary's own copy that it may take back
  Rule stream_fences = true;     // a frame that was read before the fence is refused
  Rule stream_merges = true;     // with the records that are only on the disk, too
  // Leases (state/cache_generations.h, replica/leases.h).
  Rule validate_granted = true;   // validation needs the grants of all to the primary
  Rule validate_by_roots = true;  // a whole vnode joins only where the roots are equal,
  Rule doubt_invalidates = true;  // and leaves when others may have more of it than its primary
  Rule settle_finished =
      true;                    // equal roots show a write to be decided only if it was over before,
  Rule settle_present = true;  // and has not arrived since
  Rule heed_changes = true;    // a change at the lease's grantor ends the generation
  Rule heed_closed = true;     // a lease leaves vnodes out of which the reader lacks a write
  Rule tell_leased = true;     // one replica's word does for a read only if a lease covers it
  Rule cover_each_key = true;  // so does the own copy for a read of several keys
  Rule leases_end = true;      // a reader uses a lease only as long as it lasts,
  Rule lease_from_asking = true;   // counted from when it was asked for
  Rule leases_hold_writes = true;  // a write waits for the lease holders
  Rule leases_hold_grants = true;  // a grant changes hands only after its read leases end
  Rule leases_hold_starts = true;  // a restarted node may have given some and forgotten them
  Rule mend_differences = true;    // what anti-entropy finds is mended
  Rule settle_with_all = true;     // a tombstone is collected only if all replicas have it
  Rule widen_scripts = true;       // a run of a script that lacked a key counts for nothing
  Rule fill_first = true;          // a replacement counts only after its bootstrap
  // Moving data (cluster/members_change.cc).
  Rule fill_moved = true;          // the old replicas go when the new ones are filled
  Rule clean_first = true;         // a node gets a vnode back only after its cleanup
  Rule hold_displaced = true;      // nobody writes a key while it may get another slot
  Rule hints_until_ack = true;     // a hint is kept until its replica has it durably
  Rule hints_hold_floors = true;   // no tombstone is collected while its key has a hint
  Rule heed_polls = true;          // also in a large cluster (maintenance/settler.h)
  Rule hints_for_all = true;       // whose replica is none any more (maintenance/hint_keeper.h)
  Rule roster_by_majority = true;  // changes of users and functions are ordered by a majority
  Rule roster_told_first = true;   // and answered when the nodes that can be reached have them
  Rule share_time = true;          // keys expire by the cluster's time, not by each node's clock
  // Disasters (rollback/rollback_guard.h, cluster/members_recovery.cc).
  Rule refuse_rollbacks = true;  // no link to a disk that lacks what it has told
  Rule new_timelines = true;     // each start has its own
  Rule distrust_torn = true;     // a node whose log has lost its end is repaired before it counts
  Rule sync_marks = true;        // a mark is told when it is durable
  Rule mark_tombstones = true;   // marks are stored before a tombstone is collected
  Rule inherit_marks = true;     // a node that is filled takes them over
  Rule vote_on_cancel = true;    // so a move is either finished or cancelled
  Rule cancel_blocking = true;   // a move that costs a vnode its majority is cancelled
  Rule recover_from_all = true;  // all surviving replicas are asked, not a majority of them
  Rule refuse_given_up = true;
  // While members are down (docs/internals/outages.md).
  Rule member_majority = true;     // a majority of all members chooses a topology
  Rule redeal_replaced = true;     // a replacement ends the requests of earlier epochs
  Rule outwait_leases = true;      // of a replaced node, before its successor's epoch is served
  Rule await_sources = true;       // a node is replaced only if its successor can be filled
  Rule plan_around = true;         // no vnode moves to a node that is down
  Rule fixed_stand_ins = true;     // no other node takes a vnode's hints
  Rule former_stand_ins = true;    // they hold back its tombstones until they are empty
  Rule sloppy_spans_zones = true;  // one zone of three is no sloppy quorum
  Rule sloppy_on_request = true;   // only a client that asks for a sloppy quorum gets one
  Rule veto_passing_over = true;   // a member that any replica reaches hears of a tombstone
  // `expired` events (maintenance/sweeper.h, channels/event_delivery.h).
  Rule spare_late_expiries = true;  // no range deletes them (replica/expiry_column.h)
  Rule sweep_durable = true;        // a sweep reads all entries that are not late
  Rule expire_by_write = true;      // a majority orders an expiry, not each replica's own sweeper
  Rule tell_unknown = true;         // it is told also if the outcome of that write is unknown,
  Rule expire_decided = true;  // so no undecided write may be left that gives the key more time
  Rule resend_events = true;   // until the subscribers' node has answered,
  Rule drop_repeats = true;    // which delivers each once
  // Client tracking (channels/change_feed.h, tests/sim/tracking_test.cc).
  Rule tell_taken_writes = true;  // a replica tells of a write that a reader may have missed there
  // Sites (primary/primary_local.cc, tests/sim/sites_test.cc).
  Rule local_base = true;        // a local write first reads a majority of its site
  Rule local_acks = true;        // only the acks of its site count
  Rule local_reads = true;       // a local read asks a majority of its site
  Rule local_plain_only = true;  // what reads before it writes needs a majority of all sites,
  Rule await_site = true;        // and waits for one of its client's site
  Rule site_barrier = true;      // an atomic batch is answered when that site shows it
  Rule local_many_keys = true;   // reads that combine keys stay in the site
  Rule local_repair = true;      // a site that is cut off mends its own replicas
  Rule local_pages = true;       // a replica of its site runs a local read that lacks pages
  Rule yield_to_local = true;    // a write that is stuck does not hold up local ones
  Rule follow_links = true;      // timeouts grow with measured round trips
  Rule far_leases = true;        // a flush outwaits the longer leases of other sites
  // Search (docs/internals/search.md, tests/sim/search_test.cc).
  Rule restore_marks = true;   // marks outlast a restart
  Rule index_shown = true;     // a primary's own copy is not indexed before it is committed
  Rule keep_marks = true;      // of a key that has such a copy,
  Rule await_pages = true;     // or whose pages are not all here
  Rule compare_vnodes = true;  // with a majority, before their primary answers
  Rule read_compared = true;   // a key that differs is read with the replica that was compared
  Rule log_if_current = true;  // a write in flight hides no outdated record from the comparison
  Rule confirm_stamps = true;  // the majority is asked for each query
  Rule read_marked = true;     // marked keys are tested directly,
  Rule read_undecided = true;  // and so are those of undecided groups
  Rule search_expiry = true;   // it is applied at query time,
  Rule search_flushes = true;  // as are flush watermarks
  Rule search_all = true;      // no vnode is left out
  Rule rank_fetched = true;    // a document is ranked by the version that is returned
  Rule fill_pages = true;      // a search that runs out of candidates asks for more
  Rule await_build = true;     // an index answers when it is built
  Rule index_first = true;     // a new replica counts when its indexes are built

  // Wide commands (tests/sim/wide_commands_test.cc).
  Rule keep_grant_tally = true;    // a question that is asked again keeps its round,
  Rule keep_base_tally = true;     // so late answers count
  Rule lengthen_grants = true;     // after a timeout
  Rule shares_need_room = true;    // a full primary refuses a share that adds data
  Rule fetch_outlines = true;      // a transaction fetches no value that it does not need,
  Rule fetch_values = true;        // and each that one of its commands needs
  Rule fetch_on_demand = true;     // a script that reads an outline runs again with the value
  Rule lengthen_attempts = true;   // a transaction that was too slow gets more time
  Rule await_busy_primary = true;  // a large part is not given up after a short silence
  Rule admit_discovered = true;    // scripts that discover many keys wait for room
  Rule widen_scans = true;         // a scan that finds little reads more vnodes in each step

  // Reads of many keys (tests/sim/wide_reads_test.cc).
  Rule pause_writes = true;          // a reader of contended keys pauses their writes,
  Rule validate_paused = true;       // and still validates what it has read
  Rule validate_by_quorum = true;    // without a lease by a quorum read, ahead of those writes
  Rule settle_told = true;           // the own copy is decided only if it is what the primary told
  Rule readers_in_order = true;      // a reader waits for no later one,
  Rule readers_give_way = true;      // nor for a transaction
  Rule writes_between_reads = true;  // a write waits for no later reader
  Rule pauses_end = true;            // also if their reader is gone
  Rule scan_leased = true;           // a scan reads the own copy alone only under a lease,
  Rule scan_whole = true;            // and only of vnodes that are validated as a whole
  Rule scan_outcomes = true;         // a scan goes by a write only if that is committed
  Rule discover_listed = true;       // a key joins a script's run only if its listings agree

  // Flushes and swaps (tests/sim/one_moment_test.cc).
  Rule hold_writes = true;     // primaries name no write between a flush's hold and its watermark
  Rule hold_clients = true;    // nor does a client's command begin
  Rule refuse_absent = true;   // replicas take no write of a member that may not hold
  Rule repeat_lapsed = true;   // without a commit record a flush is repeated after a lapse
  Rule flush_shares = true;    // no share is prepared after a flush that is later than its decision
  Rule flush_reads = true;     // a transaction does not read on both sides of a flush
  Rule watch_flushes = true;   // a flush fails a WATCH whose node may have missed a write
  Rule lock_to_flush = true;   // a script that flushes or swaps runs under a barrier
  Rule lock_in_order = true;   // it waits for the scripts whose holds have lower names
  Rule list_anew = true;       // it forgets the keys that it has listed before that
  Rule list_doubtful = true;   // it lists a key whose delete is undecided
  Rule date_new_trees = true;  // a share with a new tree has a decision, which a flush can end
  Rule outlive_flush = true;   // a flush of one database drops no undecided write of another
  Rule drain_groups = true;    // it waits for groups in flight that also write another one
  Rule await_joiner = true;    // commands stay atomic while a joiner's links come up
  Rule split_key_once = true;  // a command that runs key by key writes a repeated key once

  // Holds and barriers (hold/barrier.h, tests/sim/holds_test.cc).
  Rule drain_commands = true;   // a hold waits for the commands that have begun
  Rule abort_undrained = true;  // a barrier that cannot drain aborts
  Rule decide_barriers = true;  // it takes effect only if its commit record says so
  Rule learn_outcomes = true;   // a node whose hold lapses learns the outcome before it serves,
  Rule store_holds = true;      // and so does one that restarts
  Rule fence_reads = true;      // an absent member reads nothing from those that hold
  Rule hold_paused = true;      // a write that was let in before a pause waits at its node
  Rule spread_pauses = true;    // a node that returns hears of a pause
  Rule pause_removals = true;   // nothing expires or is evicted during one
  Rule name_missing = true;     // a pause that misses a member says so
  Rule freeze_briefly = true;   // a change of the topology does not wait for slow writes

  // A node that returns (maintenance/return_tracker.h, tests/sim/return_test.cc).
  Rule notice_isolation = true;  // it catches up after an isolation, as after a start
  Rule repair_on_return = true;  // until it has made a repair pass,
  Rule index_on_return = true;   // and has indexed what that brought
  Rule yield_primaries = true;   // meanwhile it is the last choice as a primary,
  Rule yield_to_earlier = true;  // if a member was ahead of it when it returned
  Rule distrust_totals = true;   // it evicts and refuses nothing during the pass
  Rule spare_writers = true;     // its indexer holds up no client,
  Rule pace_by_index = true;     // but its own repair
  Rule delay_moved = true;       // clients get time to connect to it again

  // Headers (tests/sim/headers_test.cc).
  Rule renew_headers = true;        // a header changes in the batch that changes its body
  Rule delete_bodies = true;        // and a body goes with its header
  Rule hide_outlines = true;        // an outline answers no read of the value
  Rule log_when_decided = true;     // the own copy that replaces one is never taken back,
  Rule unlogged_is_unknown = true;  // and until it is logged no shutdown is clean
  Rule load_to_rewrite = true;      // a primary loads the body before it writes the value again,
  Rule load_to_keep = true;         // and a replica if a write or a copy leaves the version,
  Rule load_to_tell = true;         // or if it has to send the record

  // Bootstrap (cluster/seeker.h, tests/sim/founding_test.cc).
  Rule resume_alone = true;     // a listed node that holds keys is the cluster
  Rule heed_callers = true;     // a node that is dialed as a lost member founds nothing
  Rule await_callers = true;    // so a new node first listens for that
  Rule await_all_seeds = true;  // with `join-quorum all`

  // Upgrades (tests/sim/finalize_test.cc).
  Rule finalize_all_up = true;         // a member that is down may have gone back
  Rule finalize_all_upgraded = true;   // as their own links have told
  Rule learn_finalized = true;         // from any member
  Rule only_founders_finalize = true;  // a new node that joins does not
  Rule refuse_old_release = true;      // once the upgrade is finalized
  Rule check_token_key = true;         // a context is taken only for the key that it is of

  // Liveness (tests/sim/liveness_test.cc).
  Rule route_around = true;     // broken links (membership/broken_links.h)
  Rule repair_misses = true;    // at once (maintenance/catch_up.h)
  Rule bound_takeovers = true;  // they do not push clocks far ahead (proposer/held_grants.h)
  Rule link_grace = true;       // a new member, or a clock that was just set, breaks no link
  Rule announce_links = true;   // also those that no third node bridges
  Rule tell_version = true;     // of the cluster (membership/peer_versions.h)
  // Not a rule that anything depends on: without it every replica runs what it is asked, so that
  // several are primary all the time.
  Rule first_alive_is_primary = true;
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_RULES_H_
