// Rows by the values of a unique index.
#include <algorithm>

#include "client/any_key.h"
#include "client/cluster.h"
#include "client/constraints/unique_key.h"
#include "client/reads/snapshot.h"
#include "wire/messages.h"

namespace ndb::client {

namespace {

// Whether the row has these values, which are the key of its index row.
bool has(const Table& t, std::size_t index, Bytes image, Bytes index_key) {
  const auto key = unique_key(t, index, image);
  return key && t.unique()[index].shape().same_key(*key, index_key);
}

}  // namespace

std::string any_key(const meta::Table& t, std::uint64_t seed) {
  Writer key;
  for (const std::uint16_t k : t.primary_key) {
    const meta::Column& c = t.columns[k];
    const bool variable = store::is_variable(c);
    const std::string filler(variable ? std::min(c.length, 1u) : store::stored_bytes(c), static_cast<char>(seed));
    variable ? key.bytes16(filler) : key.raw(filler);
  }
  return std::string(key.view());
}

std::string key_beside(const Table& t, const meta::Table& other, std::uint64_t hash) {
  constexpr std::uint64_t kTriesMax = 16;
  const FragmentId wanted = other.distribution.map[meta::bucket_of(hash)];
  for (std::uint64_t tries = 1;; tries++) {
    std::string key = any_key(t.definition(), hash + tries);
    if (tries == kTriesMax || t.definition().distribution.map[meta::bucket_of(t.shape().hash(key))] == wanted)
      return key;
  }
}

// False: the index has no such row. Otherwise *row_key is the primary key that it names.
Result<bool> Transaction::read_index_row(const Table& t, std::size_t index, Bytes key, wire::Op op, Writer* row_key,
                                         Wait wait) {
  const Table& hidden = t.unique()[index];
  if (Failure f = execute()) return f;  // the index rows of what is collected follow its request
  // The first operation names the anchor. An index may be dropped at any moment, so that has to be the table.
  if (id_.number == 0) {
    if (Failure f = add(wire::Op::read, t, key_beside(t, hidden.definition(), hidden.shape().hash(key)))) return f;
  }
  std::string row;
  Error last = Error::ok;
  Failure f = add(op, hidden, key, {}, flags_of_lock(wait));
  if (!f) f = execute([&](Error e, Bytes found) { row = (last = e) == Error::ok ? found : Bytes(); });
  if (f) return f;
  if (last == Error::lock_timeout && wait == Wait::refuse) return Error::row_locked;
  if (row.empty()) return false;
  if (Error e = key_in(t, index, row, row_key); e != Error::ok) return Failure{e, {}};
  return true;
}

Result<bool> Transaction::read_unique(const Table& t, std::size_t index, Values values, std::string* image, Lock lock) {
  Writer index_key, key;
  if (Error e = encode_unique_key(t, index, values, index_key); e != Error::ok) return refuse({e, {}});
  const wire::Op op = lock == Lock::exclusive ? wire::Op::read_exclusive : wire::Op::read_shared;
  const Result<bool> found = read_index_row(t, index, index_key.view(), op, &key);
  return found && *found ? read_key(t, key.view(), image, lock) : found;
}

// It leaves the index row alone: that lock would hold up the owner of a row that is skipped.
Result<bool> Transaction::read_unique(const Table& t, std::size_t index, Values values, std::string* image, Lock lock,
                                      Wait wait) {
  constexpr int kLooksMax = 3;
  if (wait == Wait::wait) return read_unique(t, index, values, image, lock);
  Writer index_key;
  if (Error e = encode_unique_key(t, index, values, index_key); e != Error::ok) return refuse({e, {}});
  for (int looks = 0; looks < kLooksMax; looks++) {
    Writer key;
    Result<bool> found = read_index_row(t, index, index_key.view(), wire::Op::read, &key);
    if (found && !*found && wait == Wait::refuse) {  // another transaction may be inserting the value, now or later
      const wire::Op op = lock == Lock::exclusive ? wire::Op::read_exclusive : wire::Op::read_shared;
      found = read_index_row(t, index, index_key.view(), op, &key, wait);
    }
    if (found && *found) found = read_key(t, key.view(), image, lock, wait);
    if (!found || !*found || has(t, index, *image, index_key.view())) return found;
  }
  return wait == Wait::skip ? Result<bool>(false) : Error::row_locked;  // others keep passing the value on
}

Result<bool> Snapshot::read_unique(const Table& t, std::size_t index, Values values, std::string* image) {
  Writer key;
  if (Error e = encode_unique_key(t, index, values, key); e != Error::ok) return Failure{e, {}};
  std::string row;
  auto found = read_key(t.unique()[index], key.view(), &row);
  if (!found || !*found) return found;
  key.clear();
  if (Error e = key_in(t, index, row, &key); e != Error::ok) return Failure{e, {}};
  return read_key(t, key.view(), image);
}

Result<bool> Cluster::read_unique(const Table& t, std::size_t index, Values values, std::string* image) {
  Writer index_key, key;
  if (Error e = encode_unique_key(t, index, values, index_key); e != Error::ok) return Failure{e, {}};
  const Table& hidden = t.unique()[index];
  std::string row;
  auto found = read(hidden, index_key.view(), &row);
  if (!found || !*found) return found;
  if (Error e = key_in(t, index, row, &key); e != Error::ok) return Failure{e, {}};
  found = read(t, key.view(), image);
  if (!found || (*found && has(t, index, *image, index_key.view()))) return found;
  // Another client is changing it at this moment.
  Failure failed = run([&](Transaction& x) -> Failure {
    found = x.read_unique(t, index, values, image, Lock::shared);
    return found ? x.commit(false) : found.failure();
  });
  if (failed) return failed;
  return found;
}

Result<bool> Cluster::read_unique_settled(const Table& t, std::size_t index, Values values, std::string* image) {
  Writer key;
  if (Error e = encode_unique_key(t, index, values, key); e != Error::ok) return e;
  Transaction x = begin();
  Error result = Error::row_changed;
  Failure f = x.add(wire::Op::read, t.unique()[index], key.view(), {}, wire::kFollows | wire::kSettled);
  if (!f) f = x.send(wire::kCommit, [&](Error e, Bytes row) { result = e, image->assign(row); });
  if (f) return f;
  if (result == Error::no_such_row) return false;
  return result == Error::ok && has(t, index, *image, key.view()) ? Result<bool>(true) : Error::row_changed;
}

}  // namespace ndb::client
