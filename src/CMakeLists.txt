# The include rule: a folder, then those that it may include (and, through them, what they may).
include(layers.cmake)

kindred_precompiled_headers(kindred_headers
  LIBRARIES ${KINDRED_OUTSIDE_LIBRARIES} HEADERS ${KINDRED_OUTSIDE_HEADERS})

kindred_layer(common/base)
set_source_files_properties(common/base/test_program.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
kindred_layer(common/resp base)
kindred_layer(common/system base)
kindred_layer(common/url base)

kindred_layer(model/causal base)
kindred_layer(model/topology base)
kindred_layer(model/merkle base)
kindred_layer(model/value causal)

kindred_layer(storage/store base)
kindred_layer(storage/wal store system)
kindred_layer(storage/rocks wal)
kindred_layer(storage/vlog store)
kindred_layer(storage/directory rocks vlog)
kindred_layer(storage/disk directory)

kindred_layer(commands/command resp value topology)
kindred_layer(commands/types/strings command)
kindred_layer(commands/types/bitmaps strings)
kindred_layer(commands/tree resp value)
kindred_layer(commands/collection command tree)
kindred_layer(commands/types/hashes collection)
kindred_layer(commands/types/sets collection)
kindred_layer(commands/types/lists collection)
kindred_layer(commands/types/sorted_sets sets)
kindred_layer(commands/types/geo sorted_sets)
kindred_layer(commands/types/streams collection)
kindred_layer(commands/types/hyperloglog collection strings)
kindred_layer(commands/types/json collection)
kindred_layer(commands/types/bloom collection)
kindred_layer(commands/sort hashes lists sorted_sets)
kindred_layer(commands/merging hashes sets)
kindred_layer(commands/rdb bloom hashes json lists sorted_sets streams)
kindred_layer(commands/keys lists merging sorted_sets)
# The core above keys/ does not see Redis's format.
target_link_libraries(kindred_keys PRIVATE kindred_rdb)
kindred_layer(commands/families bitmaps bloom geo hyperloglog json keys sort streams)
kindred_layer(commands/lua base)
kindred_layer(commands/script command lua collection)

kindred_layer(search/text base)
kindred_layer(search/schema geo json text)
kindred_layer(search/query schema)
kindred_layer(search/vectors schema)
kindred_layer(search/index query vectors)
kindred_layer(search/aggregate schema)
kindred_layer(search/results aggregate index)

kindred_layer(replication/message causal topology merkle value)
kindred_layer(replication/quorum topology message)
kindred_layer(replication/cache causal topology value store)
kindred_layer(replication/replica store quorum cache)
kindred_layer(replication/history message)
kindred_layer(replication/timelines store message)
kindred_layer(replication/membership topology message)
kindred_layer(replication/repair merkle topology message)
kindred_layer(replication/channels message)

kindred_layer(engine/request families script quorum membership replica history)
kindred_layer(engine/state request repair channels timelines)
kindred_layer(engine/roster state)
kindred_layer(engine/rollback state)
kindred_layer(engine/loop state)
kindred_layer(engine/proposer state)
kindred_layer(engine/primary loop proposer)
kindred_layer(engine/routing loop primary)
kindred_layer(engine/hold routing)
kindred_layer(engine/coordinator hold)
kindred_layer(engine/maintenance routing rollback)
kindred_layer(engine/cluster hold rollback roster)
kindred_layer(engine/snapshot loop primary)
kindred_layer(engine/indexing loop primary results roster)
kindred_layer(engine/scatter indexing cluster)
kindred_layer(engine/node coordinator maintenance cluster snapshot scatter)

kindred_layer(frontend/acl roster)
kindred_layer(frontend/config acl)
kindred_layer(frontend/stats command)
kindred_layer(frontend/clients state stats)
kindred_layer(frontend/pipeline node)
kindred_layer(frontend/session pipeline config clients)
kindred_layer(frontend/server session)
kindred_layer(frontend/network session system)
kindred_layer(frontend/http network)
kindred_layer(frontend/rest http)
kindred_layer(frontend/metrics http)
kindred_layer(frontend/console http)

kindred_layer(app/backup import replica)
kindred_layer(app/recover backup disk state)
kindred_layer(app/save backup session)
kindred_layer(app/migrate session tools)
kindred_layer(app/process console disk import metrics migrate rest save server)
kindred_layer(app/tools resp system)
kindred_layer(app/files base)
kindred_layer(app/s3 files tools)
kindred_layer(app/import families rdb s3)
kindred_layer(app/follow import)
kindred_layer(app/mirror follow)

# What comes from outside, and the lowest folder that may know it.
kindred_libraries(base fmt::fmt PkgConfig::xxhash absl::flat_hash_map absl::flat_hash_set
  absl::node_hash_map absl::btree absl::inlined_vector absl::span absl::status absl::statusor
  absl::strings ${isal_LINK_LIBRARIES} ${utf8proc_LINK_LIBRARIES})
target_include_directories(kindred_base SYSTEM PUBLIC ${isal_INCLUDE_DIRS} ${utf8proc_INCLUDE_DIRS})
target_link_libraries(kindred_url PRIVATE Boost::url PkgConfig::libcurl)
# A program that parses no URL does not load libcurl.
set_target_properties(kindred_url PROPERTIES UNITY_BUILD OFF)
foreach(folder request http rest s3 follow)
  target_link_libraries(kindred_${folder} PRIVATE kindred_url)
endforeach()
# RE2's own compiler flags would not fit the precompiled headers.
target_link_libraries(kindred_json PRIVATE nlohmann_json::nlohmann_json ${re2_LINK_LIBRARIES})
target_include_directories(kindred_json SYSTEM PRIVATE ${re2_INCLUDE_DIRS})
target_link_libraries(kindred_text PRIVATE ${STEMMER})
target_include_directories(kindred_vectors SYSTEM PRIVATE ${HNSWLIB})
set_source_files_properties(search/vectors/avx_kernels.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set_source_files_properties(search/vectors/avx_kernels.cc PROPERTIES COMPILE_OPTIONS -mavx)
endif()
if(KINDRED_SANITIZER STREQUAL "address")
  # hnswlib copies an empty list of links to a null pointer.
  target_compile_options(kindred_vectors PRIVATE -fno-sanitize=nonnull-attribute)
endif()
kindred_libraries(lua PkgConfig::lua ${LUA_BITOP})
kindred_libraries(script OpenSSL::Crypto)
target_link_libraries(kindred_config PRIVATE PkgConfig::tomlplusplus ${re2_LINK_LIBRARIES})
target_include_directories(kindred_config SYSTEM PRIVATE ${re2_INCLUDE_DIRS})
set_source_files_properties(frontend/config/toml_file.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
kindred_libraries(system spdlog::spdlog Threads::Threads)
target_link_libraries(kindred_system PRIVATE nlohmann_json::nlohmann_json)
target_link_libraries(kindred_vlog PRIVATE PkgConfig::lz4)
target_link_libraries(kindred_disk PRIVATE ${LIBAIO})
kindred_libraries(wal RocksDB::rocksdb)
if(RocksDB_IS_STATIC)
  set(crc _ZN7rocksdb6crc32c6ExtendEjPKcm)  # see storage/wal/crc32c.h
  target_link_options(kindred_wal INTERFACE LINKER:--wrap=${crc},--undefined=__wrap_${crc})
endif()
target_link_libraries(kindred_backup PRIVATE RocksDB::rocksdb)
target_link_libraries(kindred_s3 PRIVATE PkgConfig::libcurl PkgConfig::pugixml
  nlohmann_json::nlohmann_json)
target_link_libraries(kindred_import PRIVATE ZLIB::ZLIB)
kindred_libraries(network PkgConfig::libuv OpenSSL::SSL)
kindred_libraries(http nlohmann_json::nlohmann_json)
# Beast is slow to compile, so one source has it, and is compiled by itself.
target_link_libraries(kindred_http PRIVATE Boost::headers)
set_source_files_properties(frontend/http/http_codec.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(kindred_metrics PRIVATE PkgConfig::prometheus)
kindred_libraries(tools CLI11::CLI11 PkgConfig::hiredis OpenSSL::SSL Threads::Threads)
target_link_libraries(kindred_tools PRIVATE nlohmann_json::nlohmann_json)

# Each of these would parse the whole engine's headers. For lower layers, precompiling costs as much
# as it saves.
kindred_precompiled_headers(kindred_node_headers
  LIBRARIES kindred_node HEADERS ${KINDRED_OUTSIDE_HEADERS} [["node/node.h"]])
kindred_use_precompiled_headers(kindred_node_headers kindred_pipeline kindred_session kindred_server
  kindred_network kindred_http kindred_rest kindred_metrics kindred_console kindred_process)

# No client's command and no bulk data spends its time in these.
kindred_optimize_less(kindred_cluster kindred_rollback kindred_config kindred_console
  kindred_metrics kindred_recover kindred_process kindred_tools kindred_files kindred_s3)

# The console's page is compiled into the program.
file(GLOB page_files CONFIGURE_DEPENDS frontend/console/*.html frontend/console/*.css
  frontend/console/*.js frontend/console/*.svg)
add_custom_command(OUTPUT page_files.cc
  COMMAND ${CMAKE_COMMAND} "-DFILES=${page_files};${CHART_JS}" -DOUTPUT=page_files.cc
    -P ${CMAKE_CURRENT_SOURCE_DIR}/frontend/console/embed.cmake
  DEPENDS ${page_files} ${CHART_JS} frontend/console/embed.cmake VERBATIM)
target_sources(kindred_console PRIVATE page_files.cc)
set_source_files_properties(page_files.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)
  set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/build_commit.cc)
  add_custom_target(build_commit
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
      -P ${CMAKE_CURRENT_SOURCE_DIR}/build_commit.cmake
    BYPRODUCTS ${commit_source} COMMENT "Reading the commit" VERBATIM)
  set_source_files_properties(${commit_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_executable(kindred main.cc ${commit_source})
  add_dependencies(kindred build_commit)
  kindred_use_precompiled_headers(kindred_headers kindred)
  kindred_optimize_less(kindred)
  target_link_libraries(kindred PRIVATE kindred_mirror kindred_process kindred_recover kindred_tools)
  target_compile_definitions(kindred PRIVATE KINDRED_VERSION="${PROJECT_VERSION}")
  set_target_properties(kindred PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  if(NOT KINDRED_SANITIZER)
    # Nothing names the library, it only replaces malloc: the linker must not drop it.
    target_link_options(kindred PRIVATE LINKER:--no-as-needed)
    target_link_libraries(kindred PRIVATE PkgConfig::jemalloc)
  endif()
endif()
