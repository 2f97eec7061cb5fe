// The commands that read many keys: SCAN, KEYS, RANDOMKEY and DBSIZE, for the whole cluster; and
// this node's part in those of other nodes.
//
// Each runs in steps. A step is a round (loop/rounds.h) that needs all answers. If a node is
// missing, the step restarts with the remaining ones.
//
// A scan reads each range of slots at a majority of its replicas and merges what they tell, so that
// a replica that has missed something hides no key and revives none. Its cursor is a place,
// [slot][place hash], and may be taken to another node. At LOCAL_QUORUM only the replicas of this
// site count. At a level below a majority it reads only so many. Vnodes that a read lease
// covers as a whole are read from this node's copy alone. A key whose copies may not be committed
// is read as by GET. A replica reads only the slots in which it may have a record of the database.
//
// Owned by its loop's Node.
#ifndef KINDRED_COORDINATOR_KEYSPACE_H_
#define KINDRED_COORDINATOR_KEYSPACE_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "cache/key_counts.h"
#include "coordinator/concluder.h"
#include "loop/rounds.h"
#include "loop/waits.h"
#include "message/keyspace_messages.h"
#include "replica/undecided_groups.h"
#include "request/operation.h"
#include "request/request.h"
#include "request/settings.h"
#include "state/cache_generations.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class OwnCopy;

class Keyspace {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    const DiskHealth& disk;
    const FlushWatermarks& flushes;
    Waits& waits;
    Rounds& rounds;
    Concluder& concluder;
    OwnCopy& own_copy;
    KeyReader& reader;
    const CacheGenerations& generations;
  };
  Keyspace(const Deps& deps, uint64_t seed);

  static bool Runs(const CommandRow& row);
  bool has_clients() const;

  // `then`: gets the reply in the place of a client. A scan may be of ScanAsk::kEveryDb, and then
  // puts the number of its database before each name.
  using Then = std::function<void(std::string reply, const Failure& failure, const Turn& turn)>;
  Submitted Submit(const Request& request, const Turn& turn, Then then = nullptr);
  void Abandon(uint64_t id);

  void OnScanAsk(LinkId link, ScanAsk ask, const Turn& turn);
  void OnCountAsk(LinkId link, const CountAsk& ask, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  // What the pages of a step say of a key.
  struct Copies {
    ScanTell::Item* merged = nullptr;  // in the job's pages: the key, and its stored records
    uint32_t count = 0;
    bool differ = false;      // in their newest version
    bool is_unknown = false;  // a replica cannot tell what is committed
    std::vector<Record> undecided;

    // `record` may be that of `merged`, and is used up otherwise.
    void Add(Record& record, bool is_stored);
  };
  // A command that is not answered yet.
  struct Job {
    enum class What : uint8_t { kScan, kKeys, kRandom, kCount };
    What what = What::kKeys;
    uint64_t id = 0;
    Then then;
    Failure failure;
    uint8_t db = 0;
    int protocol = 2;
    bool cluster_face = false;  // only of slots whose first live replica is this node
    uint64_t round = 0;         // of the current step
    uint64_t begun_ms = 0;
    uint64_t step_ms = 0;  // the timeout of a step; the whole command has none
    uint64_t step_begun_ms = 0;
    bool has_timed_out = false;  // this step has
    uint64_t connection = 0;     // see Request
    std::string reply;

    // Scans. Positions in the ring are record keys.
    std::string pattern = "*";
    std::string type;                    // empty: any
    std::string from, end;               // what is left to be read
    std::string until;                   // how far this step asks for it,
    std::string known;                   // and how far the shortest page reaches
    std::map<Peer, ScanTell> pages;      // of this step,
    std::vector<Copies> items;           // and what they say, in the order of the keys
    std::map<Peer, std::string> vnodes;  // that this step asks each for: see ScanAsk
    uint32_t vnodes_min = 1;             // of a step; it grows while pages stay short
    uint32_t keys = 0;                   // that were found,
    std::string listed;                  // and their bulk strings; of RANDOMKEY one of them
    size_t reply_bytes_max = kNoReplyLimit;
    uint32_t keys_max = UINT32_MAX;  // a call ends with this many keys,
    uint32_t look_max = UINT32_MAX;  // or after examining this many entries
    size_t looked_at = 0;            // entries examined, matching or not
    uint32_t page_entries = 0;       // of the next page: they grow as long as little is found
    bool wrapped = false;            // RANDOMKEY came to the end and began again
    bool has_entered_slot = false;   // it began again within a crowded slot
    bool has_tagged_cursor = false;  // CLUSTERSCAN
    bool is_continued = false;       // its cursor is not 0
    bool is_local = false;           // at LOCAL_QUORUM
    bool lists_doubtful = false;     // see Request
    Level level = Level::Quorum();
    uint32_t need = 0;                // replicas that this step has to read
    bool is_leased = false;           // it reads this node's copy alone
    bool confirms = false;            // only what is committed is listed
    std::vector<size_t> unconfirmed;  // items that are yet to be read,
    size_t reads = 0;                 // and those in flight

    bool has_asked_replicas = false;  // of a count: the primaries come next

    std::vector<bool> extra_vnodes;  // see Request
    bool IsExtra(uint32_t vnode) const {
      return vnode < extra_vnodes.size() && extra_vnodes[vnode];
    }
    bool Includes(uint32_t vnode, const ClusterView& view) const {
      return !cluster_face || (view.PrimaryOf(vnode) == kSelf && !view.has_left()) ||
             IsExtra(vnode);
    }

    ReplyWriter Reply() { return {&reply, protocol}; }
  };
  // A page that is being read from the store.
  struct AskedPage {
    LinkId link = 0;
    ScanAsk ask;
    std::vector<UndecidedGroup> undecided;  // with keys in its range, when it was asked for
    uint64_t in_flight_from = 0;  // the time of this node's first write that was in flight then
  };
  // A page that has been read, and waits for the outcomes of transactions that delete keys in it.
  struct PendingPage {
    ScanTell tell;
    size_t stored = 0;                                                         // of its items
    std::map<std::string, std::vector<ScanTell::Item>> prepared_deletes = {};  // by commit record

    void AddCommitted(const ScanTell::Item& write);  // as if it were stored
  };
  // A count that waits for transactions, whose clients may have been answered before it was asked.
  struct AskedCount {
    LinkId link = 0;
    CountAsk ask;
    uint64_t doubt_ms = 0;  // when it next reads their outcomes
    uint64_t until_ms = 0;  // then an exact count is given up, and any other goes without them
    std::set<std::string> decisions = {};     // of the shares that this process has prepared
    std::vector<UndecidedGroup> groups = {};  // also those of earlier primaries
    std::shared_ptr<std::set<std::string>> uncommitted = std::make_shared<std::set<std::string>>();
  };
  // Whom a count asks for which vnodes, by one view.
  struct Counters {
    using Vnodes = std::map<Peer, std::vector<uint32_t>>;
    uint64_t view_version = 0;
    std::optional<Vnodes> primaries;  // see VnodesByCounter
    Vnodes other_replicas;
  };
  // At least the slots in which a database has live keys.
  struct Occupied {
    uint8_t db = 0;
    SlotSet slots = {};
    std::vector<uint64_t> changes = {};  // KeyCounts::occupancy_changes, by stripe
    bool has_changed = false;            // since then, so it may have too many

    void Add(uint32_t stripe, const KeyCounts& counts);
  };

  void Next(Job& job, const Turn& turn);
  void Begin(Job& job, const Turn& turn);
  void BeginLater(const Job& job);
  uint64_t DeadlineOf(const Job& job) const;
  // `go_on` follows when all of the round's peers have answered.
  template <typename Answer>
  void Step(Job& job, Round<Answer> round,
            void (Keyspace::*go_on)(Job&, std::map<Peer, Answer>&&, const Turn&), const Turn& turn);
  RoundTerms TermsOf(Job& job, std::set<Peer> peers, const Turn& turn) const;
  void OnMissing(Job& job, const Turn& turn);
  void Finish(Job& job, const Turn& turn);
  void Refuse(Job& job, const Failure& failure, const Turn& turn);
  void Fail(Job& job, const Turn& turn);
  // --- counts (keyspace_count.cc)
  void Count(Job& job, const Turn& turn);
  void OnCounts(Job& job, std::map<Peer, CountTell>&& counts, const Turn& turn);
  void FindOutcomes(AskedCount& asked, const Turn& turn);
  void CountOrWait(AskedCount asked, const Turn& turn);
  // --- scans (keyspace_scan.cc)
  bool ReadArguments(const Request& request, Job* job);
  void Scan(Job& job, const Turn& turn);
  bool PickLeasedRange(Job& job, const Turn& turn) const;
  static bool PickRange(Job& job, const Turn& turn);
  SlotSet SlotsToRead(AskedPage* asked, const Turn& turn);
  PendingPage PageOf(const AskedPage& asked, Page read, const Turn& turn) const;
  void OnScanned(const AskedPage& asked, Page read, const Turn& turn);
  void SendPage(LinkId link, PendingPage page, const Turn& turn);
  void OnPages(Job& job, std::map<Peer, ScanTell>&& pages, const Turn& turn);
  void MergePages(Job& job, const Turn& turn) const;
  bool IsListed(const Job& job, std::string_view key, const Record& record, const Turn& turn) const;
  bool IsCommitted(const Job& job, const Copies& copies, const Turn& turn) const;
  bool IsCertain(const Job& job, const Copies& copies, const Turn& turn) const;
  void Confirm(Job& job, const Turn& turn);
  void ReadKey(const Job& job, size_t item, const Turn& turn);
  bool DrawsAgainInSlot(Job& job);
  void ValidateAhead(const Job& job, const Turn& turn);
  void GoOnWithScan(Job& job, const Turn& turn);
  std::string TakeKeys(Job& job, const Turn& turn);
  void List(Job& job, std::string_view record_key);
  void FinishScan(Job& job, const Turn& turn);

  const Deps deps_;
  Random random_;
  std::map<uint64_t, Job> jobs_;
  std::vector<AskedCount> asked_counts_;
  std::optional<Counters> counters_;
  Occupied occupied_;
  uint64_t asking_steps_ = 0;  // of scans, which have had to ask other nodes
};

template <typename Answer>
void Keyspace::Step(Job& job, Round<Answer> round,
                    void (Keyspace::*go_on)(Job&, std::map<Peer, Answer>&&, const Turn&),
                    const Turn& turn) {
  const auto is_linked = [&turn](Peer peer) { return turn.view->link_up(peer); };
  if (!std::ranges::all_of(round.terms.peers, is_linked)) return BeginLater(job);
  round.terms = TermsOf(job, std::move(round.terms.peers), turn);
  round.is_enough = [this, late_ms = round.terms.patience_ms](const auto& tally, const Turn& then) {
    return !tally.missing.empty() || (then.now_ms >= late_ms && deps_.disk.failed());
  };
  round.then = [this, &job, go_on](Tally<Answer>&& tally, const Turn& then) {
    tally.missing.empty() ? (this->*go_on)(job, std::move(tally.answers), then)
                          : OnMissing(job, then);
  };
  deps_.rounds.Begin(std::move(round), turn);
}

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_KEYSPACE_H_
