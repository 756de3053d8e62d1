// Another definition for a table: its plan, and a start that is checked against the nodes' memory.
#include "base/text.h"
#include "client/constraints/checks.h"
#include "meta/weights.h"
#include "mgmt/commands.h"
#include "mgmt/disk_plans.h"
#include "mgmt/report.h"
#include "schema/change.h"
#include "text/table.h"

namespace ndb::mgmt {

namespace {

constexpr std::uint64_t kAlteredRowsPerSecond = 60'000;  // for the estimates of plans
constexpr std::uint64_t kIndexEntryBytes = 16;

// Bytes of a row with its index entries, if variable columns are a quarter full.
std::uint64_t typical_row(const meta::Table& t) {
  std::uint64_t bytes = 32 + kIndexEntryBytes * t.ordered.size();
  for (const meta::Column& c : t.columns) {
    if (std::ranges::count(t.disk.columns, &c - t.columns.data()) == 0)
      bytes += store::is_variable(c) ? 2 + std::min(c.length / 4, 32u) : bytes_max(c);
  }
  return bytes;
}

// A table that lies like the altered one gets its rows where they are. `amount`: of all its fragments.
void demand_table(const meta::Table& altered, const TableSize& size, const meta::Table& to, const Amount& amount,
                  Demand* demand) {
  const meta::Distribution &from = altered.distribution, &d = to.distribution;
  const double all = size.total().bytes;
  const bool lies_alike = has_same_partition_key(altered, to) && d.map == from.map && all > 0;
  const std::vector<std::uint32_t> buckets = meta::buckets_of_fragments(d.map, d.groups.size());
  for (std::size_t f = 0; f < buckets.size(); f++) {
    if (buckets[f] == 0) continue;
    Amount part;
    part.add(amount, lies_alike ? size.fragments[f].amount.bytes / all : buckets[f] / double{limits::kBuckets});
    demand->take(d.groups[f], part, to.disk.tablespace);
  }
}

// What the hidden tables and the new indexes of the alteration will hold.
Demand demand_of_alteration(const meta::Catalog& c, const meta::Table& t, const TableSize& size) {
  const Amount now = size.total();
  const auto typical = [&](const meta::Table& of) { return now.rows * static_cast<double>(typical_row(of)); };
  const double beyond = now.bytes - typical(t);  // negative if its rows are shorter than is typical
  Demand demand;
  for (const TableId id : t.alteration.tables) {
    const meta::Table& hidden = *c.table(id);
    Amount amount{.bytes = typical(hidden)};
    if (hidden.disk.any()) {
      amount.bytes += t.disk.any() ? std::max(beyond, 0.0) : 0;
      amount.disk_bytes = t.disk.any() ? now.disk_bytes : now.bytes;
    } else if (hidden.purpose == meta::Purpose::next_version || hidden.purpose == meta::Purpose::copy) {
      amount.bytes = std::max(amount.bytes + beyond, amount.bytes / 2) + now.disk_bytes;
    }
    demand_table(t, size, hidden, amount, &demand);
  }
  for (const meta::OrderedIndex& index : t.ordered) {
    if (index.created() == c.version) demand_table(t, size, t, {.bytes = now.rows * kIndexEntryBytes}, &demand);
  }
  return demand;
}

// The request has passed definition_in(). With `from`, it is for a whole statement.
Result<meta::CommandBody> command_in(const Context& context, const Request& r, std::uint64_t rows) {
  const std::uint64_t based_on = std::strtoull(std::string(r.text("based_on")).c_str(), nullptr, 16);
  if (!r.has("from"))
    return meta::CommandBody(meta::RedefineTable{text::parse_table(r.bulk)->table, based_on, context.now_s(), rows});
  const meta::Table* old = context.seen->table(r.text("from"));
  if (old == nullptr) return Failure{Error::no_such_table, fmt::format("no such table: '{}'", r.text("from"))};
  if (based_on != 0 && based_on != fingerprint(*old))
    return Failure{Error::version_moved, fmt::format("table \"{}\" was altered meanwhile", old->name)};
  // The origins count the columns of the version that the requester has seen.
  const auto expected = static_cast<Version>(std::max<std::int64_t>(r.number("expect_version"), 0));
  if (expected != 0 && (expected < context.seen->changed_version || expected > context.seen->version))
    return Failure{Error::version_moved, fmt::format("version {} is not the current one; look again", expected)};
  const auto parsed = text::parse_table(r.bulk, true);
  const auto origins = parsed ? text::parse_origins(r.text("origins")) : parsed.failure();
  const auto change = origins ? schema::change_by_origins(*old, parsed->table, *origins) : origins.failure();
  if (!change) return change.failure();
  if (const auto shape = store::RowShape::make(bridge(*old, *change)); !shape)
    return Failure{Error::illegal_change,
                   "a row cannot hold the old and the new columns: " + shape.failure().sentence()};
  return meta::CommandBody(meta::ChangeTable{old->name, *change, based_on, context.now_s(), rows});
}

struct AlterationPlan {
  const char* method = "instant";
  std::uint64_t rows = 0, seconds = 0;
  Amount taken;
  bool makes_tables = false, is_partitioned = false;  // the latter: one of them
  meta::Weights weights;                              // meta::Command::room
  Room room;
};

// It tries the command on a copy of the catalog.
AlterationPlan plan_alteration(const Context& context, const Request& r, const meta::CommandBody& x, Gather& gathered,
                               const meta::Weights& weights) {
  meta::Catalog after = *context.seen;
  after.locks.clear();  // the command itself will meet them
  meta::Command command{{}, 0, x};
  command.room = weights;
  const bool job = !apply(&after, after.version + 1, command).ids.empty();
  const meta::Table* t =
      after.table(job && r.has("from") ? std::string(r.text("from")) : text::parse_table(r.bulk).value_or().table.name);
  AlterationPlan plan;
  if (t == nullptr) return plan;
  const TableSize size = size_from_replicas(t->distribution, gathered.tables[t->id]);
  Demand demand = demand_of_alteration(after, *t, size);
  const bool moves = last_storage_pass(after, *t) == after.version;
  if (moves) plan.method = "move";
  if (job) plan.method = "validate";
  if (!demand.empty()) plan.method = job ? "fill" : "index";
  if (job && t->alteration.target->id != t->id) plan.method = "rebuild";
  for (const auto& [id, replicas] : gathered.tables) {
    if (moves && context.seen->table(id) != nullptr && after.table(id) != nullptr)
      plan_storage_pass(*context.seen->table(id), *after.table(id), replicas, &demand);
  }
  plan.rows = whole_number(size.total().rows);
  if (job || moves) plan.seconds = plan.rows / kAlteredRowsPerSecond + 1;
  plan.taken = demand.taken();
  plan.makes_tables = job && !t->alteration.tables.empty() && !t->fully_replicated;
  plan.is_partitioned =
      std::ranges::any_of(t->alteration.tables, [&](TableId id) { return is_partitioned(*after.table(id)); });
  plan.weights = weights;
  // Nodes count whole rows, so nothing tells how much a column that goes has taken.
  const bool shrinks = job && t->alteration.target->columns.size() < t->columns.size();
  plan.room = check_room(after, last_reports(context), demand, shrinks ? 0.5 : 0, "the rows to move");
  return plan;
}

// If its tables do not fit where they belong, it builds them where there is room (meta::Job::spreads).
AlterationPlan plan_with_room(const Context& context, const Request& r, const meta::CommandBody& x, Gather& gathered) {
  AlterationPlan usual = plan_alteration(context, r, x, gathered, {});
  const bool fits = !usual.room.refusal && usual.room.warnings.empty();
  if (fits || !usual.makes_tables) return usual;
  meta::Weights spare = spare_memory(*context.seen, last_reports(context));
  if (usual.is_partitioned)  // any of its buckets may get all rows
    std::erase_if(spare, [&](const auto& group) { return group.second < whole_number(usual.taken.bytes); });
  if (spare.empty() || context.seen->groups.size() < 2) return usual;
  AlterationPlan elsewhere = plan_alteration(context, r, x, gathered, spare);
  return elsewhere.room.refusal ? usual : elsewhere;
}

// Nodes count whole rows, so nothing tells how much such a column has taken.
bool may_lose_values(const meta::Table& from, const meta::Table& to) {
  return std::ranges::any_of(from.columns, [&](const meta::Column& c) {
    if (!store::is_variable(c)) return false;
    const int place = to.column(c.name);
    if (place < 0) return true;
    const meta::Column& next = to.columns[static_cast<std::size_t>(place)];
    return next.type != c.type || next.length < c.length || next.collation != c.collation;
  });
}

// For a table that its creator fills with all rows of `source`. The estimate errs on the low side.
Room room_for_copy(const Context& context, std::string_view source, const meta::CreateTable& x, Gather& gathered) {
  meta::Catalog after = *context.seen;
  after.locks.clear();
  const meta::Table* from = context.seen->table(source);
  if (from == nullptr || apply(&after, after.version + 1, {{}, 0, x}).error != Error::ok) return {};
  const meta::Table& to = *after.table(x.table.name);
  if (from->disk.any() || to.disk.any()) return {};
  const TableSize size = size_from_replicas(from->distribution, gathered.tables[from->id]);
  const Amount now = size.total();
  const double growth = static_cast<double>(typical_row(to)) - static_cast<double>(typical_row(*from));
  Demand demand;
  demand_table(*from, size, to, {.bytes = std::max(now.bytes + now.rows * std::min(growth, 0.0), 0.0)}, &demand);
  if (from->side != 0 && to.side != 0) {
    const meta::Table& side = *after.table(from->side);
    const TableSize values = size_from_replicas(side.distribution, gathered.tables[side.id]);
    demand_table(side, values, *after.table(to.side), {.bytes = values.total().bytes}, &demand);
  }
  constexpr double kUsualDoubt = 0.125;
  const double doubt = may_lose_values(*from, to) ? 1 : kUsualDoubt;
  return check_room(after, last_reports(context), demand, doubt, "the rows to copy");
}

}  // namespace

Failure room_for_definitions(const Context& context) {
  if (context.seen->tables.text_bytes() < limits::kDefinitionBytesMax) return {};
  return {Error::bad_definition, fmt::format("the definitions of all tables take {} MiB, which is the limit; drop some",
                                             limits::kDefinitionBytesMax >> 20)};
}

Result<meta::CreateTable> definition_in(const Context& context, const Request& r) {
  if (r.bad_bulk) return {Error::bad_definition, "the definition is empty or too long"};
  auto parsed = text::parse_table(r.bulk);
  if (!parsed) return parsed;
  const meta::Table& t = parsed->table;
  Failure f = room_for_definitions(context);
  if (!f) f = check_definition(t);
  if (!f) f = store::RowShape::make(t).failure();
  if (!f) f = client::Checks(t).malformed();
  return f ? f : parsed;
}

void ndb_redefine_table(Context& context, Session& s, const Request& r) {
  const auto parsed = definition_in(context, r);
  if (!parsed) return context.complain(s, r, parsed.failure());
  if (Failure f = client::Checks::admit(parsed->table)) return context.complain(s, r, f);
  const std::string name = r.has("from") ? std::string(r.text("from")) : parsed->table.name;
  const meta::Table* t = context.seen->table(name);
  if (t == nullptr) return context.complain(s, r, {Error::no_such_table, "no such table: '" + name + "'"});
  gather_sizes_of(context, s, r, *t);
}

void gather_sizes_of(Context& context, Session& s, const Request& r, const meta::Table& t) {
  gather(context, s, r, t.side != 0 ? std::vector{t.id, t.side} : std::vector{t.id});
  context.sessions.waiting().back()->request.bulk = r.bulk;
}

void finish_create_copy(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  Result<meta::CreateTable> x = definition_in(context, r);
  if (!x) return context.complain(s, r, x.failure());
  const Room room = room_for_copy(context, r.text("copy_of"), *x, *w.gather);
  if (room.refusal) return context.complain(s, r, room.refusal);
  for (const std::string& warning : room.warnings) context.log.add(env::Severity::warning, kSchema, 0, warning);
  s.busy = false;
  change(context, s, r, std::move(*x));
}

void finish_redefine(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  const Result<meta::CommandBody> x = command_in(context, r, 0);
  if (!x) return context.complain(s, r, x.failure());
  const AlterationPlan plan = plan_with_room(context, r, *x, *w.gather);
  if (plan.room.refusal) return context.complain(s, r, plan.room.refusal);
  for (const std::string& warning : plan.room.warnings) context.log.add(env::Severity::warning, kSchema, 0, warning);
  Json j;
  j.object().member("method", plan.method).member("rows", plan.rows);
  j.member("bytes", whole_number(plan.taken.bytes)).member("seconds", plan.seconds);
  if (plan.taken.disk_bytes > 0) j.member("disk_bytes", whole_number(plan.taken.disk_bytes));
  s.busy = false;
  change(context, s, r, *command_in(context, r, plan.rows), j.end_object().text(), plan.weights);
}

}  // namespace ndb::mgmt
