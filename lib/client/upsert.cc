// Inserts that give way to a row with the same primary key, or with the same value in a unique index.
#include "client/cluster.h"
#include "client/numbers.h"
#include "client/constraints/unique_key.h"
#include "meta/features.h"

namespace ndb::client {

namespace {

bool undoes_inserts(const Cluster& cluster) { return cluster.catalog()->feature_level >= meta::kLevelWithMarks; }

// The column in which a new row gets a number. It may be a hidden key, which the row leaves out.
std::optional<std::uint16_t> generated_column(const Table& t, Values row) {
  const auto column = Numbers::column_of(t.definition());
  if (!column || t.definition().side == 0) return {};
  const int hidden = row.size() < t.definition().columns.size() ? t.definition().hidden_key() : -1;
  return *column == hidden || row[*column - (hidden >= 0 && hidden < *column ? 1u : 0u)].is_null() ? column
                                                                                                   : std::nullopt;
}

// Locks the row that keeps `image` from being inserted: by its key, else by the first unique index that has one.
Result<bool> lock_rival(Transaction& x, const Table& t, Bytes image, Lock lock, std::string* rival) {
  store::KeyBuffer buffer;
  Result<bool> found = x.read_key(t, t.shape().key_of(image, buffer), rival, lock);
  for (std::size_t i = 0; found && !*found && i < t.unique().size(); i++) {
    if (const auto values = unique_values(t, i, image)) found = x.read_unique(t, i, *values, rival, lock);
  }
  return found;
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
  const Result<Mark> before = undoes_inserts(Cluster(core_)) ? mark() : Error::no_marks;
  store::KeyBuffer buffer;
  Failure f = add(wire::Op::insert, t, t.shape().key_of(image, buffer), image);
  if (!f) f = execute();
  if (before) (void)release(*before);
  if (!f) return true;
  if (!is_duplicate(f.error)) return refuse(std::move(f));
  if (open()) return false;
  return failure_ = {Error::row_changed, {}};  // without marks, the whole transaction has to be repeated
}

Result<bool> Transaction::insert_or_ignore(const Table& t, Values row) {
  if (Failure f = execute()) return f;
  payload_.clear();
  if (Failure f = encode(t, row, true, payload_)) return refuse(std::move(f));
  const bool tries_first = undoes_inserts(Cluster(core_));
  for (int races = 0; races < kConflictRetriesMax; races++) {
    if (tries_first) {
      Result<bool> inserted = try_insert(t, payload_.view());
      if (!inserted || *inserted || !generated_column(t, row)) return inserted;
    }
    std::string rival;
    Result<bool> found = lock_rival(*this, t, payload_.view(), Lock::shared, &rival);
    if (!found) return found;
    if (!*found && !tries_first) return try_insert(t, payload_.view());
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
