#include "sql/program.h"

#include <array>

#include "sql/scratch.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

// EXPLAIN does not take the empty statements that SQLite keeps in front of a statement's text.
std::string explanation_of(std::string_view statement) {
  statement.remove_prefix(statement_begin(statement));
  while (statement.starts_with(';')) statement.remove_prefix(1 + statement_begin(statement.substr(1)));
  return "EXPLAIN " + std::string(statement);
}

}  // namespace

bool Instruction::compares() const {
  return name == "Eq" || name == "Ne" || name == "Lt" || name == "Le" || name == "Gt" || name == "Ge";
}

int Instruction::affinity() const {
  constexpr unsigned kAffinityMask = 0x47;
  return static_cast<int>(static_cast<unsigned>(p5) & kAffinityMask);
}

std::string Instruction::collation() const { return p4.substr(0, p4.rfind('-')); }  // "BINARY-8"

// "k(2,B,-NOCASE)"
std::vector<std::string> Instruction::key_collations() const {
  std::vector<std::string> collations;
  const bool opens = name.starts_with("Open") || name == "ReopenIdx" || name == "SorterOpen";
  if (!opens || !p4.starts_with("k(")) return collations;
  for (std::size_t at = p4.find(','); at != std::string::npos; at = p4.find(',', at + 1)) {
    std::string field = p4.substr(at + 1, p4.find_first_of(",)", at + 1) - at - 1);
    if (field.starts_with('-')) field.erase(0, 1);   // descending
    if (field.starts_with("N.")) field.erase(0, 2);  // NULLS LAST
    collations.push_back(field.empty() || field == "B" ? "BINARY" : field);
  }
  return collations;
}

bool list_program(sqlite3* db, const std::string& statement, const std::function<void(const Instruction&)>& each) {
  sqlite3_stmt* s = nullptr;
  if (sqlite3_prepare_v2(db, explanation_of(statement).c_str(), -1, &s, nullptr) != SQLITE_OK) return false;
  while (sqlite3_step(s) == SQLITE_ROW) {
    const auto number = [&](int column) { return sqlite3_column_int(s, column); };
    each({text(s, 1), text(s, 5), number(0), number(2), number(3), number(4), number(6)});
  }
  return sqlite3_finalize(s) == SQLITE_OK;
}

std::string name_in_program(const sqlite3_vtab* table) {
  std::array<char, 32> name{};
  sqlite3_snprintf(name.size(), name.data(), "vtab:%p", table);
  return name.data();
}

}  // namespace ndb::sql
