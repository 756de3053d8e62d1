// NDB Cluster's names and options for a running tool. A link such as ndb_mgm leads to the hyphenated tool, which
// translates its arguments by the table of lib/compat before it parses them. ndb-compat(1) has the rules.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "compat/arguments.h"

namespace ndb::cli {

// The name under which this process runs; null for a hyphenated one.
const compat::ProgramName* ndb_name();
// What the command line and the option files say. It includes the options that the tool's own parser never sees.
const compat::Arguments& ndb_arguments();
// The exit status that NDB's program has for a tool's status.
int ndb_status(int status);
// "2026-11-20T19:49:37.123456Z"
std::string ndb_time();

struct ToolSyntax {
  std::string tool;  // "ndb-mgm"
  compat::NativeOptions native = compat::Dialect().native;
  std::string subcommand{};  // the first word that names one
};
// Replaces argc and argv by the translation. A client also waits here for a management server, as long as
// --connect-retries allows. A result is the exit status: the program has printed its help, or has refused a word.
std::optional<int> translate_arguments(const ToolSyntax& syntax, int* argc, char*** argv);

}  // namespace ndb::cli
