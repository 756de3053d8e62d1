#include "instant_changes.h"

#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "schema/instant.h"
#include "text/table.h"

namespace ndb::simtest {
namespace {

constexpr const char* kInstantTable = "instant";
constexpr std::uint16_t kWriteNumberColumn = 1;

}  // namespace

follow::Order draw_instant_change(Prng& prng, const meta::Table& t, meta::Column fresh) {
  std::vector<std::uint16_t> origins = declared_columns(t);
  const auto place = [&](std::size_t places) {
    return origins.begin() + static_cast<std::ptrdiff_t>(prng.below(places));
  };
  if (prng.chance(0.4)) {
    const std::uint16_t column = *place(origins.size());
    std::erase(origins, column);
    if (!t.columns[column].default_value || prng.chance(0.4)) origins.insert(place(origins.size() + 1), column);
  }
  if (prng.chance(0.5)) {
    std::erase(origins, t.column(fresh.name));
    origins.insert(place(origins.size() + 1), meta::kNewColumn);
  }
  fresh.nullable = prng.chance(0.5);
  meta::Table next = meta::rules::as_defined(t);
  next.columns.clear();
  std::vector<int> places(t.columns.size(), -1);
  for (const std::uint16_t origin : origins) {
    if (origin != meta::kNewColumn) places[origin] = static_cast<int>(next.columns.size());
    meta::Column& c = next.columns.emplace_back(origin == meta::kNewColumn ? fresh : t.columns[origin]);
    if (c.length != 0 && prng.chance(0.3)) c.length++;
  }
  renumber_columns(places, &next);
  const auto change = schema::change_by_origins(t, next, origins);
  const auto kept = change ? schema::keeping_places(t, *change) : std::nullopt;
  if (!kept) return {};
  follow::Order order{schema::change_request(t.name, *kept)};
  order.keys.emplace_back("based_on", hex(fingerprint(t)));
  return order;
}

meta::Column InstantChanges::new_column() {
  return {.name = fmt::format("c{}", prng_.below(4)),
          .type = meta::Type::varchar,
          .length = 12,
          .default_value = std::to_string(columns_++)};
}

follow::Order InstantChanges::draw(const meta::Catalog& c) {
  for (const auto& [id, job] : c.jobs) {
    if (job.error == Error::bad_row_image) run_.world.fail("a job refuses a row: " + job.detail);
  }
  if (const meta::Table* t = c.table(kInstantTable)) {
    if (id_ != 0 && id_ != t->id) run_.world.fail("an instant change has rebuilt its table");
    id_ = t->id;
    return draw_instant_change(prng_, *t, new_column());
  }
  meta::Table t;
  t.name = kInstantTable;
  t.columns = {
      {.name = "id", .type = meta::Type::varchar, .length = 4, .nullable = false}, {.name = "write"}, new_column()};
  t.primary_key = {0};
  t.ordered = {{"i", {{2}}}};
  if (prng_.chance(0.5)) t.unique = {{"u", {kWriteNumberColumn}}};
  t.on_disk = run_.cluster.settings().disk_tables;
  return {schema::create_request(t, true)};
}

void InstantChanges::alter_now_and_then() {
  if (run_.quiet) return;
  run_.world.after(static_cast<Time>(prng_.between(20, 600)) * kMillisecond, [this] { alter_now_and_then(); });
  if (alters_) return;
  const follow::Order order = draw(*run_.cluster.newest());
  if (!order) return;
  const meta::Table ordered = text::parse_table(order.bulk)->table;
  for (std::size_t c = 0; c < ordered.columns.size(); c++) {
    if (is_dropped(ordered.columns[c])) may_be_dropped_.insert(c);
  }
  alters_ = true;
  carry_out(run_, order, [this](const Result<Version>& outcome) {
    alters_ = false;
    if (outcome) accepted_++;
  });
}

Time InstantChanges::act(Time now, client::ClientMachine& m) {
  if (run_.quiet || is_waiting_) return kNever;
  if (now < next_) return next_;
  next_ = now + static_cast<Time>(prng_.between(2, 60)) * kMillisecond;
  if (prng_.chance(0.1)) m.refresh();
  const meta::Table* t = m.catalog() ? m.catalog()->table(kInstantTable) : nullptr;
  if (t == nullptr) return next_;
  known_ = m.catalog()->tables.at(t->id);
  const std::string id = fmt::format("{:_<{}}", prng_.below(8), prng_.chance(0.2) ? t->columns[0].length : 1);
  std::vector<store::Value> values{store::Value::of_bytes(id), store::Value::of_uint(writes_.size())};
  std::map<std::string, std::string>& written = writes_.emplace_back();
  for (const meta::Column& c : std::span(t->columns).subspan(values.size())) {
    values.push_back(store::blank_value(c));
    if (is_dropped(c)) continue;
    const std::string& text = written[c.default_value.value_or("")] =
        fmt::format("{:_<{}}", prng_.below(100'000), c.length);
    values.back() = store::Value::of_bytes(text);
  }
  const store::RowShape shape = *store::RowShape::make(*t);
  Writer image;
  NDB_CHECK(shape.encode(values, image) == Error::ok);
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image.view(), buffer);
  reads_ = prng_.chance(0.6);
  const client::Handle h = m.open();
  m.add(h, reads_ ? wire::Op::read : wire::Op::write, t->id, shape.hash(key), key, reads_ ? Bytes() : image.view());
  m.send(h, wire::kCommit);
  is_waiting_ = true;
  return kNever;
}

void InstantChanges::compare(Bytes image) {
  const store::RowShape shape = *store::RowShape::make(*known_);
  const std::map<std::string, std::string>& written = writes_.at(shape.get(image, kWriteNumberColumn).u);
  for (const std::uint16_t number : declared_columns(*known_)) {
    const meta::Column& c = known_->columns[number];
    if (!c.default_value) continue;
    if (may_be_dropped_.contains(number) && shape.stored(image, number).empty()) continue;
    const auto value = written.find(*c.default_value);
    const std::string& expected = value == written.end() ? *c.default_value : value->second;
    if (shape.stored(image, number) != expected)
      run_.world.fail(fmt::format("column {} has '{}', not '{}'", c.name, shape.stored(image, number), expected));
  }
  compared_++;
}

void InstantChanges::answered(Time, const client::RequestResult& r, client::ClientMachine& m) {
  Error error = r.error;
  Bytes image;
  if (reads_ && client::ResultReader(r).next(&error, &image) && !image.empty()) compare(image);
  if (error == Error::bad_row_image) run_.world.fail("a data node refuses a row that fits its table");
  is_waiting_ = false;
  m.release(r.handle);
}

}  // namespace ndb::simtest
