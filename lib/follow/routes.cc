#include "follow/routes.h"

#include <algorithm>

#include "meta/apply_rules.h"

namespace ndb::follow {

namespace {

meta::Table columns_of(const meta::Table& t) {
  meta::Table bare;
  bare.name = t.name;
  bare.columns = t.columns;
  bare.added = t.added;
  bare.primary_key = t.primary_key;
  return bare;
}

// A row may lack the columns that were added last.
meta::Table with_names_of(const meta::Table& source, const meta::Table& version) {
  meta::Table t = columns_of(version);
  for (; t.added > 0 && t.columns.size() > source.columns.size(); t.added--) t.columns.pop_back();
  for (std::size_t i = 0; i < t.columns.size(); i++)
    t.columns[i].name = i < source.columns.size() ? source.columns[i].name : fmt::format("$own {}", i);
  return t;
}

std::string image_of_key(const store::RowShape& keys, Bytes key) {
  std::vector<store::Value> values;
  for (std::uint16_t i = 0; !key.empty(); i++) values.push_back(keys.next_of_key(key, i));
  Writer image;
  NDB_CHECK(keys.encode(values, image) == Error::ok);
  return std::string(image.view());
}

// From the beginning of one step to the end of another.
Failure take_steps(Route& route, std::size_t first, std::size_t last, Row* row) {
  const TableState &from = route.steps[first].first, &to = route.steps[last].second;
  if (!route.converters.contains({first, last})) {
    meta::Table named = columns_of(*from.table);
    for (std::size_t i = 0; i < named.columns.size(); i++) {
      const std::uint64_t id = from.identity.columns[i];
      const bool stays = std::ranges::all_of(std::span(route.steps).subspan(first, last - first + 1),
                                             [&](const auto& step) { return step.second.column(id) >= 0; });
      named.columns[i].name = stays ? to->columns[std::size_t(to.column(id))].name : fmt::format("$gone {}", i);
    }
    if (named.names(named.primary_key) != to->names(to->primary_key))
      return {Error::bad_row_image, "it has another primary key"};
    route.converters.try_emplace({first, last}, store::RowConverter(named, *to.table),
                                 store::RowConverter(key_table(named), key_table(*to.table)));
  }
  const bool removes = row->image.empty();
  const auto& [rows, keys] = route.converters.at({first, last});
  const store::RowConverter& converter = removes ? keys : rows;
  Writer image;
  if (Failure f = converter.convert(removes ? image_of_key(keys.from(), row->key) : row->image, image)) return f;
  store::KeyBuffer buffer;
  row->key = converter.to().key_of(image.view(), buffer);
  if (!removes) row->image = image.view();
  row->steps = last + 1;
  return {};
}

}  // namespace

meta::Table key_table(const meta::Table& t) {
  meta::Table keys;
  keys.name = t.name;
  for (const std::uint16_t column : t.primary_key) {
    keys.primary_key.push_back(static_cast<std::uint16_t>(keys.columns.size()));
    keys.columns.push_back(t.columns[column]);
  }
  return keys;
}

Result<std::shared_ptr<Route>> Routes::find(std::string_view table) {
  if (const auto known = routes_.find(table); known != routes_.end()) return known->second;
  const bool side = definitions_.source_table(table) == nullptr && table.ends_with(meta::kSideSuffix);
  const TableState* source =
      definitions_.source_table(table.substr(0, table.size() - (side ? meta::kSideSuffix.size() : 0)));
  if (source == nullptr) return {Error::bad_message, fmt::format("no line has defined table '{}'", table)};
  auto route = make(*source, side);
  if (route) routes_.emplace(table, *route);
  return route;
}

Result<std::shared_ptr<Route>> Routes::make(const TableState& source, bool side) {
  const Pair* pair = definitions_.pairs().find(source->id);
  const History h = pair == nullptr ? History{} : definitions_.pairs().history(*pair);
  if (pair == nullptr || (h.table == nullptr && target_.journal != nullptr && definitions_.exact()))
    return std::shared_ptr<Route>();
  if (h.table == nullptr) {
    const char* advice = target_.options.two_way
                             ? "; drop it in the source, too, and start both directions again"
                             : ", so its earlier rows are missing; begin again with a backup, or name the other "
                               "tables with ndb-changes --table";
    return {Error::feed_gap, fmt::format("table '{}' was dropped here{}", source->name, advice)};
  }
  const auto steps = h.steps(static_cast<TableId>(pair->local));
  const TableState version = steps.empty() ? h.present() : steps.front().first;
  Route route{.layout = {}, .source = source->id, .version = version->id, .side = side};
  if (pair->settled != 0 && !side) {  // on its way to the definition that the table has here
    route.foreign = {meta::Definition(columns_of(meta::rules::as_defined(*source.table))), source.identity};
    const TableState& newest = definitions_.newest(source->id);
    for (std::uint64_t& id : route.foreign.identity.columns) {
      const int kept = version.column(id) < 0 ? newest.column(id) : -1;
      const int own = kept < 0 ? -1 : version->column(newest->columns[std::size_t(kept)].name);
      if (own >= 0) id = version.identity.columns[std::size_t(own)];
    }
    route.steps = {{route.foreign, version}};
  }
  route.layout = route.foreign.table;
  if (!route.layout)
    route.layout = meta::Definition(side ? side_table(*h.table) : with_names_of(*source.table, *version.table));
  return std::make_shared<Route>(std::move(route));
}

Failure Routes::aim(Route* route) {
  const Pair* pair = definitions_.pairs().find(route->source);
  const History h = definitions_.pairs().history(route->version);
  const bool journal = target_.journal != nullptr && definitions_.exact();
  route->table = nullptr;
  if (pair != nullptr && h.table == nullptr && !journal)
    return {Error::no_such_table, fmt::format("table '{}' was replaced; run the command again", route->layout->name)};
  route->aimed = target_.catalog->version;
  // The source will repeat a truncation of this cluster, and lose these rows.
  if (pair == nullptr || h.table == nullptr || (journal && h.own_truncation(pair->emptied) != nullptr)) return {};
  const auto* table = target_.catalog->tables.pointer(route->side ? h.table->side : h.table->id);
  if (table == nullptr) return {};  // the counter of a column that is no longer AUTO_INCREMENT
  route->table = *table;
  route->shape = *store::RowShape::make(**table);
  route->converters.clear();
  route->steps.resize(route->foreign ? 1 : 0);
  if (!route->side) std::ranges::copy(h.steps(route->version), std::back_inserter(route->steps));
  return {};
}

// A row skips the versions that it does not fit, except for the last one.
Failure Routes::aim(Row* row) {
  Route& route = *row->route;
  if (Failure f = route.aimed == target_.catalog->version ? Failure{} : aim(&route)) return f;
  Failure failure;
  for (std::size_t last = row->steps; route.table && last < route.steps.size(); last++)
    failure = take_steps(route, row->steps, last, row);
  if (!failure) return {};
  return {Error::bad_row_image,
          fmt::format("table '{}' was altered here while the source wrote to it: {}; undo that here with ALTER TABLE",
                      route.table->name, failure.sentence())};
}

}  // namespace ndb::follow
