#include "sql/comparisons.h"

#include <algorithm>
#include <set>
#include <vector>

#include "sql/program.h"

namespace ndb::sql {

namespace {

// Of a field in the keys of an index or of a transient table.
struct KeyField {
  std::string collation;
  bool numeric = true;  // unless the program shows otherwise
};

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
    } else if (i.compares()) {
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
    } else if (const auto collations = i.key_collations(); !collations.empty() && i.name != "SorterOpen") {
      keys_[i.p1].clear();
      for (const std::string& collation : collations) keys_[i.p1].push_back({collation});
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
    const std::string collation = i.collation();
    Compared* c = collation.empty() ? nullptr : note(operand, collation);  // a column always has one
    if (i.name == "Eq" || i.name == "Ne") columns_.erase(operand);         // BETWEEN compares its register twice
    if (c == nullptr) return;
    c->numeric = c->numeric || i.affinity() >= kNumericAffinity;
    if (!arguments_.contains(other) || i.affinity() != kTextAffinity) return;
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

}  // namespace

Compared& Compared::operator|=(const Compared& other) {
  collations.insert(other.collations.begin(), other.collations.end());
  for (bool Compared::*flag :
       {&Compared::numeric, &Compared::in_row_value, &Compared::row_value_collated, &Compared::row_value_numeric})
    this->*flag = this->*flag || other.*flag;
  return *this;
}

Comparisons::Comparisons(sqlite3* db, const std::string& statement) {
  ProgramReader reader(&columns_);
  const auto take = [&](const Instruction& i) {
    if (i.address == 0) reader = ProgramReader(&columns_);
    reader.take(i);
  };
  if (!list_program(db, statement, take)) columns_.clear();
}

Compared Comparisons::of(const sqlite3_vtab* table, int column) const {
  const auto found = columns_.find({name_in_program(table), column});
  return found == columns_.end() ? Compared{} : found->second;
}

bool Comparisons::loses_rows() const {
  return std::ranges::any_of(columns_,
                             [](const auto& c) { return c.second.row_value_collated || c.second.row_value_numeric; });
}

}  // namespace ndb::sql
