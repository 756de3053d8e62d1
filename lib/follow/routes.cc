#include "follow/routes.h"

#include "follow/definitions.h"

namespace ndb::follow {

namespace {

std::string image_of_key(const store::RowShape& keys, Bytes key) {
  std::vector<store::Value> values;
  for (std::uint16_t i = 0; !key.empty(); i++) values.push_back(keys.next_of_key(key, i));
  Writer image;
  NDB_CHECK(keys.encode(values, image) == Error::ok);
  return std::string(image.view());
}

// The first version of these steps, with the names that its columns have in the last one.
meta::Table named_as_in_last(std::span<const Step> steps) {
  meta::Table t = columns_of(*steps.front().first);
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    int place = static_cast<int>(i);
    for (const auto& [from, to] : steps) place = place < 0 ? -1 : to->column(from->columns[std::size_t(place)].name);
    t.columns[i].name = place < 0 ? fmt::format("$gone {}", i) : steps.back().second->columns[std::size_t(place)].name;
  }
  return t;
}

// Takes the row to the end of this step. illegal_change: the primary key has other columns there.
Failure take_steps(Route& route, std::size_t last, Row* row) {
  const std::pair range(row->steps, last);
  if (!route.converters.contains(range)) {
    const meta::Table from = named_as_in_last(std::span(route.steps).first(last + 1).subspan(row->steps));
    const meta::Table& to = *route.steps[last].second;
    if (from.names(from.primary_key) != to.names(to.primary_key))
      return {Error::illegal_change, "it has another primary key"};
    route.converters.try_emplace(range, store::RowConverter(from, to, store::Fractions::rounded),
                                 store::RowConverter(key_table(from), key_table(to), store::Fractions::rounded));
  }
  const bool removes = row->image.empty();
  const auto& [rows, keys] = route.converters.at(range);
  const store::RowConverter& converter = removes ? keys : rows;
  Writer image;
  if (Failure f = converter.convert(removes ? image_of_key(keys.from(), row->key) : row->image, image)) return f;
  store::KeyBuffer buffer;
  row->key = converter.to().key_of(image.view(), buffer);
  if (!removes) row->image = image.view();
  row->steps = last + 1;
  return {};
}

Failure aim_route(const Target& target, const Definitions& definitions, Route* route) {
  const Result<Way> way = definitions.way(route->source);
  if (!way) return way.failure();
  route->aimed = target.catalog->version;
  route->table = nullptr;
  route->misses_copy = way->misses_copy && !route->side;
  if (way->table == nullptr || (route->side && way->table->side == 0)) return {};  // it has lost its AUTO_INCREMENT
  const auto first = std::ranges::find(way->steps, route->version, [](const Step& s) { return s.first->id; });
  if (first == way->steps.end() && route->version != way->table->id)
    return {Error::no_such_table, fmt::format("table '{}' was replaced; run the command again", way->table->name)};
  route->table = *target.catalog->tables.pointer(route->side ? way->table->side : way->table->id);
  route->shape = *store::RowShape::make(*route->table);
  route->version = way->table->id;
  if (!route->side) route->steps.insert(route->steps.end(), first, way->steps.end());
  return {};
}

// The row fits no later version. If a column is too narrow, the row can lose: the source has to change it before it can
// follow. But the source can follow another primary key with that row, so this cluster has to take the row, too.
Failure refuse(Target& target, const Failure& why, Row* row) {
  const meta::Table& t = *row->route->table;
  if (why.error != Error::illegal_change && target.source.has_events && target.options.two_way) {
    target.counts.conflicts++;
    target.notes.push_back(
        fmt::format("conflict: table '{}', key {}: the source's write loses to a change here ({}); "
                    "UPDATE or DELETE that row in the source",
                    t.name, row->shown, why.sentence()));
    row->route = nullptr;
    return {};
  }
  const std::string text =
      fmt::format("table '{}' was altered here while the source wrote to it: {}", t.name, why.sentence());
  const meta::Table old = named_as_in_last(std::span(row->route->steps).subspan(row->steps));
  meta::Table undone = t;
  undone.primary_key = undone.distribution_key = {};
  for (const std::string& name : old.names(old.primary_key))
    undone.primary_key.push_back(static_cast<std::uint16_t>(row->route->steps.back().second->column(name)));
  if (why.error != Error::illegal_change || !target.options.two_way ||
      std::ranges::count(undone.primary_key, UINT16_MAX) != 0)
    return {Error::bad_row_image, text + "; undo that here with ALTER TABLE"};
  return target.stop_at({by_names(t), {}, by_names(undone)}, text);
}

}  // namespace

meta::Table columns_of(const meta::Table& t) {
  meta::Table bare;
  bare.name = t.name;
  bare.columns = t.columns;
  bare.added = t.added;
  bare.primary_key = t.primary_key;
  return bare;
}

meta::Table key_table(const meta::Table& t) {
  meta::Table keys;
  keys.name = t.name;
  for (const std::uint16_t column : t.primary_key) {
    keys.primary_key.push_back(static_cast<std::uint16_t>(keys.columns.size()));
    keys.columns.push_back(t.columns[column]);
  }
  return keys;
}

Failure dropped_here(const Target& target, const std::string& table) {
  const char* advice = target.options.two_way ? "; drop it in the source, too, and start both directions again"
                                              : ", so its earlier rows are missing; begin again with a backup, or name "
                                                "the other tables with ndb-changes --table";
  return {Error::feed_gap, fmt::format("table '{}' was dropped here{}", table, advice)};
}

Result<std::shared_ptr<Route>> find_route(const Target& target, const Definitions& definitions,
                                          std::string_view table) {
  const bool side = !target.source_tables.contains(table) && table.ends_with(meta::kSideSuffix);
  const auto last = target.source_tables.find(table.substr(0, table.size() - (side ? meta::kSideSuffix.size() : 0)));
  if (last == target.source_tables.end())
    return {Error::bad_message, fmt::format("no line has defined table '{}'", table)};
  const Result<Way> way = definitions.way(last->second);
  if (!way) return way.failure();
  if (way->table == nullptr && (side || !way->misses_copy)) return std::shared_ptr<Route>();
  if (side)
    return std::make_shared<Route>(
        Route{meta::Definition(side_table(*way->table)), last->second, true, {}, way->version});
  return std::make_shared<Route>(Route{way->layout, last->second, false, way->entry, way->version});
}

// A row skips the versions that it does not fit, except for the last one.
Failure aim(Target& target, const Definitions& definitions, Row* row) {
  if (!row->route) return {};
  Route& route = *row->route;
  if (Failure f = route.aimed == target.catalog->version ? Failure{} : aim_route(target, definitions, &route)) return f;
  if (route.misses_copy) {
    target.counts.conflicts++;
    target.notes.push_back(
        fmt::format("conflict: table '{}', key {}: the source's write loses to an ALTER TABLE that has copied the "
                    "table here, in both clusters; write that row again",
                    route.source.after->name, row->shown));
    row->route = nullptr;
    return {};
  }
  Failure failure;
  for (std::size_t last = row->steps; route.table && last < route.steps.size(); last++)
    failure = take_steps(route, last, row);
  return failure ? refuse(target, failure, row) : failure;
}

}  // namespace ndb::follow
