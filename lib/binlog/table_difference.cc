#include "binlog/table_difference.h"

#include <algorithm>
#include <utility>

namespace ndb::binlog {
namespace {

std::string toggled(const std::string& index) {
  return index.ends_with(kIgnored) ? index.substr(0, index.size() - kIgnored.size()) : index + std::string(kIgnored);
}

// A virtual column has no values to keep, so its name is enough.
std::optional<std::size_t> counterpart(const TableClauses::Column& column, const TableClauses& other) {
  const auto found = std::ranges::find_if(other.columns, [&](const TableClauses::Column& c) {
    return c.identity == column.identity && (c.identity != 0 || c.name == column.name);
  });
  if (found == other.columns.end()) return std::nullopt;
  return static_cast<std::size_t>(found - other.columns.begin());
}

class Comparison {
 public:
  Comparison(const TableClauses& from, const TableClauses& to) : from_(from), to_(to) {}

  TableDifference result() && {
    drop_columns();
    change_columns();
    change_constraints();
    found_.has_new_options = from_.options != to_.options;
    found_.has_new_partitioning = !is_same(from_.partitioning, to_.partitioning);
    return std::move(found_);
  }

 private:
  // An equal text means something else if one of its names has passed to another column.
  bool is_same(const std::string& old_text, const std::string& new_text) const {
    const auto is_named = [&](const std::string& name) { return old_text.find(name) != std::string::npos; };
    return old_text == new_text && std::ranges::none_of(freed_names_, is_named);
  }

  void drop_columns() {
    for (std::size_t n = 0; n < from_.columns.size(); n++) {
      const TableClauses::Column& old = from_.columns[n];
      const std::optional<std::size_t> now = counterpart(old, to_);
      if (!now) found_.dropped_columns.push_back(n);
      if (old.name == "``") continue;  // ndb-changes has taken its name, and this would match any doubled quote
      if (!now || to_.columns[*now].name != old.name) freed_names_.push_back(old.name);
    }
  }

  void change_columns() {
    std::string place = " FIRST";
    std::size_t last = 0;
    bool moves = false;
    for (std::size_t n = 0; n < to_.columns.size(); n++) {
      const TableClauses::Column& column = to_.columns[n];
      const std::optional<std::size_t> old = counterpart(column, from_);
      if (old && *old < std::exchange(last, *old)) moves = true;
      if (!old || moves || !is_same(from_.columns[*old].text, column.text))
        found_.columns.push_back({old, n, place, moves});
      place = " AFTER " + column.name;
    }
  }

  void change_constraints() {
    const auto has = [this](const TableClauses& table, const std::string& text) {
      return std::ranges::any_of(table.constraints, [&](const auto& c) { return is_same(c.text, text); });
    };
    for (std::size_t n = 0; n < from_.constraints.size(); n++) {
      const std::string& old = from_.constraints[n].text;
      if (!has(to_, old) && !has(to_, toggled(old))) found_.dropped_constraints.push_back(n);
    }
    for (std::size_t n = 0; n < to_.constraints.size(); n++) {
      if (has(from_, toggled(to_.constraints[n].text))) {
        found_.toggled_indexes.push_back(n);
      } else if (!has(from_, to_.constraints[n].text)) {
        found_.new_constraints.push_back(n);
      }
    }
  }

  const TableClauses &from_, &to_;
  std::vector<std::string> freed_names_;
  TableDifference found_;
};

}  // namespace

TableDifference TableDifference::between(const TableClauses& from, const TableClauses& to) {
  return Comparison(from, to).result();
}

}  // namespace ndb::binlog
