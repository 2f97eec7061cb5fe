# cmake -DSOURCE=<repository> -DOUTPUT=<file> -P build_commit.cmake
# Defines kBuildCommit. The file is touched only if the commit has changed.
cmake_minimum_required(VERSION 3.25)

# With --git-dir, sources unpacked inside another repository do not get that one's commit.
execute_process(COMMAND git --git-dir=${SOURCE}/.git rev-parse --short=8 HEAD
  RESULT_VARIABLE result OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT result EQUAL 0)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
#include "process/build_commit.h"

const char kindred::kBuildCommit[] = "@commit@";
]])
