// A change of a large stored value that takes as much room as what it changes. It gives the value
// another head, and edits what lies behind that.
//
//   patch := 0xff old_head:bytes new_head:bytes edits          edits: base/edits.h
//          | 0xfe old_head:bytes new_head:bytes splices        base/splices.h; in format 5
//
// It does nothing to a value that begins otherwise than it expects. As heads name versions, a patch
// that is written twice counts once, and behind a gap in a damaged log the value stays the last
// version that is whole, which other replicas can mend.
//
// Pure functions, any thread.
#ifndef KINDRED_STORE_PATCH_H_
#define KINDRED_STORE_PATCH_H_

#include <string>
#include <string_view>

namespace kindred {

std::string MakePatch(std::string_view old_head, std::string_view new_head, std::string_view edits);
std::string MakeSplicingPatch(std::string_view old_head, std::string_view new_head,
                              std::string_view splices);
// No record begins like one.
bool MayBePatch(std::string_view bytes);
bool IsSplicingPatch(std::string_view patch);
// False: it was made for another value, which stays as it is.
bool ApplyPatch(std::string_view patch, std::string* value);

// A value to which many patches are applied. A head of another length, as when a key gets or loses
// its expiry, does not move the bytes behind it each time.
class PatchedValue {
 public:
  explicit PatchedValue(std::string value);

  bool Apply(std::string_view patch);  // as ApplyPatch
  std::string Finish() &&;

 private:
  std::string bytes_;
  size_t begin_ = 0;  // of the value in `bytes_`
};

}  // namespace kindred

#endif  // KINDRED_STORE_PATCH_H_
