// The programs of MySQL NDB Cluster whose names this product answers to, and what becomes of each of their options
// (options.def).
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace ndb::compat {

// The release whose programs and management protocol this product imitates.
inline constexpr std::string_view kImitatedRelease = "mysql-8.4.8 ndb-8.4.8";

// One bit each, so that an option can belong to several.
enum Program : std::uint16_t {
  kOtherTool = 1 << 0,  // a tool without a counterpart, such as ndb-sql
  kNdbd = 1 << 1,
  kMgmd = 1 << 2,
  kMgm = 1 << 3,
  kConfig = 1 << 4,
  kRestore = 1 << 5,
  kImport = 1 << 6,
  kWaiter = 1 << 7,
  kDesc = 1 << 8,
  kShowTables = 1 << 9,
  kSelectAll = 1 << 10,
  kSelectCount = 1 << 11,
};

struct ProgramName {
  std::string_view name;  // "ndb_mgm"
  Program program;
  std::string_view tool;       // its hyphenated counterpart; may be empty
  std::string_view group;      // of option files, besides [mysql_cluster]; may be empty
  std::string_view operands;   // for --help
  int usage_status;            // after a wrong command line
  int failure_status;          // after any other failure
  std::string_view example{};  // arguments, for --help
};
std::span<const ProgramName> program_names();
const ProgramName* find_program(std::string_view path);    // by its last component; null: that is none of NDB's names
const ProgramName& counterpart_of(std::string_view tool);  // of a hyphenated tool; kOtherTool if it has none

enum class Takes : std::uint8_t {
  nothing,   // a flag; it may still have =0 or =1
  text,      // the last one counts
  number,    // likewise
  texts,     // each one counts
  optional,  // a text, but only after an equals sign
};

enum class Effect : std::uint8_t {
  passed,   // to the hyphenated tool, as its option `target`; "!name": when the flag is switched off
  read,     // by the program, under the key `target`
  none,     // it changes nothing here; `note` says why
  refused,  // unless it is off or has the value `target`; `note` says what to use instead
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the members are in the order of the table's columns
struct Option {
  unsigned programs;
  std::string_view name;  // with hyphens
  char letter;            // 0: none
  Takes takes;
  Effect effect;
  std::string_view target;  // empty: the option's own name
  std::string_view note;

  std::string_view key() const;  // equal for all options that set the same thing
};
std::span<const Option> options();
const Option* find_option(Program program, std::string_view name);
const Option* find_option(Program program, char letter);

std::string help_text(const ProgramName& program);
// A line for each option of each program: program, option, letter, value, effect and note, separated by tabs.
std::string options_as_tsv();

}  // namespace ndb::compat
