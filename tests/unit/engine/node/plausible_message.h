#ifndef KINDRED_TESTS_UNIT_NODE_PLAUSIBLE_MESSAGE_H_
#define KINDRED_TESTS_UNIT_NODE_PLAUSIBLE_MESSAGE_H_

// Random messages whose fields are mostly what a node expects: its epoch, times near its clock, a
// few keys, the number of a request that it has sent. Arbitrary ones (message/random_message.h) end
// at the first check; these reach the code behind it, with one or two fields that make no sense.

#include <string>
#include <vector>

#include "base/hybrid_clock.h"
#include "base/random.h"
#include "message/all_messages.h"
#include "message/frame_entries.h"
#include "message/message_fields.h"
#include "request/cluster_view.h"
#include "request/locate.h"
#include "request/part.h"
#include "script/script_context.h"
#include "store/keys.h"
#include "tests/unit/replication/message/random_message.h"
#include "topology/planner.h"

namespace kindred {

class PlausibleDrawer {
 public:
  PlausibleDrawer(Random& random, const ClusterView& view, uint64_t now_ms)
      : random_(random), topology_(view.topology()), now_(TimeOfMs(now_ms)) {}

  std::vector<std::string> Command() {
    const std::string key = Name(), other = Name();
    std::string change;
    ByteWriter out(&change);
    DrawChange().Encode(out);
    std::vector<std::string> words = OneOf<std::vector<std::string>>(
        {{"get", key},
         {"get", key},
         {"set", key, "1"},
         {"set", key, "v", "px", "50"},
         {"incr", key},
         {"append", key, "x"},
         {"del", key, other},
         {"exists", key, other},
         {"mget", key, other},
         {"mset", key, "1", other, "2"},
         {"msetnx", key, "1", other, "2"},
         {"rename", key, other},
         {"copy", key, other, "db", "1"},
         {"setrange", key, "3", "x"},
         {"expire", key, "9"},
         {"bitfield", key, "get", "u8", "0"},
         {"scan", "0"},
         {"keys", "*"},
         {"dbsize"},
         {"_record", key},
         {"_change", key, change},
         {"_decide", key, "done"},
         {"_script", "sha", "return 1", std::string(26, '\0'), "1", key, ""}});
    if (IsOdd()) words[1 % words.size()] = "nonsense";
    if (IsOdd()) words.back() = "nonsense";
    if (IsOdd()) words.emplace_back("nonsense");
    return words;
  }

  // Those about keys come more often.
  Message Request() {
    const auto usual = OneOf<Message>(
        {Guarded(), Prepare(), Forward(), Forward(), Replicate(), WriteFrame(), ForwardFrame()});
    return Draw(random_.Chance(0.5) ? usual.type() : random_.Below(kMessageTypes));
  }

  Message AnswerTo(const Message& request) {
    const bool is_write = request.Is<Guarded, Replicate, Hint>();
    const Message to_write = random_.Chance(0.7) ? Message(Ack()) : Message(Nack());
    Message answer = Draw(is_write ? to_write.type() : (request.type() + 1) % kMessageTypes);
    const uint64_t id = Visit([](const auto& m) { return IdOf(m); }, request);
    Visit([id](auto& m) { SetId(id, m); }, answer);
    if (!IsOdd()) Match(request, &answer);
    if (answer.Is<Ack>() && random_.Chance(0.5))
      return AckFrame{
          id, OneOf<std::string>({"\1", "\2\1", std::string(300, 'x')}), {}, Standing()};
    return answer;
  }

  // --- the verbs of message/field_codec.h

  void Id(uint64_t& value) { value = IsOdd() ? Extreme() : random_.Chance(0.5) ? 0 : Near(); }
  template <typename T>
  void Number(std::string_view, T& value) {
    value = static_cast<T>(IsOdd() ? Extreme() : random_.Below(8));
  }
  void FlagAndCount(std::string_view label, auto& flag, std::string_view of_count, auto& count) {
    Flag(label, flag);
    Number(of_count, count);
  }
  void Count(std::string_view label, uint64_t& value) { Number(label, value); }
  void Db(std::string_view, uint8_t& value) { value = IsOdd() ? OneOf<uint8_t>({16, 17, 255}) : 0; }
  void Word(std::string_view, uint64_t& value) { value = Actor(); }
  void Time(std::string_view label, uint64_t& value) {
    const bool is_flush = label.empty() || label == "flushed";
    value = IsOdd() ? Extreme() : is_flush && !IsOdd() ? 0 : Near();
  }
  void Flag(std::string_view, bool& value) { value = random_.Chance(0.3); }
  void Key(std::string_view label, std::string& value) {
    value.clear();
    if (label.empty() || random_.Chance(0.2)) LocateKey(topology_, Name(), 0, &value);
    if (!IsOdd()) return;
    value = OneOf<std::string>({"", "abc", RecordKeyOf({0xffff, 0, 0, "k"}),
                                RecordKeyOf({1, 0, 16, "k"}), RecordKeyOf({1, 0, 200, "k"})});
  }
  void Text(std::string_view label, std::string& value) {
    value = label == "w" ? OneOf<std::string>({"1", "2", "QUORUM", "ALL", "7"})
            : label == "reply"
                ? DrawReply()
                : OneOf<std::string>({"", "replicas", "leave", "swapdb", "2", "99",
                                      topology_.nodes().back().id, std::string(40, 'e')});
  }
  void Blob(std::string_view, std::string& value) { value = DrawTopology(); }
  template <typename Enum>
  void Choice(std::string_view, Enum& value, Enum last) {
    value = static_cast<Enum>(random_.Below(static_cast<uint64_t>(last) + 1));
  }
  void Object(std::string_view, Context& value) { value = DrawContext(); }
  void Object(std::string_view, Version& value) { value = DrawVersion(); }
  void Object(std::string_view, Change& value) { value = DrawChange(); }
  void Object(std::string_view, Record& value) { value = DrawRecord(); }
  void Group(std::string_view, auto& value) { Fields(*this, value); }
  template <typename T, typename Element>
  void Maybe(std::string_view, std::optional<T>& value, Element element) {
    if (random_.Chance(0.3)) element(*this, value.emplace(T{}));
  }
  void Items(auto& list, auto element) { Fill(list, IsOdd() ? 0 : OneOf({1, 1, 2}), element); }
  void List(std::string_view label, auto& list, auto element) {
    const bool is_rare = label == "kept" || label == "undecided" || label == "watches";
    Fill(list, is_rare && random_.Chance(0.8) ? 0 : OneOf({0, 1, 1, 2, 3}), element);
  }

 private:
  template <typename T>
  T OneOf(std::initializer_list<T> all) {
    return all.begin()[random_.Below(all.size())];
  }
  bool IsOdd() { return random_.Chance(0.04); }
  uint64_t Extreme() { return OneOf<uint64_t>({0, 1, 8, 16384, uint64_t{1} << 63, UINT64_MAX}); }
  uint64_t Near() { return now_ - TimeOfMs(20) + random_.Below(TimeOfMs(60)); }
  uint64_t Actor() { return 1 + random_.Below(2); }
  std::string Name() {
    return OneOf<std::string>({"{a}1", "{a}2", "{a}1", "b", "c", "d", "{f}1", "{f}2"});
  }

  static uint64_t IdOf([[maybe_unused]] const auto& m) {
    if constexpr (requires { m.id; }) return m.id;
    return 0;
  }
  static void SetId([[maybe_unused]] uint64_t id, [[maybe_unused]] auto& m) {
    if constexpr (requires { m.id; }) m.id = id;
  }

  void Fill(auto& list, int size, auto element) {
    list.resize(static_cast<size_t>(size));
    for (auto& value : list) element(*this, value);
  }

  Message Draw(size_t type) {
    Message message = EmptyMessage(type);
    Visit(
        [this](auto& m) {
          Fields(*this, m);
          if constexpr (requires { Extension(*this, m); }) {
            if (random_.Chance(0.5)) Extension(*this, m);
          }
          if constexpr (requires { m.of_epoch; }) m.of_epoch = topology_.dealt_epoch();
          if constexpr (requires { m.at_epoch; }) m.at_epoch = topology_.epoch();
        },
        message);
    if (Forward* forward = message.GetIf<Forward>(); forward != nullptr && !IsOdd()) {
      forward->protocol = 2;
      forward->deadline_in_ms = 500;
      for (Forward::Command& command : forward->commands) command.args = Command();
      if (random_.Chance(0.3)) FillPart(forward);
    }
    if (auto* frame = message.GetIf<WriteFrame>()) FillFrame(frame);
    if (auto* frame = message.GetIf<ForwardFrame>()) FillFrame(frame);
    return message;
  }

  void FillPart(Forward* forward) {
    Part part{forward->decision.empty() ? Part::Step::kRead
                                        : static_cast<Part::Step>(1 + random_.Below(3)),
              {}};
    do {
      Share::Key& key = part.shares.emplace_back().keys.emplace_back();
      LocateKey(topology_, Name(), 0, &key.key);
      key.change = DrawChange();
      if (random_.Chance(0.5)) key.seen = WatchedState();
    } while (random_.Chance(0.5));
    forward->commands = {{0, part.Encode()}};
    forward->attempt = {};
    MayDamage(&forward->commands[0].args.back());
  }

  void FillFrame(WriteFrame* frame) {
    frame->entries = frame->history = "";
    for (size_t index = 0; index == 0 || random_.Chance(0.4); ++index) {
      const Guarded write = Draw(kMessageType<Guarded>).Get<Guarded>();
      AppendWrite(index, write, {}, &frame->entries);
      ByteWriter(&frame->history).Bytes(write.history);
    }
    MayDamage(&frame->entries);
  }

  void FillFrame(ForwardFrame* frame) {
    frame->entries.clear();
    frame->deadline_in_ms = 500;
    do {
      const std::vector<std::string> words =
          random_.Chance(0.5) ? std::vector<std::string>{"incr", Name()} : Command();
      const std::vector<std::string_view> args(words.begin(), words.end());
      AppendCommand({.level = OneOf<uint8_t>({0, 0, 1, 200, 255}), .args = args}, &frame->entries);
    } while (random_.Chance(0.4));
    MayDamage(&frame->entries);
  }

  void MayDamage(std::string* bytes) {
    if (random_.Chance(0.1))
      (*bytes)[random_.Below(bytes->size())] = static_cast<char>(random_.Next());
  }

  void Match(const Message& request, Message* answer) {
    if (const Ask* ask = request.GetIf<Ask>()) {
      auto& items = answer->Get<Tell>().items;
      Fill(items, static_cast<int>(ask->items.size()), kAsFields);
    } else if (const Prepare* prepare = request.GetIf<Prepare>()) {
      auto& items = answer->Get<Prepared>().items;
      for (const Prepare::Item& item : prepare->items) items.push_back({item.vnode, item.from});
    } else if (const RangeAsk* ranges = request.GetIf<RangeAsk>()) {
      answer->Get<RangeTell>().from = ranges->ranges.front().from;
    }
  }

  Context DrawContext() {
    Context context;
    while (random_.Chance(0.4))
      context.Add({Actor(), IsOdd() ? UINT64_MAX : Near() - TimeOfMs(50)});
    return context;
  }

  Change DrawChange() {
    using What = Change::What;
    const What what = IsOdd() ? What::kNone : OneOf({What::kPut, What::kDelta, What::kDelete});
    if (what == What::kNone || what == What::kDelete) return {what, Kind::kTombstone, kNever, {}};
    return {what, IsOdd() ? Kind{9} : Kind::kString,
            IsOdd() ? Extreme() : OneOf({kNever, MsOfTime(now_) + 30}),
            OneOf<std::string>({"", "12", "\1\1x"})};  // the last one is an edit
  }

  Version DrawVersion() {
    Change change = DrawChange();
    if (change.what != Change::What::kPut) change = Change::Delete();
    return VersionOf({Actor(), Near()}, std::move(change), random_.Chance(0.5));
  }

  Record DrawRecord() {
    Record record;
    while (random_.Chance(0.5)) {
      const Version version = DrawVersion();
      const Context seen = DrawContext();
      if (record.context.Covers(version.dot) || seen.Covers(version.dot)) continue;
      record = Put(record, seen, version);
    }
    return record;
  }

  std::string DrawReply() {
    MissingInputs missing_inputs;
    missing_inputs.keys.push_back({"k", 200});
    std::string record;
    ByteWriter out(&record);
    DrawRecord().Encode(out);
    return OneOf<std::string>({"", "nonsense", "+OK\r\n", ":1\r\n", "*-1\r\n", "*1\r\n+OK\r\n",
                               "*2\r\n:1\r\n", "-ERR no\r\n", missing_inputs.Encode(),
                               "$" + std::to_string(record.size()) + "\r\n" + record + "\r\n"});
  }

  // The next epoch of these nodes, with any numbers of vnodes and replicas.
  std::string DrawTopology() {
    if (random_.Chance(0.7))
      return OneOf<std::string>({"", Topology().Encode(), topology_.Encode()});
    const size_t nodes = topology_.nodes().size();
    const uint32_t vnodes = OneOf({topology_.vnode_count(), 1u, 64u});
    const uint32_t wanted = OneOf({0u, 1u, 3u, 3u, 100u});
    std::vector<NodeInfo> members = topology_.nodes();
    for (NodeInfo& member : members) member.is_leaving = false;
    std::vector<uint16_t> replicas;
    for (size_t vnode = 0; vnode < vnodes; ++vnode) {
      for (size_t i = 0; i < std::min<size_t>(wanted, nodes); ++i) {
        replicas.push_back(static_cast<uint16_t>((vnode + i) % nodes));
      }
    }
    const uint64_t epoch = IsOdd() ? UINT64_MAX : topology_.epoch() + 1;
    return Topology(epoch, wanted, vnodes, std::move(members), std::move(replicas)).Encode();
  }

  Random& random_;
  const Topology topology_;
  const uint64_t now_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_NODE_PLAUSIBLE_MESSAGE_H_
