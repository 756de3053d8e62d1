#include "schema/executor.h"

#include "client/side_table.h"
#include "meta/apply/apply_rules.h"
#include "meta/features.h"
#include "meta/widening.h"
#include "schema/steps.h"

namespace ndb::schema {

using Redefined = client::Schema::Redefined;
using meta::rules::as_defined;

Failure Executor::in_turn(const std::function<Result<Version>()>& request) {
  constexpr Time kLongestPause = 200 * kMillisecond;
  const Time began = cluster_.now();
  Result<Version> done = request();
  for (Time pause = 5 * kMillisecond; done.error() == Error::schema_busy; pause = std::min(2 * pause, kLongestPause)) {
    if (Failure f = requester_.may_wait(done.failure(), cluster_.now() - began)) return f;
    cluster_.sleep(pause);
    done = request();
  }
  return done ? requester_.await(*done) : done.failure();
}

// A request names the fingerprint of the table that it is based on. That also moves when a child is changed or a copy
// is added, neither of which outdates the request.
Result<Redefined> Executor::rebasing(const meta::Table& old,
                                     const std::function<Result<Redefined>(const meta::Table&)>& request) {
  constexpr int kRepeatsMax = 200;
  Result<Redefined> done = request(old);
  for (int repeat = 0; repeat < kRepeatsMax && done.error() == Error::version_moved; repeat++) {
    await_next_catalog(cluster_.catalog()->version);
    const auto catalog = cluster_.catalog();
    const meta::Table* now = catalog->table(old.id);
    if (now == nullptr || as_defined(*now) != as_defined(old) || requester_.is_interrupted()) break;
    done = request(*now);
  }
  return done;
}

// The table may have kept a counter from a time when it had an AUTO_INCREMENT column.
Failure Executor::update_counter(const meta::Table& old, const meta::TableChange& change) {
  const auto numbered = std::ranges::find_if(change.table.columns, &meta::Column::auto_increment);
  if (old.side == 0 || numbered == change.table.columns.end()) return {};
  const std::uint16_t column = change.origins[static_cast<std::size_t>(numbered - change.table.columns.begin())];
  if (column == meta::kNewColumn || old.columns[column].auto_increment || !is_integer(old.columns[column].type))
    return {};
  const auto table = cluster_.table(old.name);
  return table ? client::SideTable(cluster_, *table).recount(column) : table.failure();
}

Result<Redefined> Executor::submit(const meta::Table& old, const meta::TableChange& change, Until until) {
  const meta::Table definition = under_old_names(old, change);
  const std::vector<Step> steps = steps_of(widened(old, definition, meta::kNewestLevel), change);
  const bool is_one_step = steps.empty() || (steps.size() == 1 && std::holds_alternative<meta::Table>(steps[0]));
  const bool is_plain = as_defined(definition) == as_defined(change.table);  // RedefineTable can say it
  const bool is_whole = !is_one_step || !is_plain;
  Result<Redefined> done = Redefined{};
  const Failure failure = in_turn([&]() -> Result<Version> {
    done = rebasing(old, [&](const meta::Table& base) {
      return is_whole ? schema_.change_table(change, base, until) : schema_.redefine_table(definition, base, until);
    });
    return done ? Result<Version>(done->version) : done.failure();
  });
  return failure ? Result<Redefined>(failure) : done;
}

Result<Redefined> Executor::commit(const meta::Table& old, const meta::TableChange& change, Until until) {
  if (Failure f = until == Until::planned ? Failure{} : update_counter(old, change)) return f;
  return submit(old, change, until);
}

Result<Redefined> Executor::change(const meta::Table& old, const meta::TableChange& change, Until until) {
  const Version before = cluster_.catalog()->version;
  Result<Redefined> done = commit(old, change, until);
  if (!done || until != Until::ended) return done;
  if (Failure f = await_indexes(change.table.name)) return f;
  if (Failure f = await_columns(change.table.name, before)) return f;
  return done;
}

Failure Executor::rename(const meta::RenameTables& renames) {
  if (renames.pairs.size() > meta::RenameTables::kPairsMax)
    return {Error::bad_definition, fmt::format("a statement renames at most {} tables", meta::RenameTables::kPairsMax)};
  if (renames.pairs.empty()) return {};
  if (renames.pairs.size() > 1) return in_turn([&] { return schema_.rename_tables(renames); });
  const meta::RenameTables::Pair& pair = renames.pairs.front();
  const auto catalog = cluster_.catalog();
  const meta::Table* t = catalog->table(pair.table);
  if (t == nullptr) return {Error::no_such_table, "no such table: " + pair.table};
  return in_turn([&] { return schema_.alter_table(pair.command(), *t); });
}

void Executor::await_next_catalog(Version known) {
  cluster_.sleep(kMillisecond);
  cluster_.refresh();
  if (cluster_.catalog()->version == known) cluster_.sleep(2 * kMillisecond);
}

Failure Executor::await_indexes(const std::string& table) {
  for (auto catalog = cluster_.catalog();; catalog = cluster_.catalog()) {
    const meta::Table* t = catalog->table(table);
    if (t == nullptr || std::ranges::all_of(t->ordered, &meta::OrderedIndex::ready))
      return requester_.await(catalog->version);
    if (requester_.is_interrupted())
      return {Error::cancelled, "interrupted; the index is still being built, and will be used when it is complete"};
    await_next_catalog(catalog->version);
  }
}

Failure Executor::await_columns(const std::string& table, Version after) {
  for (auto catalog = cluster_.catalog();; catalog = cluster_.catalog()) {
    const meta::Table* t = catalog->table(table);
    if (t == nullptr || last_storage_pass(*catalog, *t) <= after) return {};
    if (requester_.is_interrupted())
      return {Error::cancelled, "interrupted; the columns are still moving, and will arrive"};
    await_next_catalog(catalog->version);
  }
}

}  // namespace ndb::schema
