#include "handler/snapshot_conflicts.h"

#include "handler/row_hash.h"
#include "handler/write.h"

namespace ndb::handler {
namespace {

constexpr std::size_t kUnfetchedMax = 4096;

std::string fingerprint_of(const client::Table& table, Bytes image) {
  std::string bytes(sizeof(std::uint64_t), '\0');
  save(bytes.data(), hash_of_values(table.shape(), image));
  return bytes;
}

// Empty: the write keeps its key, or gets one that no row can have had.
Bytes reusable_new_key(const Write& write, store::KeyBuffer& buffer) {
  if (write.image.empty()) return {};
  const client::Table& table = write.table->rows();
  const Bytes key = table.shape().key_of(write.image, buffer);
  if (!write.is_insert()) return table.shape().same_key(write.old_key, key) ? Bytes() : key;
  for (const std::uint16_t place : table.definition().primary_key) {
    const meta::Column& column = table.definition().columns[place];
    if (place == table.definition().hidden_key()) return {};
    if (column.auto_increment && write.origin.generated) return {};
  }
  return key;
}

// InnoDB names the table of the write, even if a parent or a child has changed.
Failure blamed_on(const Write& write, const Failure& failure) {
  return failure.error == kSnapshotConflict ? snapshot_conflict(write.table->rows()) : failure;
}

}  // namespace

Failure snapshot_conflict(const client::Table& table) {
  const std::string database = table.definition().database + ".";
  return {kSnapshotConflict, table.name().substr(table.name().starts_with(database) ? database.size() : 0)};
}

bool SnapshotConflicts::is_verified(const client::Table& table, Bytes key) const {
  return table.definition().owner != 0 || verified_.find(table, key, client::Lock::shared) != nullptr;
}

// ---- reads

void SnapshotConflicts::note_read(const client::Table& table, Bytes key, Bytes image) {
  fingerprints_.add(table, key, client::Lock::shared, fingerprint_of(table, image));
}

void SnapshotConflicts::note_lock(const client::Table& table, Bytes key) {
  if (is_verified(table, key) || fingerprints_.find(table, key, client::Lock::shared) != nullptr) return;
  std::vector<std::string>& keys = unfetched_[table.id()];
  if (keys.size() < kUnfetchedMax) keys.emplace_back(key);
}

Failure SnapshotConflicts::check_locked(const client::Table& table, Bytes key, Bytes image) {
  if (image.empty() && !x_.locks_ranges()) return {};
  if (is_verified(table, key) || x_.writes().own(table.id(), key) != nullptr) return {};
  if (fingerprints_.find(table, key, client::Lock::shared) == nullptr) {
    std::vector<std::string> keys = std::exchange(unfetched_[table.id()], {});
    if (keys.empty() || keys.back() != key) keys.emplace_back(key);  // a full cache keeps the last one
    const auto images = x_.read_view().committed().read_keys(table, keys);
    if (!images) return images.failure();
    for (std::size_t i = 0; i < keys.size(); i++) note_read(table, keys[i], (*images)[i]);
  }
  const std::string* in_snapshot = fingerprints_.find(table, key, client::Lock::shared);
  NDB_CHECK(in_snapshot != nullptr);
  if (*in_snapshot != fingerprint_of(table, image)) return snapshot_conflict(table);
  verified_.add(table, key, client::Lock::shared, {});
  return {};
}

// ---- writes

void SnapshotConflicts::add(KeysByTable& to, const client::Table& table, Bytes key) const {
  if (key.empty() || is_verified(table, key)) return;
  if (!to.contains(table.id())) to.emplace(table.id(), Keys{table});
  to.at(table.id()).keys.emplace(key);
}

// `before`: the row's old image, if its unchanged references are not tested again.
void SnapshotConflicts::suspect_parents(const Write& write, Bytes before) {
  if (!x_.checks_foreign_keys()) return;
  const client::Table& child = write.table->rows();
  const auto stays = [&](std::uint16_t column) { return same_value(child.shape(), before, write.image, column); };
  const client::TableRules* rules = child.definition().foreign.empty() ? nullptr : x_.writes().rules_of(child);
  if (rules == nullptr) return;
  for (const client::Reference& reference : rules->parents) {
    if (reference.pending || reference.keyed != reference.parent) continue;
    if (!before.empty() && std::ranges::all_of(reference.key->columns, stays)) continue;
    client::Table& parent = parents_[reference.key->parent];
    if (!parent) {
      const Result<client::Table> known = x_.cluster().known_table(reference.key->parent);
      if (!known) continue;
      parent = *known;
    }
    const std::optional<client::RowName> name = reference.parent_of(rules->shape, write.image);
    if (!name || name->key.empty()) continue;
    if (x_.writes().own(parent.id(), name->key) == nullptr) add(suspects_, parent, name->key);
  }
}

void SnapshotConflicts::note_update(const Write& update, Bytes before) {
  store::KeyBuffer buffer;
  const bool keeps_key = reusable_new_key(update, buffer).empty();
  suspect_parents(update, keeps_key ? before : Bytes());
}

void SnapshotConflicts::note_cascade(const client::Table& table, Bytes key) {
  if (x_.writes().own(table.id(), key) == nullptr) add(suspects_, table, key);
}

// A new key was free, or this transaction had freed it. So only a key that the snapshot has can be in conflict.
Failure SnapshotConflicts::check_applied(std::span<const Write> writes) {
  KeysByTable new_keys;
  store::KeyBuffer buffer;
  for (const Write& write : writes) {
    add(new_keys, write.table->rows(), reusable_new_key(write, buffer));
    if (write.is_insert()) suspect_parents(write, {});
  }
  for (const auto& [id, rows] : new_keys) {
    const std::vector<std::string> keys(rows.keys.begin(), rows.keys.end());
    const auto images = x_.read_view().committed().read_keys(rows.table, keys);
    if (images.error() == Error::snapshot_table_changed) continue;  // InnoDB inserts into a new table, too
    if (!images) return images.failure();
    for (std::size_t i = 0; i < keys.size(); i++) {
      if (!(*images)[i].empty()) add(suspects_, rows.table, keys[i]);
    }
  }
  return blamed_on(writes.front(), check_suspects());
}

Failure SnapshotConflicts::check_refused(const Refusal& refusal) {
  const Write& write = refusal.write;
  if (refusal.duplicate_key) {
    suspects_.clear();
  } else if (write.is_insert()) {
    suspect_parents(write, {});
  }
  store::KeyBuffer buffer;
  add(suspects_, write.table->rows(), reusable_new_key(write, buffer));
  Failure failure = blamed_on(write, check_suspects());
  verified_.clear();  // a refused write need not have locked these rows
  return failure;
}

Failure SnapshotConflicts::check_suspects() {
  for (const auto& [id, rows] : std::exchange(suspects_, {})) {
    const std::vector<std::string> keys(rows.keys.begin(), rows.keys.end());
    const auto then = x_.read_view().committed().read_keys(rows.table, keys);
    if (then.error() == Error::snapshot_table_changed) continue;
    if (!then) return then.failure();
    const auto now = x_.read_view().newest().read_keys(rows.table, keys);
    if (!now) return now.failure();
    for (std::size_t i = 0; i < keys.size(); i++) {
      if (!has_same_values(rows.table.shape(), (*then)[i], (*now)[i])) return snapshot_conflict(rows.table);
    }
    for (const std::string& key : keys) verified_.add(rows.table, key, client::Lock::shared, {});
  }
  return {};
}

}  // namespace ndb::handler
