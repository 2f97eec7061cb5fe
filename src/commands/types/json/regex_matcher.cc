#include "json/regex_matcher.h"

#include <algorithm>
#include <array>
#include <unordered_map>
#include <utility>
#include <vector>

#include "json/regex_program.h"

namespace kindred {
namespace {

// Beyond these, the states of one automaton, or all automata, are dropped and built again.
constexpr size_t kStatesBytesMax = 8 << 20;
constexpr size_t kAutomataBytesMax = 32 << 20;

constexpr size_t kMapEntryBytes = 64;
constexpr size_t kSearchedBytesPerVisit = 8;
constexpr size_t kUncountedBytesMax = 4096;
constexpr size_t kPatternBytesPerVisit = 64;
constexpr size_t kVisitsPerTransition = 6;
constexpr size_t kInstructionsPerVisit = 2;

}  // namespace

class RegexAutomaton {
 public:
  RegexAutomaton(std::string_view pattern, JsonWork& work)
      : program_(RegexProgram::Compile(pattern, work)), reached_in_(program_.code.size()) {
    constexpr int64_t kInner =
        RegexPositions([](RegexSide before, RegexSide) { return before != RegexSide::kEdge; });
    Threads takers;
    is_anchored_ = !Follow(Threads(1, 0), kInner, &takers, work) && takers.empty();
    Reset();
  }

  size_t bytes() const {
    return sizeof(*this) + program_.bytes() + sizeof(uint64_t) * reached_in_.size() + states_bytes_;
  }

  bool Matches(std::string_view text, JsonWork& work) {
    State* state = start_;
    while (!text.empty() && !state->is_final) {
      const size_t before = text.size(), stop = before - std::min(before, kUncountedBytesMax);
      while (text.size() > stop && !state->is_final) {
        if (states_bytes_ > kStatesBytesMax) state = ResetAt(*state);
        state = Next(*state, TakeSymbol(&text, work), work);
      }
      work.Visit((before - text.size()) / kSearchedBytesPerVisit);
    }
    return (state->is_final ? state : Next(*state, end_, work)) == &matched_;
  }

 private:
  using What = RegexInstruction::What;
  // Indexes of instructions. It is a string for the sake of its hash.
  using Threads = std::u32string;

  // Characters that the program cannot tell apart.
  struct Symbol {
    size_t index = 0;
    RegexSide side = RegexSide::kEdge;
    std::string_view is_in_set = {};
  };

  struct State {
    std::u32string_view threads = {};  // of the matches that began at earlier characters
    RegexSide before = RegexSide::kEdge;
    bool is_final = false;
    std::vector<State*> next = {};  // by symbol; null: not known yet
  };

  void Reset() {
    states_.clear();
    symbols_.clear();
    other_symbols_.clear();
    ascii_symbols_ = {};
    states_bytes_ = 0;
    start_ = StateOf({}, RegexSide::kEdge);
  }

  State* ResetAt(const State& state) {
    Threads threads(state.threads);
    const RegexSide before = state.before;
    Reset();
    return StateOf(std::move(threads), before);
  }

  State* StateOf(Threads threads, RegexSide before) {
    const size_t count = threads.size();
    threads.push_back(static_cast<char32_t>(before));
    const auto [found, is_new] = states_.try_emplace(threads);
    if (is_new) {
      const bool is_dead = is_anchored_ && count == 0 && before != RegexSide::kEdge;
      found->second = {{found->first.data(), count}, before, is_dead};
      states_bytes_ += kMapEntryBytes + sizeof(State) + sizeof(char32_t) * count;
    }
    return &found->second;
  }

  RegexSide SideOf(const Utf8Character& character) const {
    if (character.code == '\n') return RegexSide::kLineFeed;
    if (character.code == '\r') return RegexSide::kReturn;
    if (!program_.has_word_boundary || !IsWordCharacter(character)) return RegexSide::kOther;
    return character.code < 0x80 ? RegexSide::kAsciiWord : RegexSide::kOtherWord;
  }

  const Symbol& TakeSymbol(std::string_view* text, JsonWork& work) {
    const auto byte = static_cast<uint8_t>(text->front());
    if (byte < 0x80 && ascii_symbols_[byte] != nullptr)
      return text->remove_prefix(1), *ascii_symbols_[byte];
    const Utf8Character character = Utf8Character::FirstOf(*text);
    text->remove_prefix(character.bytes.size());
    const Symbol*& symbol = byte < 0x80 ? ascii_symbols_[byte] : other_symbols_[character.code];
    if (symbol == nullptr) symbol = Classify(character, work);
    return *symbol;
  }

  const Symbol* Classify(const Utf8Character& character, JsonWork& work) {
    work.Visit(kVisitsPerTransition + program_.terms + program_.sets.size());
    std::string key;
    for (const CharacterSet& set : program_.sets)
      key.push_back(static_cast<char>(set.Contains(character)));
    const RegexSide side = SideOf(character);
    key.push_back(static_cast<char>(side));
    const auto [found, is_new] = symbols_.try_emplace(key);
    if (is_new) found->second = {symbols_.size(), side, found->first};
    states_bytes_ += kMapEntryBytes + (is_new ? kMapEntryBytes + key.size() : 0);
    return &found->second;
  }

  State* Next(State& state, const Symbol& symbol, JsonWork& work) {
    if (symbol.index >= state.next.size()) {
      const size_t bytes = sizeof(void*) * (symbols_.size() + 1 - state.next.size());
      work.Visit(bytes / kMapEntryBytes);
      states_bytes_ += bytes;
      state.next.resize(symbols_.size() + 1);
    }
    State*& next = state.next[symbol.index];
    if (next == nullptr) next = Transition(state, symbol, work);
    return next;
  }

  // A match may begin anywhere. The state without threads works that out for all the others, which
  // spares them a long list of alternatives.
  State* Transition(const State& state, const Symbol& symbol, JsonWork& work) {
    Threads from(1, 0), takers, to;
    if (!state.threads.empty()) {
      const State* const begun = Next(*StateOf({}, state.before), symbol, work);
      if (begun == &matched_) return &matched_;
      from = state.threads;
      to = begun->threads;
    }
    if (Follow(std::move(from), RegexPosition(state.before, symbol.side), &takers, work))
      return &matched_;
    for (const char32_t at : takers) {
      if (&symbol != &end_ && symbol.is_in_set[program_.code[at].operand] != 0)
        to.push_back(at + 1);
    }
    work.Visit(kVisitsPerTransition + to.size() / kInstructionsPerVisit);
    std::ranges::sort(to);
    to.erase(std::unique(to.begin(), to.end()), to.end());
    return StateOf(std::move(to), symbol.side);
  }

  // Runs `threads` at one of `positions` until each wants a character. True: one has matched.
  bool Follow(Threads threads, int64_t positions, Threads* takers, JsonWork& work) {
    ++round_;
    size_t followed = 0;
    for (; followed < threads.size() && threads[followed] < program_.code.size(); ++followed) {
      const char32_t at = threads[followed];
      if (std::exchange(reached_in_[at], round_) == round_) continue;
      const auto [what, operand] = program_.code[at];
      if (what == What::kTake) takers->push_back(at);
      if (what == What::kFork || (what == What::kAssert && (operand & positions) != 0))
        threads.push_back(at + 1);
      if (what == What::kFork || what == What::kJump)
        threads.push_back(static_cast<char32_t>(at + operand));
    }
    work.Visit(threads.size() / kInstructionsPerVisit);
    return followed < threads.size();
  }

  const RegexProgram program_;
  const Symbol end_ = {};     // of the text
  bool is_anchored_ = false;  // a match can begin only where the text does

  std::vector<uint64_t> reached_in_;  // for each instruction, the last round of Follow
  uint64_t round_ = 0;

  // The views in symbols and states are of their keys.
  std::map<std::string, Symbol> symbols_;
  std::array<const Symbol*, 0x80> ascii_symbols_ = {};
  std::unordered_map<char32_t, const Symbol*> other_symbols_;
  std::unordered_map<Threads, State> states_;
  size_t states_bytes_ = 0;  // with the symbols
  State* start_ = nullptr;
  State matched_ = {.is_final = true};
};

bool RegexMatcher::Matches(std::string_view text, std::string_view pattern, JsonWork& work) {
  work.Visit(1 + pattern.size() / kPatternBytesPerVisit);
  if (bytes_ > kAutomataBytesMax) *this = {};
  auto found = automata_.find(pattern);
  if (found == automata_.end()) {
    found = automata_.emplace(pattern, std::make_shared<RegexAutomaton>(pattern, work)).first;
    bytes_ += pattern.size() + found->second->bytes();
  }
  RegexAutomaton& automaton = *found->second;
  const size_t others_bytes = bytes_ - automaton.bytes();
  const bool matches = automaton.Matches(text, work);
  bytes_ = others_bytes + automaton.bytes();
  return matches;
}

}  // namespace kindred
