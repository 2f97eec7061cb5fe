#include "json/regex_program.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"

namespace kindred {
namespace {

constexpr uint64_t kVisitsPerPatternByte = 16;

// Jumps are relative, so the code of a part can be moved and repeated as it is.
class RegexCompiler {
 public:
  RegexCompiler(std::string_view pattern, RegexProgram& program, JsonWork& work)
      : program_(program), code_(program.code), work_(work), in_(pattern, program.tables, work) {}

  // False: it is malformed.
  bool Pattern() {
    Choice(0);
    return in_.rest().empty() && !in_.is_malformed();
  }

 private:
  using What = RegexInstruction::What;
  static constexpr int64_t kUnbounded = INT64_MAX;

  int64_t size() const { return std::ssize(code_); }

  void Emit(RegexInstruction instruction) {
    work_.Visit();
    if (code_.size() >= RegexProgram::kSizeMax) Fail(kRegexTooLarge);
    code_.push_back(instruction);
  }

  void Choice(size_t depth) {
    if (depth > RegexScanner::kDepthMax) Fail(kRegexTooLarge);
    std::vector<int64_t> exits;
    int64_t begin = size();
    for (Sequence(depth); in_.Skip("|"); Sequence(depth)) {
      work_.Visit(size() - begin);
      code_.insert(code_.begin() + begin, {What::kFork, size() - begin + 2});
      exits.push_back(size());
      Emit({What::kJump});
      begin = size();
    }
    for (const int64_t exit : exits) code_[exit].operand = size() - exit;
  }

  void Sequence(size_t depth) {
    int64_t begin = 0;  // of the last atom
    bool has_atom = false;
    for (in_.SkipIgnored(); !in_.rest().empty(); in_.SkipIgnored()) {
      const char next = in_.rest().front();
      if (next == '|' || next == ')') return;
      if (next == '?' || next == '*' || next == '+' || next == '{') {
        if (in_.Expect(has_atom)) Repetition(begin);
      } else {
        begin = size();
        has_atom = in_.Skip("(") ? Group(depth + 1) : (Atom(), true);
      }
    }
  }

  void Atom() {
    const char* const begin = in_.rest().data();
    RegexAtom atom = in_.Atom();
    program_.has_word_boundary |= atom.is_word_boundary;
    if (atom.positions != 0) return Emit({What::kAssert, atom.positions});
    const std::string_view text(begin, in_.rest().data());
    const auto [known, is_new] = sets_.try_emplace({in_.flags(), text}, std::ssize(program_.sets));
    Emit({What::kTake, known->second});
    if (!is_new) return;
    program_.terms += atom.set.terms();
    if (program_.terms > RegexScanner::kTermsMax) Fail(kRegexTooLarge);
    program_.sets.push_back(std::move(atom.set));
  }

  void Repetition(int64_t begin) {
    const char32_t sign = in_.Take().code;
    int64_t least = sign == '+' ? 1 : 0, most = sign == '?' ? 1 : kUnbounded;
    if (sign == '{') {
      least = most = in_.Count();
      if (in_.Skip(",")) {
        in_.SkipIgnored();
        most = in_.rest().starts_with('}') ? kUnbounded : in_.Count();
      }
      if (!in_.Expect(in_.Skip("}") && least <= most)) return;
      in_.SkipIgnored();
    }
    in_.Skip("?");
    if (begin < size()) Repeat(begin, least, most);
  }

  void Repeat(int64_t begin, int64_t least, int64_t most) {
    const std::vector<RegexInstruction> part(code_.begin() + begin, code_.end());
    code_.resize(begin);
    const int64_t copies = most == kUnbounded ? std::max<int64_t>(least, 1) : most;
    for (int64_t i = 0; i < copies; ++i) {
      if (i >= least) Emit({What::kFork, (copies - i) * (std::ssize(part) + 1)});
      for (const RegexInstruction& instruction : part) Emit(instruction);
    }
    if (most == kUnbounded) Emit({What::kFork, -std::ssize(part)});
  }

  // False: it only sets flags, for the rest of the group around it.
  bool Group(size_t depth) {
    const unsigned outer_flags = in_.flags();
    in_.SkipIgnored();
    if (in_.Skip("?P<") || in_.Skip("?<")) {
      GroupName();
    } else if (!in_.Skip("?:") && in_.Skip("?")) {
      Flags();
      if (in_.Take().code == ')') return false;
    }
    Choice(depth);
    in_.Expect(in_.Skip(")"));
    in_.set_flags(outer_flags);
    return true;
  }

  void Flags() {
    unsigned named = 0;
    bool clears = false;
    do {
      clears = clears || in_.Skip("-");
      const size_t index = RegexScanner::kFlags.find(in_.Take().bytes);
      const unsigned flag = index == std::string_view::npos ? 0 : 1u << index;
      if (!in_.Expect(flag != 0 && (named & flag) == 0)) return;
      named |= flag;
      in_.set_flags(clears ? in_.flags() & ~flag : in_.flags() | flag);
    } while (!in_.rest().starts_with(':') && !in_.rest().starts_with(')'));
  }

  void GroupName() {
    const std::string_view name = in_.rest().substr(0, in_.rest().find('>'));
    in_.Expect(!name.empty() && names_.insert(name).second);
    for (bool is_first = true; !in_.is_malformed() && !in_.Skip(">"); is_first = false) {
      const Utf8Character character = in_.Take();
      const char c = character.bytes.front();
      if (character.code < 0x80) {
        const bool may_follow = absl::ascii_isdigit(c) || c == '.' || c == '[' || c == ']';
        in_.Expect(absl::ascii_isalpha(c) || c == '_' || (may_follow && !is_first));
      } else if (!program_.tables.Property("L", CaseFolding::kNone, work_).Contains(character)) {
        // Whether it is allowed depends on the property Alphabetic, for which there is no table.
        Fail("ERR a regular expression in the path has an unsupported group name");
      }
    }
  }

  RegexProgram& program_;
  std::vector<RegexInstruction>& code_;
  JsonWork& work_;
  RegexScanner in_;
  std::map<std::pair<unsigned, std::string_view>, int64_t> sets_;  // by their flags and text
  std::set<std::string_view> names_;
};

}  // namespace

RegexProgram RegexProgram::Compile(std::string_view pattern, JsonWork& work) {
  if (pattern.size() > kSizeMax) Fail(kRegexTooLarge);
  work.Visit(kVisitsPerPatternByte * (1 + pattern.size()));
  RegexProgram program;
  if (!RegexCompiler(pattern, program, work).Pattern())
    program.code = {{RegexInstruction::What::kAssert, 0}};
  program.code.shrink_to_fit();
  return program;
}

}  // namespace kindred
