// An entry of the metadata log as it is stored, and a digest of what it does.
//
// An entry keeps its meaning for good: a member rebuilds its catalog by applying old entries again. A changed rule is
// therefore a new command, or depends on the feature level at that entry (features.h). Two releases had rules that no
// level tells from their successors. An entry that depends on those carries a mark (log/earlier_entries.h):
//
//   unmarked   an encoded Command
//   marked     u8 255 · u8 Rules · an encoded Command
#pragma once
#include <cstdint>
#include <string>

#include "meta/command.h"

namespace ndb::meta {

enum class Rules : std::uint8_t {
  by_level = 0,
  of_0_1,  // a job moves one table without its unique indexes, and excludes other jobs, CREATE TABLE and DROP TABLE
  of_0_4,  // a hidden table whose name would be too long is refused, not given a shorter one
};

struct Entry {
  Command command;
  Rules rules = Rules::by_level;
};

bool decode_entry(Bytes bytes, Entry* entry);     // false: malformed
std::string marked(Bytes unmarked, Rules rules);  // REQUIRES: rules != Rules::by_level

bool has_level_of_0_1(const Catalog& c);  // only then can Rules::of_0_1 apply
CommandResult apply(Catalog* c, Version index, const Command& command, Rules which);

// What one entry did: whether it was accepted, what it created, and the state of all that decides where rows are.
// Sentences and statistics are left out. Members store it, so it is frozen: it may cover more only above a new level.
std::uint64_t digest_of(const Catalog& before, const Catalog& after, const CommandResult& result);

}  // namespace ndb::meta
