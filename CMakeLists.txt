# Kindred's build. The folders of src/ are one target each (src/CMakeLists.txt holds the include
# rule); tests are one binary per folder (tests/CMakeLists.txt). Presets are in CMakePresets.json.
cmake_minimum_required(VERSION 3.25)
# After a change of the version, run `make version`.
project(kindred VERSION 0.5.0 LANGUAGES C CXX)

set(KINDRED_SANITIZER "" CACHE STRING "Build with a sanitizer: address, thread, or nothing")
set_property(CACHE KINDRED_SANITIZER PROPERTY STRINGS "" address thread)

option(KINDRED_TESTS "Build the tests, which need more packages" OFF)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
# NDEBUG drops only the libraries' assertions; CHECK is on in every build. Symbols and frame pointers
# stay, so backtraces and profiles name their functions.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Build type" FORCE)
endif()

if(NOT DEFINED CACHE{CCACHE})
  # Once: if it were found later, when the tests are installed, all would be compiled again.
  find_program(CCACHE ccache)
endif()
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Precompiled headers: https://ccache.dev/manual/4.7.5.html#_precompiled_headers
  # In depend mode a miss does not run the preprocessor a second time.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()

# The sources of a target are compiled as one translation unit, so that headers are parsed and
# templates instantiated once for a folder. File-local names must therefore differ within it.
set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile the sources of a target in batches")
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0 CACHE STRING "Sources in a batch; 0: all of a target")

find_program(LLD ld.lld)
if(LLD)
  add_link_options(-fuse-ld=lld)
endif()

# hiredis wants it, and precompiled headers want it to be the same everywhere.
add_compile_definitions(_FILE_OFFSET_BITS=64)

# Warnings are errors with the compiler of CI. Another compiler's must not stop a user's build.
set(is_ci_compiler OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.2\\.")
  set(is_ci_compiler ON)
endif()
option(KINDRED_WERROR "Treat warnings as errors" ${is_ci_compiler})
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow $<$<BOOL:${KINDRED_WERROR}>:-Werror>
  -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ 12 reports overlaps in std::string's own operator+ that cannot happen (GCC bug 105651), and
  # takes a std::variant for one of its other alternatives (GCC bug 80635).
  add_compile_options(-Wno-restrict -Wno-maybe-uninitialized)
  # The compiler collects its garbage from 1 GiB on, not from 256 MiB, which saves time.
  add_compile_options(--param=ggc-min-heapsize=524288)
endif()

if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # Bytes compare, and floating-point numbers round, as they do on x86-64.
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()

if(KINDRED_SANITIZER STREQUAL "address")
  add_compile_options(-O1 -fsanitize=address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
elseif(KINDRED_SANITIZER STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
elseif(KINDRED_SANITIZER)
  message(FATAL_ERROR "KINDRED_SANITIZER is address or thread, not ${KINDRED_SANITIZER}")
endif()
if(KINDRED_SANITIZER STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With it, g++ 12 also reports the unused room that an empty absl::InlinedVector copies in a move.
  add_compile_options(-Wno-tsan -Wno-uninitialized)
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/third_party/cmake)
include(Libraries)
include(PrecompiledHeaders)
add_subdirectory(src)
add_subdirectory(packaging)

if(KINDRED_TESTS)
  enable_testing()
  set(CTEST_RESOURCE_SPEC_FILE ${CMAKE_BINARY_DIR}/test_resources.json)
  find_package(GTest REQUIRED)
  find_package(rapidcheck REQUIRED)
  add_subdirectory(tests)
endif()
