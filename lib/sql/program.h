// The program that SQLite compiles for a statement, as EXPLAIN lists it.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "sql/sqlite.h"

namespace ndb::sql {

struct Instruction {
  std::string name, p4;
  int address = 0;  // each trigger has a program of its own, which begins at 0 again
  int p1 = 0, p2 = 0, p3 = 0, p5 = 0;

  bool compares() const;
  int affinity() const;           // of a comparison
  std::string collation() const;  // the same; empty if it has none
  // Of the keys of an index or a transient table that it opens; none for other instructions.
  std::vector<std::string> key_collations() const;
};

// SQLite's codes of affinities. All from kNumericAffinity on are numeric.
inline constexpr int kBlobAffinity = 'A', kTextAffinity = 'B', kNumericAffinity = 'C';

// False: EXPLAIN has failed.
bool list_program(sqlite3* db, const std::string& statement, const std::function<void(const Instruction&)>& each);
std::string name_in_program(const sqlite3_vtab* table);

}  // namespace ndb::sql
