// Another definition for a table: its plan, and a start that is checked against the nodes' memory.
#include "base/text.h"
#include "client/constraints/checks.h"
#include "meta/recent.h"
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

// What the hidden tables of the alteration will hold.
Plan plan_alteration(const meta::Catalog& c, const meta::Table& t, const Replicas& replicas) {
  Plan plan;
  std::uint64_t bytes = 0, on_disk = 0;
  for (const auto& [place, replica] : replicas) {
    if (replica.role != "primary") continue;
    plan.rows += replica.rows;
    bytes += replica.bytes;
    on_disk += replica.disk_bytes;
  }
  const std::uint64_t beyond = bytes - std::min(bytes, plan.rows * typical_row(t));
  const auto add = [&](const meta::Table& to, std::uint64_t needed, std::uint64_t disk) {
    const std::vector<GroupId>& groups = to.distribution.groups;
    plan.bytes_moved += needed;
    for (const GroupId g : groups) {
      plan.moves.push_back({.from_group = kNoGroup,
                            .to_group = g,
                            .bytes = needed / groups.size(),
                            .disk_bytes = disk / groups.size(),
                            .tablespace = to.disk.tablespace});
    }
  };
  for (const TableId id : t.alteration.tables) {
    const meta::Table& hidden = *c.table(id);
    const bool whole = hidden.purpose == meta::Purpose::next_version || hidden.purpose == meta::Purpose::copy;
    const std::uint64_t known = plan.rows * typical_row(hidden);
    if (hidden.disk.any())
      add(hidden, known + (t.disk.any() ? beyond : 0), t.disk.any() ? on_disk : bytes);
    else
      add(hidden, known + (whole ? beyond + on_disk : 0), 0);
  }
  for (const meta::OrderedIndex& index : t.ordered) {
    if (index.created() == c.version) add(t, plan.rows * kIndexEntryBytes, 0);
  }
  return plan;
}

// The definition may come from a backup of a newer cluster.
Result<meta::CreateTable> parse_for_level(const Context& context, const Request& r) {
  auto parsed = text::parse_table(r.bulk);
  if (parsed && context.seen->feature_level < meta::kLevelWithRevisions) parsed->table.revision = 0;
  return parsed;
}

// The request has passed definition_in(). With `from`, it is for a whole statement.
Result<meta::CommandBody> command_in(const Context& context, const Request& r, std::uint64_t rows) {
  const std::uint64_t based_on = std::strtoull(std::string(r.text("based_on")).c_str(), nullptr, 16);
  if (!r.has("from"))
    return meta::CommandBody(meta::RedefineTable{parse_for_level(context, r)->table, based_on, context.now_s(), rows});
  if (Failure f = level_needed(*context.seen, meta::kLevelWithChanges)) return f;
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

}  // namespace

Failure room_for_definitions(const Context& context) {
  if (context.seen->tables.text_bytes() < limits::kDefinitionBytesMax) return {};
  return {Error::bad_definition, fmt::format("the definitions of all tables take {} MiB, which is the limit; drop some",
                                             limits::kDefinitionBytesMax >> 20)};
}

Result<meta::CreateTable> definition_in(const Context& context, const Request& r) {
  if (r.bad_bulk) return {Error::bad_definition, "the definition is empty or too long"};
  auto parsed = parse_for_level(context, r);
  if (!parsed) return parsed;
  const meta::Table& t = parsed->table;
  Failure f = uses_rules(t) ? level_needed(*context.seen, meta::kLevelWithRules) : Failure{};
  if (!f && has_details(t)) f = level_needed(*context.seen, meta::kLevelWithDetails);  // older servers cannot read it
  if (!f && has_latest_format(t)) f = level_needed(*context.seen, meta::kLevelWithManyIndexes);
  if (!f && has_newest_format(t)) f = level_needed(*context.seen, meta::kLevelWithGlobalIndexes);
  if (!f) f = room_for_definitions(context);
  if (!f) f = check_definition(t);
  if (!f) f = store::RowShape::make(t).failure();
  if (!f) f = client::Checks(t).malformed();
  return f ? f : parsed;
}

void ndb_redefine_table(Context& context, Session& s, const Request& r) {
  const auto parsed = definition_in(context, r);
  if (Failure f = parsed ? level_needed(*context.seen, meta::kLevelWithRules) : parsed.failure())
    return context.complain(s, r, f);
  if (Failure f = client::Checks::admit(parsed->table)) return context.complain(s, r, f);
  const std::string name = r.has("from") ? std::string(r.text("from")) : parsed->table.name;
  const meta::Table* t = context.seen->table(name);
  if (t == nullptr) return context.complain(s, r, {Error::no_such_table, "no such table: '" + name + "'"});
  gather(context, s, r, t->side != 0 ? std::vector{t->id, t->side} : std::vector{t->id});
  context.sessions.waiting().back()->request.bulk = r.bulk;
}

void finish_redefine(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  const Result<meta::CommandBody> x = command_in(context, r, 0);
  if (!x) return context.complain(s, r, x.failure());
  meta::Catalog after = *context.seen;
  after.locks.clear();  // the command itself will meet them
  const bool job = !apply(&after, after.version + 1, {{}, 0, *x}).ids.empty();
  const meta::Table* t =
      after.table(job && r.has("from") ? std::string(r.text("from")) : parse_for_level(context, r)->table.name);
  Plan plan = t != nullptr ? plan_alteration(after, *t, w.gather->tables[t->id]) : Plan{};
  const bool fills = !plan.moves.empty(), moves = t != nullptr && last_storage_pass(after, *t) == after.version;
  for (const auto& [id, replicas] : w.gather->tables) {
    if (moves && context.seen->table(id) != nullptr && after.table(id) != nullptr)
      plan_storage_pass(*context.seen->table(id), *after.table(id), replicas, &plan);
  }
  if (Failure f = check_memory(plan, after, last_reports(context))) return context.complain(s, r, f);
  Json j;
  j.object().member("method", !job                                ? (fills   ? "index"
                                                                     : moves ? "move"
                                                                             : "instant")
                              : t->alteration.target->id != t->id ? "rebuild"
                              : !fills                            ? "validate"
                                                                  : "fill");
  j.member("rows", plan.rows)
      .member("bytes", plan.bytes_moved)
      .member("seconds", job || moves ? plan.rows / kAlteredRowsPerSecond + 1 : 0);
  if (plan.disk_bytes_moved() != 0) j.member("disk_bytes", plan.disk_bytes_moved());
  s.busy = false;
  change(context, s, r, *command_in(context, r, plan.rows), j.end_object().text());
}

}  // namespace ndb::mgmt
