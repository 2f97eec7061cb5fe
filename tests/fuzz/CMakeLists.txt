# Fuzzers of what reads bytes from outside: libFuzzer, which is part of clang, so that they and what
# they are made of are compiled by clang whatever the rest is compiled by. Each runs for 15 seconds,
# and for a minute in `make soak`, beginning with the inputs that are kept in corpus/.
find_program(CLANGXX NAMES clang++ clang++-14)
if(KINDRED_SANITIZER)
  return()
elseif(NOT CLANGXX)
  kindred_test(fuzz fuzz 60 ${CMAKE_COMMAND} -E echo "skip all fuzzers: clang++ is missing")
  return()
endif()

# They find the folders of src/ through the links of src/layers.cmake.
set(links ${CMAKE_BINARY_DIR}/include)
file(GLOB fuzz_includes ${links}/*)
list(TRANSFORM fuzz_includes PREPEND -I)
set(fuzz_flags -std=c++20 -O1 -gline-tables-only -Wall -Wextra -fno-omit-frame-pointer
  -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all ${fuzz_includes}
  -I${CMAKE_SOURCE_DIR})
set(fuzz_libraries -lfmt -lxxhash -labsl_hash -labsl_city -labsl_low_level_hash -labsl_raw_hash_set
  -labsl_status -labsl_statusor -labsl_strings -labsl_throw_delegate -labsl_base -labsl_cord
  -llua5.1-c++ -lre2 -lstemmer -lutf8proc -lisal)

# kindred_fuzzer(<name> <folders or single sources of src/ that it is made of>...)
function(kindred_fuzzer name)
  set(sources ${CMAKE_CURRENT_SOURCE_DIR}/${name}_fuzzer.cc)
  foreach(part IN LISTS ARGN)
    if(NOT part MATCHES "\\.cc$")
      string(APPEND part "/*.cc")
    endif()
    get_filename_component(folder ${part} DIRECTORY)
    file(GLOB more CONFIGURE_DEPENDS ${links}/${folder}/${part})
    list(APPEND sources ${more})
  endforeach()
  set(binary ${CMAKE_CURRENT_BINARY_DIR}/${name}_fuzzer)
  # As one translation unit, like a folder of src/.
  list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"\n")
  string(JOIN "" unit ${sources})
  file(CONFIGURE OUTPUT ${binary}_unit.cc CONTENT "${unit}" @ONLY)
  add_custom_command(OUTPUT ${binary}
    COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CLANGXX} ${fuzz_flags} -MD -MT ${binary} -MF ${binary}.d
      -c ${binary}_unit.cc -o ${binary}.o
    COMMAND ${CLANGXX} ${fuzz_flags} ${binary}.o -o ${binary} ${fuzz_libraries}
    DEPENDS ${binary}_unit.cc DEPFILE ${binary}.d
    COMMENT "Compiling ${name}_fuzzer with clang" VERBATIM)
  add_custom_target(fuzzer_${name} ALL DEPENDS ${binary})
  # New inputs go to the build directory; those worth keeping are copied to corpus/ by hand.
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/${name}_found)
  set(arguments -max_len=4096 -print_final_stats=1
    -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/${name}_
    ${CMAKE_CURRENT_BINARY_DIR}/${name}_found ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  kindred_test(fuzz_${name} fuzz 120 ${binary} -max_total_time=15 ${arguments})
  kindred_test(soak_${name}_fuzzer soak 300 ${binary} -max_total_time=60 ${arguments})
endfunction()

kindred_fuzzer(resp base resp)
kindred_fuzzer(record base causal)
kindred_fuzzer(rdb base/bytes.cc base/lzf.cc base/number.cc base/quoted.cc rdb/encoding.cc
  rdb/packed.cc rdb/object.cc rdb/object_parser.cc rdb/stream_parser.cc rdb/file_parser.cc
  rdb/module_values.cc rdb/cbor_text.cc bloom/bloom_layout.cc json/json_value.cc json/json_text.cc
  json/json_numbers.cc tree/node.cc rdb/index_definitions.cc)
kindred_fuzzer(json_path base/bytes.cc base/splices.cc json/json_value.cc json/json_numbers.cc
  json/json_text.cc json/json_path.cc json/path_search.cc json/json_edits.cc json/edit_list.cc
  json/json_lookup.cc json/json_matches.cc json/regex_*.cc)
kindred_fuzzer(search_query base/bytes.cc base/glob.cc base/hash.cc base/number.cc resp/double_text.cc
  resp/reply_writer.cc geo/geo_point.cc text schema/argument_reader.cc schema/index_*.cc
  schema/terms.cc query schema/cell.cc schema/expression*.cc)
kindred_fuzzer(lua_formats base/bytes.cc lua/api.cc lua/meter.cc lua/msgpack_library.cc
  lua/struct_library.cc lua/json_library.cc lua/json_encoder.cc lua/json_decoder.cc)

# Never built: it gives clang-tidy the compile commands of the fuzzers' sources.
file(GLOB fuzzer_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzzer.cc)
add_library(fuzzer_sources OBJECT EXCLUDE_FROM_ALL ${fuzzer_sources})
target_link_libraries(fuzzer_sources PRIVATE kindred_rdb kindred_results kindred_script)
target_include_directories(fuzzer_sources PRIVATE ${CMAKE_SOURCE_DIR})
set_target_properties(fuzzer_sources PROPERTIES UNITY_BUILD OFF)
