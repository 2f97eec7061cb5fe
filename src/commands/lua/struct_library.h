// The library `struct` of scripts: numbers and strings as bytes that a format describes, and back
// (inf.puc-rio.br/~roberto/struct).
//
//   format := (">" | "<" | "=" | "!"[n] | " " | item)*
//   item   := "b" | "B" | "h" | "H" | "l" | "L" | "T" | "i"[n] | "I"[n]     integers
//           | "f" | "d" | "x" | "s" | "c"[n]
//
// "c0" takes a whole string; unpacked, it has the length that the value before it says.
#ifndef KINDRED_LUA_STRUCT_LIBRARY_H_
#define KINDRED_LUA_STRUCT_LIBRARY_H_

struct lua_State;

namespace kindred {

void PushStructLibrary(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_LUA_STRUCT_LIBRARY_H_
