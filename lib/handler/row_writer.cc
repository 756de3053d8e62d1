#include "handler/row_writer.h"

#include "base/text.h"
#include "client/context.h"
#include "handler/write_effects.h"

namespace ndb::handler {

RowWriter::RowWriter(WriteBuffer& buffer, client::Table table, std::vector<TableId> read_tables)
    : buffer_(buffer),
      x_(buffer.transaction()),
      shared_table_(std::make_shared<Table>(x_, std::move(table))),
      table_(*shared_table_),
      read_tables_(std::move(read_tables)),
      refers_to_itself_(std::ranges::any_of(definition().foreign, [&](const meta::ForeignKey& key) {
        return same_name(key.parent, definition().name);
      })) {}

void RowWriter::set_policy(const WritePolicy& policy) {
  NDB_CHECK(policy.batches || !policy.late_inserts);
  NDB_CHECK(policy.batches || !policy.late_changes);
  NDB_CHECK(!policy.late_changes || !policy.skips_orphans);
  NDB_CHECK(!policy.sure_inserts || !policy.late_inserts);
  NDB_CHECK(!policy.outlasts || !policy.late_inserts);
  NDB_CHECK(!policy.outlasts || !policy.late_changes);
  policy_ = policy;
  if (refers_to_itself_ && !BatchOrder::can_follow(definition())) policy_.late_inserts = policy_.late_changes = false;
}

// A transaction that has left a row out relies on its duplicate, as InnoDB's does.
client::Lock RowWriter::conflict_lock() const {
  if (policy_.on_conflict == OnConflict::replace) return client::Lock::exclusive;
  if (policy_.on_conflict == OnConflict::fail) return client::Lock::none;
  if (!x_.options().lock_wait) return client::Lock::none;  // without a level, inserts wait for shared locks
  const bool commits_next = buffer_.is_autocommit() && !policy_.inserts_many;
  return commits_next ? client::Lock::none : client::Lock::shared;
}

Write RowWriter::make(Write::Operation operation, Bytes before, const RowOrigin& origin) {
  Write write{.operation = operation, .table = &table_, .origin = origin};
  if (policy_.outlasts) write.shared_table = shared_table_;
  store::KeyBuffer buffer;
  if (!before.empty()) write.old_key = table_.rows().shape().key_of(before, buffer);
  if (operation != Write::Operation::remove) write.conflict_lock = conflict_lock();
  return write;
}

Result<Verdict> RowWriter::submit(Write write, Bytes before) {
  Result<Verdict> verdict = buffer_.write(std::move(write), before);
  if (!verdict || !x_.writes().should_flush()) return verdict;
  if (Failure failure = buffer_.flush()) return failure;
  return verdict;
}

// ---- inserts

// The transaction has deleted the row with this key, and still has its lock.
bool RowWriter::refills_own_gap(Bytes image) const {
  if (!policy_.batches || definition().has_rules()) return false;
  store::KeyBuffer buffer;
  const OwnRows::Row* own = x_.writes().own(definition().id, table_.rows().shape().key_of(image, buffer));
  return own != nullptr && !own->has_value();
}

// Nothing can refuse a row without keys. Whoever locks such a table meets the transaction's earlier rows, and waits for
// it as in InnoDB; so only the first row has to be there before its statement ends.
bool RowWriter::cannot_collide(Bytes image) const {
  const meta::Table& table = definition();
  if (!policy_.batches || table.hidden_key() < 0 || table.has_rules() || table.disk.any()) return false;
  return x_.writes().changed(table.id) != nullptr && !may_move_in_index(table_.rows(), {}, image);
}

// Keys do not tell whether a CHECK or a running alteration refuses a row.
bool RowWriter::can_probe() const {
  if (!policy_.probes || policy_.on_conflict == OnConflict::fail) return false;
  if (!x_.options().lock_wait) return false;  // it cannot lock absent keys
  if (definition().alteration.target || !definition().checks.empty()) return false;
  return policy_.on_conflict == OnConflict::replace || policy_.inserts_many;
}

// Only a race or an old block of numbers can give a generated one to another row. The first probe tests the block.
ConflictProbe::ValueOf RowWriter::keys_of(const NewRow& row) const {
  const bool follows_own_row =
      policy_.outlasts && policy_.sure_inserts && x_.writes().changed(definition().id) != nullptr;
  const bool number_is_free = row.origin.generated && (has_probed_ || follows_own_row);
  return [this, &row, number_is_free](std::uint16_t place) {
    const meta::Column& column = definition().columns[place];
    if (column.hidden || std::ranges::count(fresh_columns_, place) != 0) return store::Value();
    if (column.auto_increment && number_is_free) return store::Value();
    return table_.rows().shape().get(row.image, place);
  };
}

Failure RowWriter::add_next_rows(const NextRows& next) {
  constexpr std::size_t kRowsProbedTogether = 1024;
  ConflictProbe& probe = table_.conflicts();
  return next([&](const ConflictProbe::ValueOf& later) {
    probe.add(later);
    return probe.added() < kRowsProbedTogether;
  });
}

// Whether its keys are locked and free, and its parents are locked. The first row goes alone, as in forecast().
Result<bool> RowWriter::is_sure(const NewRow& row, const NextRows& next) {
  constexpr std::size_t kFutileProbesMax = 2;  // a trigger may change the keys that the statement gives
  if (row.needs_verdict || !x_.options().lock_wait) return false;
  if (definition().alteration.target || !definition().checks.empty()) return false;
  if (!definition().foreign.empty()) {
    if (!x_.checks_foreign_keys()) return false;
    if (policy_.on_conflict == OnConflict::replace) return false;  // its probe locks only some of the parents
  }
  ConflictProbe& probe = table_.conflicts();
  probe.include_parents();
  if (!probe.knows_all_parents()) return false;
  const ConflictProbe::ValueOf keys = keys_of(row);
  const auto is_known_to_fit = [&] {
    const ConflictProbe::Forecast fate = probe.forecast(keys);
    if (!fate.is_known || fate.duplicate_key) return false;
    return probe.has_parents([&](std::uint16_t column) { return table_.rows().shape().get(row.image, column); });
  };
  const bool is_first = !std::exchange(has_probed_, true);
  if (is_known_to_fit()) {
    futile_probes_ = 0;
    return true;
  }
  if (policy_.on_conflict != OnConflict::fail) return false;  // forecast() has probed
  if (is_first || !next || !policy_.inserts_many || futile_probes_ == kFutileProbesMax) return false;
  probe.drop_added();
  probe.add(keys);
  if (Failure failure = add_next_rows(next)) return failure;
  if (probe.added() == 1) return false;
  futile_probes_++;
  if (Failure failure = buffer_.attempt([&] { return probe.reserve_added(); })) return failure;
  return is_known_to_fit();
}

Result<ConflictProbe::Forecast> RowWriter::forecast(const NewRow& row, const NextRows& next) {
  if (!can_probe()) return ConflictProbe::Forecast();
  const bool ignores = policy_.on_conflict == OnConflict::ignore;
  ConflictProbe& probe = table_.conflicts();
  if (ignores) probe.expect_ignore();
  probe.include_parents();
  const ConflictProbe::ValueOf keys = keys_of(row);
  const bool is_first = !std::exchange(has_probed_, true);
  if (const ConflictProbe::Forecast known = probe.forecast(keys); known.is_known) {
    if (ignores || !known.duplicate_key) return known;
    if (!probe.may_lack_parent_before(*known.duplicate_key, row.image)) return known;
  }

  probe.drop_added();
  probe.add(keys);
  // The first row goes alone, so two statements with the same rows take turns instead of meeting in a deadlock.
  if (next && (policy_.late_inserts || policy_.sure_inserts) && !is_first) {
    if (Failure failure = add_next_rows(next)) return failure;
  }
  if (ignores && probe.added() == 1) return ConflictProbe::Forecast();  // an insert finds out as quickly
  if (Failure failure = buffer_.attempt([&] { return probe.lock_added(); })) return failure;
  return probe.forecast(keys);
}

bool RowWriter::may_be_skipped_as_orphan(Bytes image) {
  if (!policy_.skips_orphans || definition().foreign.empty() || !x_.checks_foreign_keys()) return false;
  if (policy_.on_conflict != OnConflict::ignore) return true;  // the probe has not looked for parents
  return !table_.conflicts().has_parents(
      [&](std::uint16_t column) { return table_.rows().shape().get(image, column); });
}

WriteKind RowWriter::kind_of_insert(const NewRow& row, bool has_free_keys) {
  if (!policy_.late_inserts) return WriteKind::immediate;
  if (policy_.on_conflict == OnConflict::fail) return row.needs_verdict ? WriteKind::immediate : WriteKind::independent;
  if (!has_free_keys || may_be_skipped_as_orphan(row.image)) return WriteKind::immediate;
  if (!policy_.inserts_many && !definition().foreign.empty()) return WriteKind::immediate;
  return WriteKind::ordered;  // a later row may update or replace this one
}

Result<Verdict> RowWriter::insert(NewRow row, const NextRows& next) {
  NDB_CHECK(!row.image.empty());
  Write write = make(Write::Operation::insert, {}, row.origin);
  if (refills_own_gap(row.image) || (!policy_.inserts_many && cannot_collide(row.image))) {
    const bool may_wait = may_move_in_index(table_.rows(), {}, row.image);
    write.kind = may_wait ? WriteKind::independent : WriteKind::unconditional;
    write.image = std::move(row.image);
    return submit(std::move(write), {});
  }
  const Result<ConflictProbe::Forecast> fate = forecast(row, next);
  if (!fate) return fate.failure();
  if (const std::optional<KeyId> key = fate->duplicate_key) {
    write.image = std::move(row.image);
    const bool changes_duplicate = policy_.on_conflict == OnConflict::replace;  // IGNORE skips the row in either case
    if (changes_duplicate && table_.conflicts().may_lack_parent_before(*key, write.image))
      return submit(std::move(write), {});
    const Error error = *key == kPrimaryKeyId ? Error::row_exists : Error::unique_violation;
    Refusal refusal{std::move(write), {error, {}}, key};
    if (*key != kPrimaryKeyId &&
        x_.read_view().conflicts() != nullptr) {  // the row has passed its primary key on the way
      if (Failure conflict = x_.read_view().conflicts()->check_refused(refusal)) return conflict;
    }
    return Verdict(std::move(refusal));
  }
  const Result<bool> sure = policy_.sure_inserts ? is_sure(row, next) : false;
  if (!sure) return sure.failure();
  table_.conflicts().use_reserved(row.image);
  write.kind = *sure ? WriteKind::independent : kind_of_insert(row, fate->is_known);
  write.image = std::move(row.image);
  return submit(std::move(write), {});
}

// ---- updates and deletes

// The statement must not read what the cascades have yet to change.
WriteKind RowWriter::kind_with_cascades(Write::Operation operation, bool is_leaf) {
  if (!policy_.late_changes) return WriteKind::immediate;
  const auto [known, is_new] = kinds_with_cascades_.try_emplace({operation, is_leaf}, WriteKind::immediate);
  if (!is_new) return known->second;
  const auto catalog = x_.cluster().catalog();
  const meta::Table& table = newest(table_.rows(), *catalog);
  const Reach reach = operation == Write::Operation::remove ? reach_of_deletes(*catalog, table, is_leaf)
                                                            : reach_of_updates(*catalog, table);
  if (reach && std::ranges::find_first_of(read_tables_, *reach) == read_tables_.end())
    known->second = WriteKind::cascading;
  return known->second;
}

// A cascade from a trigger or a function may have changed the row since the statement has read it.
Result<Verdict> RowWriter::update(Bytes before, Bytes after, const RowOrigin& origin) {
  NDB_CHECK(!before.empty());
  NDB_CHECK(!after.empty());
  if (definition().foreign.empty()) return update_current(before, after, origin);
  const store::RowShape& shape = table_.rows().shape();
  store::KeyBuffer buffer;
  const OwnRows::Row* own = x_.writes().own(definition().id, shape.key_of(before, buffer));
  if (own == nullptr || *own == before) return update_current(before, after, origin);
  const Result<std::string> merged = rebased(shape, before, after, *own);
  if (!merged) return merged.failure();
  return update_current(std::string(**own), *merged, origin);
}

Result<Verdict> RowWriter::update_current(Bytes before, Bytes after, const RowOrigin& origin) {
  Write write = make(Write::Operation::update, before, origin);
  write.image = after;
  if (!policy_.batches) return submit(std::move(write), before);
  UpdateEffect update = effect_of_update(x_, table_.rows(), before, after);
  write.patch = std::move(update.patch);
  switch (update.effect) {
    case Effect::none:
      write.kind = may_move_in_index(table_.rows(), before, after) ? WriteKind::independent : WriteKind::unconditional;
      break;
    case Effect::hidden:
      write.kind = WriteKind::independent;
      break;
    case Effect::refusable:
      write.kind = policy_.late_changes ? WriteKind::ordered : WriteKind::immediate;
      break;
    case Effect::cascading:
      write.kind = kind_with_cascades(write.operation);
      break;
    case Effect::unknown:
      break;
  }
  return submit(std::move(write), before);
}

WriteKind RowWriter::kind_of_parent_delete(Bytes before, const NextImages& next_locked) {
  const WriteKind kind = kind_with_cascades(Write::Operation::remove);
  if (kind != WriteKind::immediate || !refers_to_itself_ || !next_locked) return kind;
  const WriteKind of_leaf = kind_with_cascades(Write::Operation::remove, true);
  return of_leaf != kind && leaves_.is_leaf(before, next_locked) ? of_leaf : kind;
}

Result<Verdict> RowWriter::remove(Bytes before, const RowOrigin& origin, const NextImages& next_locked) {
  NDB_CHECK(!before.empty());
  Write write = make(Write::Operation::remove, before, origin);
  if (!definition().children.empty()) {
    write.kind = kind_of_parent_delete(before, next_locked);
  } else if (policy_.batches) {
    write.kind = definition().has_rules() ? WriteKind::independent : WriteKind::unconditional;
  }
  return submit(std::move(write), before);
}

}  // namespace ndb::handler
