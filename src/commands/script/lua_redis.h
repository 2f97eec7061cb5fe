// The table `redis` of scripts: redis.call and its like.
#ifndef KINDRED_SCRIPT_LUA_REDIS_H_
#define KINDRED_SCRIPT_LUA_REDIS_H_

struct lua_State;

namespace kindred {

// To be called from within a protected call.
void PushRedisLibrary(lua_State* lua);
// Sets in the table on the top what there is of it also while a library is loaded: redis.log, and
// the version.
void SetRedisLog(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_LUA_REDIS_H_
