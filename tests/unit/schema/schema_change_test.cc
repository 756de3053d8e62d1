// Random pairs of tables: the plan of a change, its steps and its one command agree.
#include <algorithm>

#include "base/prng.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "schema/change.h"
#include "schema/steps.h"
#include "store/row_converter.h"
#include "store/text.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

constexpr std::uint64_t kSeeds = 400;

template <class T>
void shuffle(Prng& prng, std::vector<T>* items, std::size_t from = 0) {
  for (std::size_t i = from; i < items->size(); i++) std::swap((*items)[i], (*items)[prng.between(from, i)]);
}

std::vector<std::string> some_names(Prng& prng) {
  std::vector<std::string> names{"a", "b", "c", "d", "e", "f", "g", "a~0"};
  shuffle(prng, &names);
  return names;
}

// All values are small numbers, which fit each type.
void draw_type(Prng& prng, Column* c) {
  constexpr Type kTypes[] = {Type::integer, Type::bigint, Type::varchar};
  c->type = kTypes[prng.below(3)];
  c->length = c->type == Type::varchar ? 20 : 0;
}

void draw_indexes(Prng& prng, Table* t, double chance) {
  const auto column = [&] { return static_cast<std::uint16_t>(prng.below(t->columns.size())); };
  if (prng.chance(chance)) t->ordered = {{"i", {{column()}}}};
  if (prng.chance(chance)) t->unique = {{"u", {column()}}};
}

Table draw_table(Prng& prng) {
  Table t;
  t.name = "t";
  const std::vector<std::string> names = some_names(prng);
  for (std::size_t i = 0, n = prng.between(2, 5); i < n; i++) {
    t.columns.push_back({.name = names[i], .nullable = i != 0 && prng.chance(0.5)});
    draw_type(prng, &t.columns.back());
  }
  t.primary_key = {0};
  draw_indexes(prng, &t, 0.3);
  return t;
}

// The first column stays the key.
TableChange draw_change(Prng& prng, const Table& old) {
  std::vector<std::uint16_t> origins{0};
  for (std::size_t i = 1; i < old.columns.size(); i++) {
    if (prng.chance(0.9)) origins.push_back(static_cast<std::uint16_t>(i));
  }
  origins.resize(origins.size() + prng.below(3), kNewColumn);
  if (prng.chance(0.15)) shuffle(prng, &origins, 1);
  Table t = rules::as_defined(old);
  t.columns.clear();
  for (const std::uint16_t origin : origins) {
    Column& c = t.columns.emplace_back(origin == kNewColumn ? Column{} : old.columns[origin]);
    if (origin == kNewColumn || prng.chance(0.1)) draw_type(prng, &c);
    if (origin == kNewColumn) c.nullable = prng.chance(0.5);
    if (origin == kNewColumn ? !c.nullable || prng.chance(0.5) : prng.chance(0.1))
      c.default_value = std::to_string(prng.between(50, 99));
  }
  const bool renames = prng.chance(0.5);
  for (Column& c : t.columns) {
    if (renames) c.name.clear();
  }
  for (const std::string& name : some_names(prng)) {
    const auto nameless = std::ranges::find(t.columns, "", &Column::name);
    if (nameless != t.columns.end() && t.column(name) < 0) nameless->name = name;
  }
  if (t.columns.size() < old.columns.size()) t.ordered.clear(), t.unique.clear();
  draw_indexes(prng, &t, 0.2);
  if (prng.chance(0.2)) t.name = "renamed";
  const auto change = schema::change_by_origins(old, t, origins);
  INFO(change.failure().text);
  REQUIRE(change.ok());
  return *change;
}

// True: it took a job.
bool carry_out(Catalog* c, CommandBody body) {
  const bool may_start_job = !std::holds_alternative<AlterTable>(body);
  const CommandResult result = apply(c, c->version + 1, {{}, 0, std::move(body)});
  INFO(result.text);
  REQUIRE(result.error == Error::ok);
  if (!may_start_job || result.ids.empty()) return false;
  const std::uint64_t job = result.ids[0];
  for (int steps = 0; steps < 20 && c->jobs.at(job).alters(); steps++)
    apply(c, c->version + 1, {{}, 0, AdvanceAlteration{job, c->jobs.at(job).view, 0}});
  INFO(c->jobs.at(job).detail);
  REQUIRE(c->jobs.at(job).state == JobState::done);
  return true;
}

Catalog with_table(const Table& t) {
  static const Catalog empty = [] {
    Story s = small_cluster(2);
    s.ok(RaiseLevel{kNewestLevel});
    return s.c;
  }();
  Catalog c = empty;
  REQUIRE(apply(&c, c.version + 1, {{}, 0, CreateTable{t}}).changed);
  return c;
}

// Column i has the value i + 1.
std::string row_of(const Table& t) {
  std::vector<std::string> texts(t.columns.size());
  std::vector<store::Value> values;
  for (const Column& c : t.columns) {
    const auto n = std::ssize(values) + 1;
    values.push_back(c.length != 0 ? store::Value::of_bytes(texts[values.size()] = std::to_string(n))
                                   : store::Value::of_int(n));
  }
  Writer image;
  REQUIRE(store::RowShape::make(t)->encode(values, image) == Error::ok);
  return std::string(image.view());
}

std::vector<std::string> texts_in(const Table& t, Bytes image) {
  const store::RowShape shape = *store::RowShape::make(t);
  std::vector<std::string> texts(t.columns.size());
  for (std::uint16_t i = 0; i < static_cast<std::uint16_t>(texts.size()); i++) {
    if (const store::Value v = shape.get(image, i); !v.is_null()) store::value_to_text(t.columns[i], v, &texts[i]);
  }
  return texts;
}

std::string converted(const Table& from, const Table& to, Bytes image) {
  Writer out;
  REQUIRE_FALSE(store::RowConverter(from, to).convert(image, out));
  return std::string(out.view());
}

std::vector<std::string> expected_texts(const TableChange& change) {
  std::vector<std::string> texts;
  for (const std::uint16_t origin : change.origins) {
    const Column& c = change.table.columns[texts.size()];
    texts.push_back(origin == kNewColumn ? c.default_value.value_or("") : std::to_string(origin + 1));
  }
  return texts;
}

}  // namespace

TEST_CASE("each rename finds its new name free, and together they give the wanted names") {
  for (std::uint64_t seed = 1; seed <= 5 * kSeeds; seed++) {
    INFO("seed " << seed);
    Prng prng(seed);
    std::vector<std::string> names = some_names(prng), wanted = some_names(prng);
    names.resize(prng.between(1, 6));
    wanted.resize(names.size() + prng.below(3));
    for (std::size_t i = 0; i < names.size(); i++) {
      if (prng.chance(0.2)) wanted[i].clear();
      if (prng.chance(0.1) && !wanted[i].empty()) wanted[i][0] = static_cast<char>(wanted[i][0] - 'a' + 'A');
    }
    const auto holder_of = [&](const std::string& name) {
      const auto is_it = [&](const std::string& other) { return same_name(name, other); };
      return static_cast<std::size_t>(std::ranges::find_if(names, is_it) - names.begin());
    };
    for (const schema::Rename& rename : schema::renames_towards(names, wanted)) {
      REQUIRE(names[rename.column] == rename.from);
      REQUIRE((holder_of(rename.to) == names.size() || holder_of(rename.to) == rename.column));
      names[rename.column] = rename.to;
    }
    for (std::size_t i = 0; i < wanted.size(); i++) {
      if (!wanted[i].empty())
        REQUIRE((i < names.size() ? names[i] == wanted[i] : holder_of(wanted[i]) == names.size()));
    }
    REQUIRE(schema::renames_towards(names, wanted).empty());
  }
}

TEST_CASE("only a cycle of renames needs a name in between") {
  CHECK(schema::renames_towards({"a", "b", "c"}, {"b", "c", "d"}).size() == 3);
  CHECK(schema::renames_towards({"a", "b", "c"}, {"b", "c", "a"}).size() == 4);
}

TEST_CASE("the steps of a change and its one command give the same definition") {
  std::size_t most_steps = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; seed++) {
    INFO("seed " << seed);
    Prng prng(seed);
    Catalog whole = with_table(draw_table(prng)), stepwise = whole;
    const Table old = *whole.table("t");
    const TableChange change = draw_change(prng, old);
    carry_out(&whole, ChangeTable{"t", change});
    const std::vector<schema::Step> steps = schema::steps_of(old, change);
    for (const schema::Step& step : steps) {
      const Table* definition = std::get_if<Table>(&step);
      carry_out(&stepwise,
                definition != nullptr ? CommandBody(RedefineTable{*definition}) : std::get<AlterTable>(step));
    }
    most_steps = std::max(most_steps, steps.size());
    for (const Catalog* c : {&whole, &stepwise}) {
      const Table* t = c->table(change.table.name);
      REQUIRE(t != nullptr);
      REQUIRE(rules::as_defined(*t) == rules::as_defined(change.table));
      REQUIRE(c->tables.size() == 1 + t->hidden().size());
      // A reader of the feed gets from an old row to the new one.
      const std::string row = t->id == old.id ? row_of(old) : converted(*t->former, *t, row_of(old));
      REQUIRE(texts_in(*t, row) == expected_texts(change));
    }
    REQUIRE(whole.changes.empty());
  }
  CHECK(most_steps >= 5);
}

TEST_CASE("a job and a later reader convert a row alike") {
  for (std::uint64_t seed = 1; seed <= kSeeds; seed++) {
    INFO("seed " << seed);
    Prng prng(seed);
    const Table old = draw_table(prng);
    const TableChange change = draw_change(prng, old);
    const Table result = rules::as_defined(change.table);
    const std::string by_job = converted(old, under_old_names(old, change), row_of(old));
    REQUIRE(by_job == converted(bridge(old, change), result, row_of(old)));
    REQUIRE(texts_in(result, by_job) == expected_texts(change));
  }
}

TEST_CASE("the cost of a change is what the cluster then does") {
  std::map<schema::Cost, int> seen;
  for (std::uint64_t seed = 1; seed <= kSeeds; seed++) {
    INFO("seed " << seed);
    Prng prng(seed);
    Catalog c = with_table(draw_table(prng));
    const Table old = *c.table("t");
    const TableChange change = draw_change(prng, old);
    const bool took_job = carry_out(&c, ChangeTable{"t", change});
    const Table& t = *c.table(change.table.name);
    const bool reads = took_job || !std::ranges::all_of(t.ordered, &OrderedIndex::ready);
    const schema::Cost cost = t.id != old.id ? schema::Cost::rebuilds
                              : reads        ? schema::Cost::reads_rows
                                             : schema::Cost::instant;
    REQUIRE(schema::cost_of(old, change) == cost);
    seen[cost]++;
  }
  CHECK(seen.size() == 3);
}

TEST_CASE("new NOT NULL columns without a default take a rebuild, which an empty table passes") {
  Catalog c = with_table(table_named("t"));
  const Table old = *c.table("t");
  Table t = rules::as_defined(old);
  t.columns[1].name = "w";
  for (const char* name : {"x", "y"}) t.columns.push_back({.name = name, .nullable = false});
  const TableChange change = *schema::change_by_origins(old, t, {0, 1, kNewColumn, kNewColumn});
  CHECK(schema::cost_of(old, change) == schema::Cost::rebuilds);
  CHECK(carry_out(&c, ChangeTable{"t", change}));
  CHECK(c.table("t")->columns == t.columns);
}

TEST_CASE("origins must name different old columns, one for each new one") {
  const Table old = table_named("t");
  for (const std::vector<std::uint16_t>& origins : {std::vector<std::uint16_t>{0}, {0, 0}, {0, 2}, {0, 1, 1}})
    CHECK(schema::change_by_origins(old, old, origins).error() == Error::bad_definition);
}
