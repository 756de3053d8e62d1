#include "schema/instant.h"

#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "meta/features.h"
#include "meta/widening.h"
#include "store/filter.h"
#include "store/long_value.h"
#include "store/text.h"
#include "wire/messages.h"

namespace ndb::schema {
namespace {

// It keeps only what decides its stored form. Programs that take it for an ordinary column may leave it out of a row.
meta::Column as_dropped(const meta::Table& t, std::size_t number) {
  meta::Column c = t.columns[number];
  c.old_rows.reset();
  if (is_dropped(c)) return c;
  for (; t.column(c.name) >= 0; number += limits::kColumnsMax)
    c.name = fmt::format("{}{}", meta::kDroppedColumn, number);
  c.domain = meta::Domain::plain;
  c.members.clear();
  c.comment.clear();
  c.default_value.reset();
  c.now_by_default = c.now_on_update = c.auto_increment = false;
  if (!c.nullable) store::value_to_text(c, store::from_stored(c, store::stored_blank(c)), &c.default_value.emplace());
  return c;
}

Result<bool> has_parts(client::Cluster& cluster, const client::Table& table) {
  constexpr std::uint16_t kPartColumn = 1;
  store::FilterWriter first_parts;
  first_parts.compare(kPartColumn, store::Compare::eq, store::Value::of_int(1));
  const Result<std::uint64_t> values = cluster.count_fragments(table.side(), {std::string(first_parts.view())});
  if (!values) return values.failure();
  return *values != 0;
}

Failure blank_references(client::Cluster& cluster, const client::Table& table, std::uint16_t column) {
  store::FilterWriter references;
  references.like_prefix(column, store::kReferenceMark);
  auto scan = cluster.scan(table, {.filter = std::string(references.view()), .stable = false});
  if (!scan) return scan.failure();
  Writer patch;
  table.shape().encode_patch(column, store::blank_value(table.definition().columns[column]), patch);
  client::Batch batch = cluster.batch();
  for (Bytes image;;) {
    const Result<bool> more = scan->next(&image);
    if (!more) return more.failure();
    if (!*more) break;
    store::KeyBuffer buffer;
    batch.add(wire::Op::update, table, table.shape().key_of(image, buffer), patch.view());
  }
  for (const client::Batch::Failed& failed : batch.finish()) {
    if (failed.error != Error::no_such_row) return {failed.error, {}};
  }
  return {};
}

}  // namespace

Cost cost_after_widening(const meta::Table& old, const meta::TableChange& change) {
  return cost_of(widened(old, change.table, meta::kNewestLevel), change);
}

std::optional<meta::TableChange> keeping_places(const meta::Table& old, const meta::TableChange& change) {
  meta::TableChange kept{change.table};
  std::vector<meta::Column>& columns = kept.table.columns;
  columns.clear();
  for (std::size_t c = 0; c < old.columns.size(); c++) {
    const auto stays = static_cast<std::size_t>(std::ranges::find(change.origins, c) - change.origins.begin());
    columns.push_back(stays < change.origins.size() ? change.table.columns[stays] : as_dropped(old, c));
    kept.origins.push_back(static_cast<std::uint16_t>(c));
  }
  kept.old_rows_texts.resize(columns.size());
  std::vector<std::uint16_t> places = change.origins;
  for (std::size_t i = 0; i < places.size(); i++) {
    if (places[i] != meta::kNewColumn) continue;
    places[i] = static_cast<std::uint16_t>(columns.size());
    columns.push_back(change.table.columns[i]);
    kept.origins.push_back(meta::kNewColumn);
    kept.old_rows_texts.push_back(change.old_rows_texts[i]);
  }
  renumber_columns(std::vector<int>(places.begin(), places.end()), &kept.table);
  declare_order(places, &kept.table);
  if (check_change(old, kept) || cost_after_widening(old, kept) == Cost::rebuilds) return std::nullopt;
  return kept;
}

Result<meta::TableChange> change_to_declared(const meta::Table& old) {
  return change_by_origins(old, meta::rules::as_defined(as_declared(old)), declared_columns(old));
}

bool drops_long_column(const meta::Table& old, const meta::TableChange& kept) {
  return std::ranges::any_of(kept.table.columns, [&](const meta::Column& c) {
    return is_dropped(c) && is_long(c.type) && old.column(c.name) < 0;
  });
}

Failure remove_dropped_parts(client::Cluster& cluster, const std::string& table) {
  const Result<client::Table> t = cluster.table(table);
  if (!t || !t->definition().has_long_values()) return t.failure();
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(t->shape().columns()); c++) {
    const store::ColumnShape& s = t->shape().column(c);
    if (!s.dropped || !is_long(s.column.type)) continue;
    if (const Result<bool> any = has_parts(cluster, *t); !any || !*any) return any.failure();
    if (const Failure failure = blank_references(cluster, *t, c))
      return {failure.error, "long values of the dropped column remain until OPTIMIZE TABLE: " + failure.sentence()};
  }
  return {};
}

}  // namespace ndb::schema
