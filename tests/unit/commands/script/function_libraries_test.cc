#include "script/function_libraries.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

std::string CodeOf(const std::string& library, const std::string& function) {
  return "#!lua name=" + library + "\nredis.register_function('" + function +
         "', function(keys, args) return 1 end)";
}

std::string ErrorOf(FunctionLibraries& libraries, const std::string& code, bool replaces = false) {
  const auto added = libraries.Add(code, replaces);
  return added.ok() ? *added : std::string(added.status().message());
}

TEST(FunctionLibraries, ALibraryIsFoundByItsFunctions) {
  FunctionLibraries libraries;
  EXPECT_EQ(ErrorOf(libraries, CodeOf("one", "First")), "one");
  ASSERT_NE(libraries.Find("fIRST"), nullptr);
  EXPECT_EQ(libraries.Find("first")->name, "First");
  EXPECT_EQ(libraries.Find("second"), nullptr);
  EXPECT_TRUE(libraries.Delete("one"));
  EXPECT_EQ(libraries.Find("first"), nullptr);
}

TEST(FunctionLibraries, NamesAreTakenOnce) {
  FunctionLibraries libraries;
  ErrorOf(libraries, CodeOf("one", "f"));
  EXPECT_EQ(ErrorOf(libraries, CodeOf("one", "g")), "ERR Library 'one' already exists");
  EXPECT_EQ(ErrorOf(libraries, CodeOf("two", "F")), "ERR Function F already exists");
  EXPECT_EQ(ErrorOf(libraries, CodeOf("one", "g"), true), "one");
  EXPECT_EQ(libraries.Find("f"), nullptr);
  EXPECT_EQ(libraries.functions(), 1u);
}

TEST(FunctionLibraries, WhatIsWrongIsSaidAndChangesNothing) {
  FunctionLibraries libraries;
  ErrorOf(libraries, CodeOf("one", "f"));
  for (const auto& [code, error] : std::vector<std::pair<std::string, std::string>>{
           {"return 1", "Missing library metadata"},
           {"#!python name=x\n", "Engine 'python' not found"},
           {"#!lua\n", "Library name was not given"},
           {"#!lua name=a-b\n", "can only contain letters"},
           {"#!lua name=x\n(", "Error compiling function"},
           {"#!lua name=x\nreturn 1", "No functions registered"},
           {"#!lua name=x\nwhile true do end", "FUNCTION LOAD timeout"},
           {"#!lua name=x\nreturn redis.call('ping')", "nonexistent global variable 'call'"},
           {"#!lua name=x\nreturn math.random()", "nonexistent global variable 'math'"},
           {"#!lua name=x\nredis.register_function('f')", "only applicable to Lua table"}}) {
    const std::string said = ErrorOf(libraries, code, true);
    EXPECT_NE(said.find(error), std::string::npos) << code << ": " << said;
  }
  EXPECT_NE(libraries.Find("f"), nullptr);
}

TEST(FunctionLibraries, TheyOutliveTheirText) {
  FunctionLibraries libraries;
  ErrorOf(libraries,
          "#!lua name=one\nredis.register_function{function_name = 'f', callback = function() end, "
          "description = 'does nothing', flags = {'no-writes'}}");
  ErrorOf(libraries, CodeOf("two", "g"));
  const FunctionLibraries again = FunctionLibraries::Decode(libraries.Encode());
  EXPECT_EQ(again.Encode(), libraries.Encode());
  ASSERT_NE(again.Find("f"), nullptr);
  EXPECT_TRUE(again.Find("f")->no_writes);
  EXPECT_EQ(again.all().at("one")->functions.at(0).description, "does nothing");
}

}  // namespace
}  // namespace kindred
