// A *round* asks some peers, tallies their answers, asks again where that is wanted, and ends once.
// Its user supplies the question and what is enough. Quorum reads and writes have their own
// tallies.
//
// A peer that has not answered is given up, and is then *missing*,
//   - when its link is down, or it is no member any more;
//   - when it is suspected to be dead, but not before `patience_ms`.
// The round ends when nobody is awaited, when its tally is enough, or at its deadline. Both times
// are extended like other timeouts (state/timeout_extension.h).
//
// This node is asked like any other, over kOwnLink.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_ROUNDS_H_
#define KINDRED_LOOP_ROUNDS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "loop/job_ids.h"
#include "loop/waits.h"
#include "message/message.h"
#include "request/turn.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

inline constexpr LinkId kOwnLink = UINT64_MAX;

template <typename Answer>
struct Tally {
  std::map<Peer, Answer> answers;
  std::set<Peer> missing;  // at the end, all that have no answer
};

// Whom a round asks, and for how long.
struct RoundTerms {
  std::set<Peer> peers = {};
  uint64_t deadline_ms = UINT64_MAX;
  uint64_t patience_ms = 0;
  // Not 0: a silent peer is asked again so often. One whose answer does not count is asked sooner,
  // at first with the next tick.
  uint64_t again_ms = 0;
  uint64_t id = 0;  // from NewId, by which it can be cancelled; 0: any
};

template <typename Answer>
struct Round {
  RoundTerms terms = {};
  // Its answer has to repeat the `id`.
  std::function<Message(Peer, uint64_t id)> question = {};
  // Neither of these two may begin or cancel a round. Null: each answer counts, and all are wanted.
  std::function<bool(Peer, const Answer&, const Turn&)> counts = {};
  std::function<bool(const Tally<Answer>&, const Turn&)> is_enough = {};
  std::function<void(Tally<Answer>&&, const Turn&)> then = {};
};

// The same question for each peer.
template <typename Question>
auto Asking(Question question) {
  return [question = std::move(question)](Peer, uint64_t id) {
    Question numbered = question;
    numbered.id = id;
    return Message(std::move(numbered));
  };
}
// For a round that is of no use without all answers.
inline constexpr auto kUntilOneIsMissing = [](const auto& tally, const Turn&) {
  return !tally.missing.empty();
};
// Neither has the places of nodes that were given up.
std::set<Peer> AllMembers(const ClusterView& view);
std::set<Peer> OtherMembers(const ClusterView& view);

class Rounds {
 public:
  // All of them outlive it.
  struct Deps {
    const Store& store;
    const TimeoutExtension& timeout_extension;
    JobIds& ids;
    Waits& waits;
  };
  explicit Rounds(const Deps& deps) : deps_(deps) {}

  // Whether a round waits for it without patience.
  static bool IsReachable(Peer peer, const ClusterView& view) {
    return peer == kSelf || (view.link_up(peer) && view.responds(peer) && view.IsMember(peer));
  }

  uint64_t NewId() { return deps_.ids.Next(); }
  // `then` runs at once if nobody can be asked.
  template <typename Answer>
  void Begin(Round<Answer> round, const Turn& turn) {
    Add(std::make_unique<OpenOf<Answer>>(std::move(round)), turn);
  }
  // Its `then` will not run. It may have ended.
  void Cancel(uint64_t id);

  // False: no round has this id.
  bool OnAnswer(Peer from, uint64_t id, Message& answer, const Turn& turn);
  // Also when a link has broken, as it may be up again by the next tick.
  void OnTick(const Turn& turn);

  // This node's questions to itself, and its answers, which it takes out of the outbox. `dispatch`
  // gets a question with kOwnLink, and an answer with link 0 when that is durable.
  using Dispatch = std::function<void(LinkId, Message&&, const Turn&)>;
  bool HasOwnMessages(const Outbox& out) const { return asking_self_ > 0 && FindOwnMessage(out); }
  void DeliverOwnMessages(const Dispatch& dispatch, const Turn& turn);

 private:
  class Open {
   public:
    Open() = default;
    Open(const Open&) = delete;
    virtual ~Open() = default;

    virtual const RoundTerms& terms() const = 0;
    virtual std::set<Peer>& missing() = 0;
    virtual Message Question(Peer peer, uint64_t id) const = 0;
    virtual bool Take(Peer from, Message& answer, const Turn& turn) = 0;  // whether it counts
    virtual bool IsEnough(const Turn& turn) const = 0;
    virtual void End(const Turn& turn) = 0;

    uint64_t begun_ms = 0;
    std::map<Peer, uint64_t> awaited;  // with the time to ask it again
  };
  template <typename Answer>
  class OpenOf final : public Open {
   public:
    explicit OpenOf(Round<Answer> round) : round_(std::move(round)) {}

    const RoundTerms& terms() const override { return round_.terms; }
    std::set<Peer>& missing() override { return tally_.missing; }
    Message Question(Peer peer, uint64_t id) const override { return round_.question(peer, id); }
    bool Take(Peer from, Message& message, const Turn& turn) override {
      Answer* const answer = message.GetIf<Answer>();
      if (answer == nullptr || (round_.counts != nullptr && !round_.counts(from, *answer, turn)))
        return false;
      tally_.answers.emplace(from, std::move(*answer));
      return true;
    }
    bool IsEnough(const Turn& turn) const override {
      return round_.is_enough != nullptr && round_.is_enough(tally_, turn);
    }
    void End(const Turn& turn) override { round_.then(std::move(tally_), turn); }

   private:
    const Round<Answer> round_;
    Tally<Answer> tally_;
  };

  void Add(std::unique_ptr<Open> round, const Turn& turn);
  void GoOn(uint64_t id, const Turn& turn);
  void GiveUpSilent(Open& round, const Turn& turn) const;
  void AskThoseDue(uint64_t id, Open& round, const Turn& turn);
  std::unique_ptr<Open> Take(uint64_t id);
  bool FindOwnMessage(const Outbox& out) const;
  uint64_t OverMs(const Turn& turn) const;

  const Deps deps_;
  std::map<uint64_t, std::unique_ptr<Open>> open_;
  size_t asking_self_ = 0;  // of those
  std::vector<std::pair<uint64_t, Message>> own_questions_;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_ROUNDS_H_
