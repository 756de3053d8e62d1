#include "schema/steps.h"

#include "base/text.h"
#include "meta/apply/apply_rules.h"

namespace ndb::schema {
namespace {

meta::AlterTable command_for(const meta::Table& t, meta::AlterTable::Change change) {
  meta::AlterTable command;
  command.change = change;
  command.table = t.name;
  return command;
}

std::vector<std::string> column_names(const meta::Table& t) {
  std::vector<std::string> names;
  for (const meta::Column& c : t.columns) names.push_back(c.name);
  return names;
}

meta::AlterTable command_for(const meta::Table& t, const Rename& rename) {
  meta::AlterTable command = command_for(t, meta::AlterTable::Change::rename_column);
  command.name = rename.from;
  command.new_name = rename.to;
  return command;
}

}  // namespace

std::vector<Rename> renames_towards(std::vector<std::string> names, const std::vector<std::string>& wanted) {
  std::vector<Rename> renames;
  const auto rename = [&](std::size_t column, const std::string& to) {
    renames.push_back({column, std::exchange(names[column], to), to});
  };
  const auto place_of = [](const std::vector<std::string>& list, const std::string& name) {
    return static_cast<std::size_t>(
        std::ranges::find_if(list, [&](const std::string& x) { return same_name(x, name); }) - list.begin());
  };
  const auto step_aside = [&](std::size_t column) {
    std::string aside;
    for (std::size_t n = column;
         aside.empty() || place_of(names, aside) < names.size() || place_of(wanted, aside) < wanted.size(); n++)
      aside = fmt::format("{:.40}~{}", names[column], n);
    rename(column, aside);
  };
  const auto is_due = [&](std::size_t i) { return i < names.size() && !wanted[i].empty() && names[i] != wanted[i]; };
  for (std::size_t i = 0; i < wanted.size(); i++) {
    if (wanted[i].empty() || (i < names.size() && !is_due(i))) continue;
    std::vector<std::size_t> chain{i};  // each waits for the next to give up its name
    for (std::size_t holder = place_of(names, wanted[i]); holder < names.size() && holder != chain.back();
         holder = place_of(names, wanted[holder])) {
      if (!is_due(holder) || std::ranges::count(chain, holder) != 0) {
        step_aside(holder);
        break;
      }
      chain.push_back(holder);
    }
    for (auto column = chain.rbegin(); column != chain.rend(); ++column) {
      if (is_due(*column)) rename(*column, wanted[*column]);
    }
  }
  return renames;
}

std::vector<Step> steps_of(const meta::Table& old, const meta::TableChange& change) {
  using enum meta::AlterTable::Change;
  using meta::rules::as_defined;
  std::vector<Step> steps;
  const meta::Table first = under_old_names(old, change);
  meta::Table now = old;
  for (std::size_t i = old.columns.size(); only_appends(old, first) && i < first.columns.size(); i++) {
    meta::AlterTable addition = command_for(old, add_column);
    addition.column = first.columns[i];
    addition.column.old_rows = change.table.columns[i].old_rows;
    now.columns.push_back(addition.column);
    steps.emplace_back(std::move(addition));
  }
  if (as_defined(first) != as_defined(now)) steps.emplace_back(first);
  now = first;
  for (const Rename& rename : renames_towards(column_names(first), column_names(change.table))) {
    now.columns[rename.column].name = rename.to;
    for (meta::ForeignKey& key : now.foreign) {
      if (same_name(key.parent, old.name)) std::ranges::replace(key.parent_columns, rename.from, rename.to);
    }
    steps.emplace_back(command_for(old, rename));
  }
  meta::Table last = change.table;
  take_name(&last, old);
  for (meta::Column& c : last.columns) c.old_rows.reset();
  if (as_defined(last) != as_defined(now)) steps.emplace_back(last);
  if (!same_place(change.table, old)) {
    meta::AlterTable command = command_for(old, rename_table);
    command.new_name = full_name(change.table);
    command.database = change.table.database;
    steps.emplace_back(std::move(command));
  }
  return steps;
}

std::vector<Rename> renames_of(const meta::Table& old, const meta::TableChange& change) {
  std::vector<std::string> wanted(old.columns.size());
  for (std::size_t i = 0; i < change.table.columns.size(); i++) {
    const std::uint16_t origin = change.origins[i];
    (origin != meta::kNewColumn ? wanted[origin] : wanted.emplace_back()) = change.table.columns[i].name;
  }
  return renames_towards(column_names(old), wanted);
}

std::optional<meta::AlterTable> next_column_step(const meta::Table& old, const meta::TableChange& change,
                                                 bool rebuilds) {
  if (const std::vector<Rename> renames = renames_of(old, change); !renames.empty())
    return command_for(old, renames.front());
  for (std::size_t i = 0; i < change.table.columns.size(); i++) {
    const meta::Column& c = change.table.columns[i];
    if (change.origins[i] != meta::kNewColumn || c.auto_increment) continue;
    if (!c.old_rows && (rebuilds || !c.nullable || c.default_value)) continue;
    meta::AlterTable addition = command_for(old, meta::AlterTable::Change::add_column);
    addition.column = c;
    return addition;
  }
  return std::nullopt;
}

}  // namespace ndb::schema
