#include "random_changes.h"

#include <numeric>

#include "instant_changes.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "schema/instant.h"
#include "store/row_converter.h"
#include "store/text.h"
#include "text/table.h"

namespace ndb::simtest {

static const meta::Table* any_table(const meta::Catalog& c, Prng& prng) {
  std::vector<const meta::Table*> all;
  for (const auto& [id, t] : c.tables) {
    if (t->owner == 0 && t->name != meta::kApplyStatus && !is_copy(*t)) all.push_back(t.get());
  }
  return all.empty() ? nullptr : all[prng.below(all.size())];
}

// All values are small numbers, so they fit each of these types.
meta::Column RandomChanges::some_column() {
  constexpr meta::Type kTypes[] = {meta::Type::integer, meta::Type::bigint, meta::Type::varchar};
  meta::Column c{.name = fmt::format("c{}", prng_.below(5)), .type = kTypes[prng_.below(3)], .default_value = "7"};
  if (c.type == meta::Type::varchar) c.length = 20;
  return c;
}

void RandomChanges::name(meta::Table* t) {
  if (prng_.chance(rivalry_)) return place(t, "", fmt::format("shared{}", prng_.below(2)));
  const std::string database = prng_.chance(0.2) ? "d" + suffix_ : "";
  place(t, database, fmt::format("t{}{}", prng_.below(4), suffix_));
}

follow::Order RandomChanges::draw() {
  const auto catalog = run_.cluster.newest();
  const meta::Table* t = any_table(*catalog, prng_);
  if (prng_.chance(0.08)) {
    const bool exists = catalog->databases.find("d" + suffix_) != nullptr;
    const auto collation = static_cast<meta::Collation>(prng_.below(2));
    return follow::database_order(!exists             ? "create"
                                  : prng_.chance(0.3) ? "drop"
                                                      : "alter",
                                  {"d" + suffix_, collation});
  }
  if (t == nullptr || prng_.chance(0.12)) {
    meta::Table fresh;
    name(&fresh);
    fresh.columns = {{.name = "id", .nullable = false}, some_column(), {.name = "k", .nullable = false}};
    fresh.primary_key = {0};
    fresh.on_disk = run_.cluster.settings().disk_tables;
    if (!fresh.name.ends_with(suffix_) && prng_.chance(0.7)) {  // as the other cluster may define it
      fresh.columns[1] = {.name = "c0", .default_value = "7"};
      fresh.on_disk = false;
    }
    return follow::definition_order("create", follow::by_names(fresh), false);
  }
  if (!t->name.ends_with(suffix_) && !prng_.chance(rivalry_)) return {};
  if (prng_.chance(0.06)) return follow::drop_order(*t, prng_.chance(0.5));
  if (statements_ && (suffix_.empty() || rivalry_ == 0) && prng_.chance(0.25)) {
    if (prng_.chance(0.8)) return draw_instant_change(prng_, *t, some_column());
    follow::Order optimise{schema::change_request(t->name, *schema::change_to_declared(*t))};
    optimise.keys.emplace_back("based_on", hex(fingerprint(*t)));
    return optimise;
  }
  if (statements_ && prng_.chance(0.3))
    return prng_.chance(0.25) ? draw_swap(*t, *any_table(*catalog, prng_)) : draw_statement(*t);
  return prng_.chance(0.5) ? draw_alteration(*t) : draw_redefinition(*t);
}

follow::Order RandomChanges::draw_alteration(const meta::Table& t) {
  using enum meta::AlterTable::Change;
  constexpr meta::AlterTable::Change kChanges[] = {add_column, add_column, rename_column, rename_column,
                                                   add_index,  drop_index, rename_table,  truncate};
  meta::AlterTable x;
  x.change = kChanges[prng_.below(std::size(kChanges))];
  const auto column = static_cast<std::uint16_t>(prng_.below(t.columns.size()));
  if (is_dropped(t.columns[column])) return {};
  if (x.change == rename_table) {
    meta::Table renamed;
    name(&renamed);
    return follow::rename_order(t, renamed);
  }
  if (x.change == add_column) {
    x.column = some_column();
    const std::size_t bytes = x.column.type == meta::Type::bigint ? 8 : 4;
    x.column.old_rows = x.column.length != 0 ? "7" : "\7" + std::string(bytes - 1, '\0');
  }
  if (x.change == add_index) x.index = {fmt::format("i{}", prng_.below(2)), {{column}}};
  if (x.change == drop_index) x.name = fmt::format("{}{}", prng_.chance(0.5) ? 'i' : 'u', prng_.below(2));
  if (x.change == rename_column) x.name = t.columns[column].name, x.new_name = some_column().name;
  return x.name == "id" || x.name == "k" ? follow::Order{} : follow::alter_order(x, t);
}

follow::Order RandomChanges::draw_redefinition(const meta::Table& table) {
  const follow::TableState before = follow::by_names(table);
  meta::Table t = *follow::merged(before, before, before).table;
  const auto id = static_cast<std::uint16_t>(t.column("id")), k = static_cast<std::uint16_t>(t.column("k"));
  const auto column = static_cast<std::uint16_t>(prng_.below(t.columns.size()));
  if (is_dropped(t.columns[column])) return {};
  const bool spare = column != id && column != k, one_way = suffix_.empty();
  const auto catalog = run_.cluster.newest();
  const std::uint64_t kind = prng_.below(10);
  if (kind < 3) {  // it goes, or moves to the end
    if (kind < 2 && !spare) return {};
    meta::Table other;
    other.columns = t.columns;
    std::rotate(other.columns.begin() + column, other.columns.begin() + column + 1, other.columns.end());
    if (kind < 2) other.columns.pop_back();
    meta::Table bare;
    bare.columns = t.columns;
    t = *follow::merged(before, follow::by_names(bare), follow::by_names(other)).table;
  }
  if (const meta::Column c = some_column(); kind == 3 || kind == 4) {
    if (spare || c.length == 0) t.columns[column].type = c.type, t.columns[column].length = c.length;
  }
  if (kind == 5 && column != id) t.unique.push_back({fmt::format("u{}", prng_.below(2)), {column, id}});
  if (kind == 5 && (column == id || prng_.chance(0.5)))
    t.ordered.push_back({.name = fmt::format("i{}", prng_.below(2)), .parts = {{column}}, .global = true});
  if (kind == 6) t.checks.resize(1 - t.checks.size(), {"positive", "id >= 0", {id}});
  if (kind == 7) prng_.chance(0.5) ? void(t.comment = some_column().name) : void(t.on_disk = !t.on_disk);
  if (kind == 8 && one_way) t.primary_key = t.primary_key.size() == 1 ? std::vector{id, k} : std::vector{id};
  if (kind == 9 && one_way)
    t.foreign.resize(1 - t.foreign.size(),
                     {"f", {id}, any_table(*catalog, prng_)->name, {"id"}, meta::Action::cascade});
  follow::Order order = follow::definition_order("redefine", {meta::Definition(t)}, kind == 9 && prng_.chance(0.7));
  order.keys.emplace_back("based_on", hex(fingerprint(table)));
  return order;
}

follow::Order RandomChanges::draw_statement(const meta::Table& old) {
  meta::Table t = meta::rules::as_defined(old);
  std::vector<std::uint16_t> origins(t.columns.size());
  std::iota(origins.begin(), origins.end(), std::uint16_t{0});
  for (std::uint64_t clauses = prng_.between(1, 3); clauses > 0; clauses--) {
    meta::Column fresh = some_column();
    const int holder = t.column(fresh.name);
    const std::size_t number = prng_.below(t.columns.size());
    meta::Column& c = t.columns[number];
    if (is_dropped(c)) continue;
    if (c.name == "id" || c.name == "k") {
      if (holder >= 0) continue;
      fresh.nullable = prng_.chance(0.5);
      t.columns.push_back(fresh);
      origins.push_back(meta::kNewColumn);
    } else if (prng_.chance(0.25)) {  // a new column takes its name and its place
      origins[number] = meta::kNewColumn;
    } else {
      if (holder >= 0) t.columns[static_cast<std::size_t>(holder)].name = c.name;
      c.name = fresh.name;
      if (prng_.chance(0.5)) c.type = fresh.type, c.length = fresh.length;
    }
  }
  if (prng_.chance(0.15)) name(&t);
  follow::Order order = follow::definition_order("redefine", {meta::Definition(t)}, false);
  order.keys = {{"from", old.name}, {"origins", text::write_origins(origins)}, {"based_on", hex(fingerprint(old))}};
  return order;
}

follow::Order RandomChanges::draw_swap(const meta::Table& t, const meta::Table& other) const {
  if (t.id == other.id || !t.name.ends_with(suffix_) || !other.name.ends_with(suffix_)) return {};
  const std::string aside = "aside" + suffix_;
  const meta::RenameTables swap{
      {{t.name, aside, ""}, {other.name, t.name, t.database}, {aside, other.name, other.database}}};
  return {schema::request_for(swap)};
}

void RandomChanges::alter_now_and_then() {
  if (run_.quiet) return;
  const auto later = [this] {
    const auto pause = static_cast<Time>(prng_.below(prng_.chance(0.6) ? 20 : 500)) * kMillisecond;
    run_.world.after(pause, [this] { alter_now_and_then(); });
  };
  const follow::Order order = draw();
  if (!order) return later();
  alters_ = true;
  carry_out(run_, order, [this, later](const Result<Version>& outcome) {
    alters_ = false;
    accepted_ += outcome.ok();
    later();
  });
}

void RandomChanges::answered(Time, const client::RequestResult& r, client::ClientMachine& m) {
  m.release(r.handle);
  writes_ = false;
}

Time RandomChanges::act(Time now, client::ClientMachine& m) {
  if (run_.quiet || writes_ || now < next_write_) return run_.quiet || writes_ ? kNever : next_write_;
  next_write_ = now + static_cast<Time>(prng_.between(2, 60)) * kMillisecond;
  if (prng_.chance(0.1)) m.refresh();
  const meta::Table* t = m.catalog() ? any_table(*m.catalog(), prng_) : nullptr;
  if (t == nullptr) return next_write_;
  std::vector<std::string> texts(t->columns.size());
  std::vector<store::Value> values;
  for (const meta::Column& c : t->columns) {
    const auto n = static_cast<std::int64_t>(prng_.below(c.name == "id" ? 8 : c.name == "k" ? 1 : 100));
    values.push_back(c.length != 0 ? store::Value::of_bytes(texts[values.size()] = std::to_string(n))
                                   : store::Value::of_int(n));
  }
  const store::RowShape shape = *store::RowShape::make(*t);
  Writer image;
  NDB_CHECK(shape.encode(values, image) == Error::ok);
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image.view(), buffer);
  const bool removes = prng_.chance(0.2);
  const client::Handle h = m.open();
  m.add(h, removes ? wire::Op::remove : wire::Op::write, t->id, shape.hash(key), key, removes ? Bytes() : image.view());
  m.send(h, wire::kCommit);
  writes_ = true;
  return kNever;
}

std::optional<meta::LockedTable> RandomCopies::choose(const meta::Catalog& c) {
  const meta::Table* t = any_table(c, prng_);
  if (t == nullptr) return std::nullopt;
  return meta::LockedTable{t->name, meta::TableLockMode::alter};
}

meta::Table RandomCopies::redefine(const meta::Table& old) {
  meta::Table t = meta::rules::as_defined(old);
  for (meta::Column& c : t.columns) {
    if (c.name != "id" && !is_dropped(c) && prng_.chance(0.5)) c.type = meta::Type::bigint, c.length = 0;
  }
  return t;
}

std::string RandomCopies::convert(const meta::Table& old, const meta::Table& copy, Bytes image) {
  Writer converted;
  NDB_CHECK(!store::RowConverter(old, copy).convert(image, converted));
  return std::string(converted.view());
}

}  // namespace ndb::simtest
