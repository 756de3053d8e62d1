#include "changes.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "column_types.h"
#include "connector/inspection.h"
#include "store/charset.h"

namespace ndb::sizing {
namespace {

using Changes = std::vector<std::string>;

bool takes_four_bytes(const SourceColumn& column) {
  constexpr std::string_view kCharsets[] = {"utf8mb4", "utf16", "utf32"};
  return std::ranges::any_of(kCharsets,
                             [&](std::string_view charset) { return column.collation.starts_with(charset); });
}

bool lacks_transactions(const SourceTable& table) { return table.engine == "MyISAM" || table.engine == "Aria"; }

void add_changes_of_definition(connector::Session& session, const SourceTable& table, Changes* changes) {
  constexpr std::string_view kLoss = "a dump puts '?' for each character of four bytes";
  for (const connector::UnclearDefault& unclear : connector::unclear_defaults(table.statement)) {
    const SourceColumn* column = table.find(unclear.column);
    if (column == nullptr || !(unclear.is_float || takes_four_bytes(*column))) continue;
    const auto exact = connector::exact_default(session, table.quoted_name(), unclear);
    if (unclear.is_float) {
      if (exact && std::strtof(exact->c_str(), nullptr) != std::strtof(unclear.shown.c_str(), nullptr))
        changes->push_back(
            fmt::format("a dump rounds the default of {} to six digits; make it a DOUBLE first", column->name));
      continue;
    }
    if (exact && store::valid_text(meta::Charset::utf8mb3, *exact)) continue;
    changes->push_back(fmt::format("{} in the default of {}; set it again afterwards", kLoss, column->name));
  }
  for (const SourceColumn& column : table.columns) {
    if (column.has_members() && takes_four_bytes(column) && column.full_type.contains('?'))
      changes->push_back(fmt::format("{} in the members of {}", kLoss, column.name));
  }
}

void add_changes_of_columns(const ClusterTable& table, const Contents& contents, Changes* changes) {
  for (std::size_t i = 0; i < table.stored_columns(); i++) {
    const SourceColumn& column = table.origin(i);
    if (const std::int64_t rounded = contents.columns[i].rounded) {
      changes->push_back(
          fmt::format("a dump rounds {} values of {} to six digits; make it a DOUBLE first", rounded, column.name));
    }
    if (const std::int64_t recoded = contents.columns[i].recoded) {
      changes->push_back(
          fmt::format("a dump alters {} values of {}, which do not return from Unicode; make it binary first", recoded,
                      column.name));
    }
    if (const std::int64_t recomputed = contents.columns[i].recomputed) {
      changes->push_back(
          fmt::format("a dump alters {} values of {}, which depend on the time zone; make it an ordinary column first",
                      recomputed, column.name));
    }
    const auto begins_with_it = [&](const SourceIndex& index) { return index.parts.front().column == column.name; };
    if (column.auto_increment && std::ranges::none_of(table.source().indexes, begins_with_it))
      changes->push_back(column.name + " gets one AUTO_INCREMENT counter for the table, not one for each group");
  }
}

void add_changes_of_index(const SourceTable& table, const SourceIndex& index, Changes* changes) {
  if (index.is_fulltext()) {
    if (!lacks_transactions(table)) return;
    changes->push_back(
        fmt::format("the full-text index {} gets InnoDB's stop words, word lengths and ranks", index.name));
    return;
  }
  const auto column_of = [&](const SourceIndex::Part& part) -> const SourceColumn& {
    return table.column(part.column);
  };
  if (std::ranges::any_of(index.parts, &SourceColumn::has_members, column_of)) {
    changes->push_back(
        fmt::format("the index {} orders ENUM and SET by their texts, which shows only without ORDER BY", index.name));
  }
  if (std::ranges::any_of(index.parts, lacks_collation, column_of)) {
    changes->push_back(
        fmt::format("the index {} finds only equal values, because the cluster lacks its collation", index.name));
  }
}

bool passes_updates_to_itself(const ClusterTable& table) {
  return std::ranges::any_of(table.definition().foreign, [&](const meta::ForeignKey& key) {
    return key.on_update > meta::Action::restrict && table.parent_of(key) == table.source().quoted_name();
  });
}

}  // namespace

std::vector<std::string> changes_of(connector::Session& session, const ClusterTable& table, const Contents& contents) {
  const SourceTable& source = table.source();
  Changes changes;
  add_changes_of_definition(session, source, &changes);
  if (lacks_transactions(source)) {
    changes.push_back(fmt::format("unlike in {}, a rollback or a failed statement undoes its writes", source.engine));
    changes.emplace_back("a dump has no snapshot of it; change it to InnoDB first if it is written meanwhile");
  }
  add_changes_of_columns(table, contents, &changes);
  for (const SourceIndex& index : source.indexes) add_changes_of_index(source, index, &changes);
  if (passes_updates_to_itself(table))
    changes.emplace_back("a foreign key passes updates on to its own table, which InnoDB refuses");
  return changes;
}

}  // namespace ndb::sizing
