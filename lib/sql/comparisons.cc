#include "sql/comparisons.h"

#include <algorithm>
#include <set>
#include <vector>

#include "sql/scratch.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

// SQLite's codes of affinities. All from kNumericAffinity on are numeric.
constexpr int kAffinityMask = 0x47, kTextAffinity = 'B', kNumericAffinity = 'C';

struct Instruction {
  std::string name, p4;
  int p1 = 0, p2 = 0, p3 = 0, p5 = 0;
};

// Of a field in the keys of an index or of a transient table.
struct KeyField {
  std::string collation;
  bool numeric = true;  // unless the program shows otherwise
};

// "k(2,B,NOCASE)"
std::vector<KeyField> key_fields(const std::string& text) {
  std::vector<KeyField> fields;
  for (std::size_t at = text.find(','); at != std::string::npos; at = text.find(',', at + 1)) {
    std::string name = text.substr(at + 1, text.find_first_of(",)", at + 1) - at - 1);
    if (name.starts_with('-')) name.erase(0, 1);  // descending
    fields.push_back({name.empty() || name == "B" ? "BINARY" : name});
  }
  return fields;
}

// Follows values from cursors through registers to comparisons, in the order of one program's addresses. SQLite loads a
// column anew for each expression, so jumps do not matter. A register that gets another value unnoticed only adds a
// comparison too many.
class ProgramReader {
 public:
  explicit ProgramReader(std::map<Comparisons::Column, Compared>* found) : found_(found) {}

  void take(const Instruction& i) {
    if (i.name == "VOpen") {
      tables_[i.p1] = i.p4;
    } else if (i.name == "VColumn") {
      columns_[i.p3] = {tables_[i.p1], i.p2};
    } else if (i.name == "Function") {
      columns_.erase(i.p3);
    } else if (i.name == "VFilter") {  // the instruction before it stores the number of arguments
      for (int n = 0; n < previous_p1_; n++) arguments_.insert(i.p3 + 2 + n);
    } else if (i.name == "Found" || i.name == "NotFound") {
      probe(i);
    } else if (i.name == "Eq" || i.name == "Ne" || i.name == "Lt" || i.name == "Le" || i.name == "Gt" ||
               i.name == "Ge") {
      compare(i, i.p1, i.p3);
      compare(i, i.p3, i.p1);
    } else {
      follow_keys(i);
    }
    previous_p1_ = i.p1;
  }

 private:
  void follow_keys(const Instruction& i) {
    if (i.name == "OpenDup") {
      keys_[i.p1] = keys_[i.p2];
    } else if (i.p4.starts_with("k(") && (i.name.starts_with("Open") || i.name == "ReopenIdx")) {
      keys_[i.p1] = key_fields(i.p4);
    } else if (i.name == "MakeRecord") {
      affinities_ = i.p4;
    } else if (i.name == "IdxInsert") {
      std::vector<KeyField>& fields = keys_[i.p1];
      for (std::size_t n = 0; n < std::min(fields.size(), affinities_.size()); n++)
        fields[n].numeric = affinities_[n] >= kNumericAffinity;
    } else if (i.name == "Column") {
      const std::vector<KeyField>& fields = keys_[i.p1];
      const auto n = static_cast<std::size_t>(i.p2);
      columns_.erase(i.p3);
      fields_[i.p3] = n < fields.size() ? fields[n] : KeyField{};
    }
  }

  // Null: the register holds no column of a virtual table.
  Compared* note(int operand, const std::string& collation) {
    const auto column = columns_.find(operand);
    if (column == columns_.end()) return nullptr;
    Compared& c = (*found_)[column->second];
    c.collations.insert(collation);
    return &c;
  }

  void probe(const Instruction& i) {
    const std::vector<KeyField>& fields = keys_[i.p1];
    if (i.p4 == "1") note(i.p3, fields.empty() ? "" : fields[0].collation);
    columns_.erase(i.p3);
  }

  void compare(const Instruction& i, int operand, int other) {
    const std::string collation = i.p4.substr(0, i.p4.rfind('-'));         // "BINARY-8"
    Compared* c = collation.empty() ? nullptr : note(operand, collation);  // a column always has one
    if (i.name == "Eq" || i.name == "Ne") columns_.erase(operand);         // BETWEEN compares its register twice
    if (c == nullptr) return;
    c->numeric = c->numeric || (i.p5 & kAffinityMask) >= kNumericAffinity;
    if (!arguments_.contains(other) || (i.p5 & kAffinityMask) != kTextAffinity) return;
    const KeyField& field = fields_[other];
    c->in_row_value = true;
    c->row_value_collated = c->row_value_collated || (!field.collation.empty() && field.collation != collation);
    c->row_value_numeric = c->row_value_numeric || field.numeric;
  }

  std::map<Comparisons::Column, Compared>* found_;
  std::map<int, std::string> tables_;           // by cursor
  std::map<int, std::vector<KeyField>> keys_;   // the same
  std::map<int, Comparisons::Column> columns_;  // by the register that holds one
  std::map<int, KeyField> fields_;              // the same
  std::set<int> arguments_;                     // the registers that xFilter gets
  std::string affinities_;                      // of the last record
  int previous_p1_ = 0;
};

// EXPLAIN does not take the empty statements that SQLite keeps in front of a statement's text.
std::string explanation_of(std::string_view statement) {
  for (statement.remove_prefix(statement_begin(statement)); statement.starts_with(';');)
    statement.remove_prefix(1 + statement_begin(statement.substr(1)));
  return "EXPLAIN " + std::string(statement);
}

}  // namespace

Compared& Compared::operator|=(const Compared& other) {
  collations.insert(other.collations.begin(), other.collations.end());
  for (bool Compared::*flag :
       {&Compared::numeric, &Compared::in_row_value, &Compared::row_value_collated, &Compared::row_value_numeric})
    this->*flag = this->*flag || other.*flag;
  return *this;
}

Comparisons::Comparisons(sqlite3* db, const std::string& statement) {
  sqlite3_stmt* s = nullptr;
  if (sqlite3_prepare_v2(db, explanation_of(statement).c_str(), -1, &s, nullptr) != SQLITE_OK) return;
  ProgramReader reader(&columns_);
  while (sqlite3_step(s) == SQLITE_ROW) {
    const auto number = [&](int column) { return sqlite3_column_int(s, column); };
    if (number(0) == 0) reader = ProgramReader(&columns_);  // each trigger has a program of its own
    reader.take({text(s, 1), text(s, 5), number(2), number(3), number(4), number(6)});
  }
  if (sqlite3_finalize(s) != SQLITE_OK) columns_.clear();
}

Compared Comparisons::of(const sqlite3_vtab* table, int column) const {
  char name[32];
  sqlite3_snprintf(sizeof name, name, "vtab:%p", table);
  const auto found = columns_.find({name, column});
  return found == columns_.end() ? Compared{} : found->second;
}

bool Comparisons::loses_rows() const {
  return std::ranges::any_of(columns_,
                             [](const auto& c) { return c.second.row_value_collated || c.second.row_value_numeric; });
}

}  // namespace ndb::sql
