// Inserts that give way to a row with the same primary key, or with the same value in a unique index.
#include "client/cluster.h"
#include "client/filled_columns.h"
#include "client/numbers.h"
#include "client/constraints/conflict_search.h"
#include "wire/messages.h"

namespace ndb::client {

namespace {

// The column in which a new row gets a number. It may be a hidden key, which the row leaves out.
std::optional<std::uint16_t> generated_column(const Table& t, Values row) {
  const auto column = Numbers::column_of(t.definition());
  if (!column || t.definition().side == 0) return {};
  const std::vector<Value> all = with_all_columns(t.definition(), row);
  return !all.empty() && all[*column].is_null() ? column : std::nullopt;
}

Result<bool> read_holder(Transaction& x, const Table& t, KeyId key, const ConflictSearch& search, std::string* row) {
  store::KeyBuffer buffer;
  if (key == kPrimaryKeyId) return x.read_key(t, t.shape().key_of(search.image, buffer), row, search.lock);
  const auto values = unique_values(t, key - 1, search.image);
  if (!values) return false;
  return x.read_unique(t, key - 1, *values, row, search.lock);
}

// Locks and reads the row that keeps `image` from being inserted.
Result<bool> lock_rival(Transaction& x, const Table& t, Bytes image, Lock lock, std::string* rival) {
  const ConflictSearch search{.image = image, .lock = lock};
  const auto conflict = find_conflict(t, all_keys_of(t), search, [&](KeyId key) -> Result<KeyHolders> {
    const Result<bool> found = read_holder(x, t, key, search, rival);
    if (!found) return found.failure();
    if (!*found) return KeyHolders();
    store::KeyBuffer buffer;
    return KeyHolders{std::string(t.shape().key_of(*rival, buffer))};
  });
  if (!conflict) return conflict.failure();
  return conflict->has_value();
}

}  // namespace

// True: the rival has the number that was generated for the row, and payload_ has another one now.
Result<bool> Transaction::renumber(const Table& t, Values row, Bytes rival) {
  const auto column = generated_column(t, row);
  if (!column || t.shape().get(rival, *column).u != t.shape().get(payload_.view(), *column).u) return false;
  Cluster cluster(core_);
  payload_.clear();
  Failure f = Numbers(cluster, t, *column).recover();
  if (!f) f = encode(t, row, true, payload_);
  return f ? Result<bool>(refuse(std::move(f))) : true;
}

// False: it has met another row, and changed nothing.
Result<bool> Transaction::try_insert(const Table& t, Bytes image) {
  const Result<Mark> before = mark();
  if (!before) return before.failure();
  store::KeyBuffer buffer;
  Failure f = add(wire::Op::insert, t, t.shape().key_of(image, buffer), image);
  if (!f) f = execute();
  (void)release(*before);
  if (!f) return true;
  if (!is_duplicate(f.error)) return refuse(std::move(f));
  if (open()) return false;
  return failure_ = {Error::row_changed, {}};  // the whole transaction has to be repeated
}

Result<bool> Transaction::insert_or_ignore(const Table& t, Values row) {
  if (Failure f = execute()) return f;
  payload_.clear();
  if (Failure f = encode(t, row, true, payload_)) return refuse(std::move(f));
  for (int races = 0; races < kConflictRetriesMax; races++) {
    Result<bool> inserted = try_insert(t, payload_.view());
    if (!inserted || *inserted || !generated_column(t, row)) return inserted;
    std::string rival;
    Result<bool> found = lock_rival(*this, t, payload_.view(), Lock::shared, &rival);
    if (!found) return found;
    if (Result<bool> again = *found ? renumber(t, row, rival) : true; !again || !*again) return again;
  }
  return refuse({Error::row_changed, {}});
}

Result<bool> Transaction::insert_or_update(const Table& t, Values row, Changes changes) {
  return insert_or_update(t, row, [&](Bytes) { return std::vector(changes.begin(), changes.end()); });
}

// It looks first: a failed insert may keep a lock in one index, while another upsert holds the row and waits for it.
Result<bool> Transaction::insert_or_update(const Table& t, Values row, const ChangesOf& changes_of) {
  if (Failure f = execute()) return f;
  payload_.clear();
  if (Failure f = encode(t, row, true, payload_)) return refuse(std::move(f));
  for (int races = 0; races < kConflictRetriesMax; races++) {
    std::string rival;
    Result<bool> found = lock_rival(*this, t, payload_.view(), Lock::exclusive, &rival);
    if (!found) return found;
    if (!*found) {
      if (Result<bool> inserted = try_insert(t, payload_.view()); !inserted || *inserted) return inserted;
      continue;
    }
    Result<bool> renumbered = renumber(t, row, rival);
    if (!renumbered) return renumbered;
    if (*renumbered) continue;
    std::vector<Value> key;
    for (const std::uint16_t c : t.definition().primary_key) key.push_back(t.shape().get(rival, c));
    const auto changes = changes_of(rival);
    Failure f = changes.empty() ? Failure{} : update(t, key, changes);
    if (!f) f = execute();
    payload_.clear();
    payload_.raw(rival);
    return f ? Result<bool>(f) : false;
  }
  return refuse({Error::row_changed, {}});
}

}  // namespace ndb::client
