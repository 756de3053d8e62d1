#include "table_difference.h"

namespace ndb::mariadb {
namespace {

using ClauseList = std::vector<std::string>;

constexpr std::string_view kIgnored = " IGNORED";

std::string toggled(const std::string& index) {
  return index.ends_with(kIgnored) ? index.substr(0, index.size() - kIgnored.size()) : index + std::string(kIgnored);
}

// A virtual column has no values to keep, so its name is enough.
const TableClauses::Column* counterpart(const TableClauses::Column& column, const TableClauses& other) {
  const auto found = std::ranges::find_if(other.columns, [&](const TableClauses::Column& c) {
    return c.identity == column.identity && (c.identity != 0 || c.name == column.name);
  });
  return found == other.columns.end() ? nullptr : &*found;
}

class TableDifference {
 public:
  TableDifference(const TableClauses& from, const TableClauses& to) : from_(from), to_(to) {}

  ClauseList alterations() && {
    drop_columns();
    change_columns();
    change_constraints();
    if (from_.options != to_.options) clauses_.push_back(to_.options);
    if (clauses_.empty() && change_some_partitions()) return std::move(clauses_);
    std::string first = fmt::format("{}", fmt::join(clauses_, ", "));
    if (!is_same(from_.partitioning, to_.partitioning))
      first += to_.partitioning.empty() ? " REMOVE PARTITIONING" : to_.partitioning;
    ClauseList all{first, fmt::format("{}", fmt::join(after_filling_, ", "))};
    std::erase(all, "");
    return all;
  }

 private:
  using Partition = TableClauses::Partition;

  static std::string listed(std::span<const Partition> partitions, std::string Partition::*part) {
    std::string list;
    for (const Partition& partition : partitions) list += (list.empty() ? "" : ", ") + partition.*part;
    return list;
  }

  // An equal text means something else if one of its names has passed to another column.
  bool is_same(const std::string& old_text, const std::string& new_text) const {
    const auto is_named = [&](const std::string& name) { return old_text.find(name) != std::string::npos; };
    return old_text == new_text && std::ranges::none_of(freed_names_, is_named);
  }

  void drop_columns() {
    for (const TableClauses::Column& old : from_.columns) {
      const TableClauses::Column* now = counterpart(old, to_);
      if (now == nullptr) clauses_.push_back("DROP COLUMN " + old.name);
      if (now == nullptr || now->name != old.name) freed_names_.push_back(old.name);
    }
  }

  void change_columns() {
    std::string place = " FIRST";
    const TableClauses::Column* last = from_.columns.data();
    bool moves = false;
    for (const TableClauses::Column& column : to_.columns) {
      if (const TableClauses::Column* old = counterpart(column, from_)) {
        if (old < std::exchange(last, old)) moves = true;
        if (moves || !is_same(old->text, column.text))
          clauses_.push_back(fmt::format("CHANGE COLUMN {} {}{}", old->name, column.text, moves ? place : ""));
      } else if (column.filler.empty()) {
        clauses_.push_back("ADD COLUMN " + column.text + place);
      } else {
        clauses_.push_back("ADD COLUMN " + column.filler + place);
        after_filling_.push_back("MODIFY COLUMN " + column.text);
      }
      place = " AFTER " + column.name;
    }
  }

  void change_constraints() {
    const auto has = [this](const TableClauses& table, const std::string& text) {
      return std::ranges::any_of(table.constraints, [&](const auto& c) { return is_same(c.text, text); });
    };
    for (const TableClauses::Constraint& old : from_.constraints) {
      if (!has(to_, old.text) && !has(to_, toggled(old.text))) clauses_.push_back(old.drop);
    }
    for (const TableClauses::Constraint& now : to_.constraints) {
      if (has(from_, toggled(now.text))) {  // MariaDB would take DROP and ADD for no change
        clauses_.push_back(
            fmt::format("ALTER INDEX {}{}{}", now.index, now.text.ends_with(kIgnored) ? "" : " NOT", kIgnored));
      } else if (!has(from_, now.text)) {
        clauses_.push_back("ADD " + now.text);
      }
    }
  }

  // This spares a replica the copy of its whole table. It cannot be told whether a range was dropped or merged into the
  // next one, but the rows of a dropped one are deleted by now, so a merge is right for both.
  bool change_some_partitions() {
    if (to_.partitions.empty() || from_.partition_function != to_.partition_function) return false;
    std::span gone(from_.partitions), fresh(to_.partitions);
    while (!gone.empty() && !fresh.empty() && gone.front() == fresh.front()) {
      gone = gone.subspan(1);
      fresh = fresh.subspan(1);
    }
    if (gone.empty()) {
      if (!fresh.empty()) clauses_.push_back(fmt::format("ADD PARTITION ({})", listed(fresh, &Partition::text)));
      return true;
    }
    if (fresh.empty() || gone.back() != fresh.back()) return false;
    while (std::min(gone.size(), fresh.size()) > 1 && gone[gone.size() - 2] == fresh[fresh.size() - 2]) {
      gone = gone.first(gone.size() - 1);
      fresh = fresh.first(fresh.size() - 1);
    }
    clauses_.push_back(fmt::format("REORGANIZE PARTITION {} INTO ({})", listed(gone, &Partition::name),
                                   listed(fresh, &Partition::text)));
    return true;
  }

  const TableClauses &from_, &to_;
  ClauseList clauses_, after_filling_, freed_names_;
};

}  // namespace

std::vector<std::string> alterations_between(const TableClauses& from, const TableClauses& to) {
  return TableDifference(from, to).alterations();
}

}  // namespace ndb::mariadb
