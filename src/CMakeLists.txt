# The include rule: a folder, then those that it may include (and, through them, what they may).
include(layers.cmake)

kindred_precompiled_headers(kindred_headers
  LIBRARIES ${KINDRED_OUTSIDE_LIBRARIES} HEADERS ${KINDRED_OUTSIDE_HEADERS})

kindred_layer(base)
kindred_layer(resp base)
kindred_layer(causal base)
kindred_layer(topology base)
kindred_layer(merkle base)
kindred_layer(store base)
kindred_layer(value causal)
kindred_layer(message causal topology merkle value)
kindred_layer(command resp value topology)
kindred_layer(replica store message)
kindred_layer(quorum topology message)
kindred_layer(membership topology message)
kindred_layer(repair merkle topology message)
kindred_layer(channels message)
kindred_layer(lua base)
kindred_layer(script command lua)
kindred_layer(node quorum membership repair replica channels script)
kindred_layer(acl node)
kindred_layer(server acl)
kindred_layer(system base)
kindred_layer(disk store system)
kindred_layer(network server system)
kindred_layer(process disk network)
kindred_layer(tools base resp)

# What comes from outside, and the lowest folder that may know it.
kindred_libraries(base fmt::fmt PkgConfig::xxhash absl::flat_hash_map absl::flat_hash_set
  absl::node_hash_map absl::btree absl::inlined_vector absl::span absl::status absl::statusor
  absl::strings)
kindred_libraries(lua PkgConfig::lua ${LUA_BITOP})
kindred_libraries(script OpenSSL::Crypto)
kindred_libraries(system spdlog::spdlog Threads::Threads)
kindred_libraries(disk RocksDB::rocksdb)
kindred_libraries(network PkgConfig::libuv OpenSSL::SSL)
kindred_libraries(tools CLI11::CLI11 PkgConfig::hiredis OpenSSL::SSL Threads::Threads)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)
  add_executable(kindred main.cc)
  target_link_libraries(kindred PRIVATE kindred_process kindred_tools)
  target_compile_definitions(kindred PRIVATE KINDRED_VERSION="${PROJECT_VERSION}")
  set_target_properties(kindred PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  if(NOT KINDRED_SANITIZER)
    # Nothing names the library, it only replaces malloc: the linker must not drop it.
    target_link_options(kindred PRIVATE LINKER:--no-as-needed)
    target_link_libraries(kindred PRIVATE PkgConfig::jemalloc)
  endif()
endif()
