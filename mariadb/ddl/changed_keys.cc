#include "changed_keys.h"

#include "client/feed_reader.h"
#include "connections.h"
#include "guard.h"
#include "os/memory_limit.h"

namespace ndb::mariadb {

std::uint64_t key_set_bytes_max() {
  constexpr std::uint64_t kSharesOfServer = 8;
  return os::memory_limit(false) / kSharesOfServer;
}

Failure too_many_keys() {
  return {Error::illegal_change,
          "the keys that an online copy of this table must remember exceed the server's memory; use LOCK=SHARED"};
}

ChangedKeys::ChangedKeys(client::Table table, Epoch after) : table_(std::move(table)) {
  thread_ = std::jthread([this, after](const std::stop_token& stop) {
    Failure failure{Error::os_failed, "the thread that follows the table's writers has failed"};
    contain([&] { failure = follow(stop, after); });
    if (failure.error == Error::feed_gap) {
      failure = {Error::illegal_change,
                 "the redo logs have lost changes that the online copy needs; enlarge them, or use LOCK=SHARED"};
    }
    const std::lock_guard lock(mutex_);
    failure_ = std::move(failure);
    advanced_.notify_all();
  });
}

Failure ChangedKeys::follow(const std::stop_token& stop, Epoch after) {
  constexpr Time kDurableEvery = 100 * kMillisecond;
  const auto cluster = private_connection();
  if (!cluster) return cluster.failure();
  client::Feed feed =
      (*cluster)->feed({.after = after, .tables = {table_.name()}, .interval = kDurableEvery, .runs = true});
  while (!stop.stop_requested()) {
    const Result<const feed::Batch*> batch = feed.next(kMillisecond);
    if (!batch) return batch.failure();
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_awaited_, false)) feed.reader().find_head();
    if (*batch == nullptr) continue;
    if (Failure failure = note(**batch)) return failure;
  }
  return {Error::cancelled, {}};
}

Failure ChangedKeys::note(const feed::Batch& batch) {
  store::KeyBuffer buffer;
  const auto add = [&](const feed::Change& change) {
    const Bytes key = change.key(buffer);
    const auto [entry, is_new] = entries_.try_emplace(table_.shape().identity(key), Entry{std::string(key)});
    entry->second.epoch = std::max(entry->second.epoch, change.epoch);
    if (is_new) bytes_ += kKeyEntryBytes + entry->first.size() + key.size();
  };
  for (const feed::Change& change : batch.changes) {
    if (change.operation >= feed::Operation::define || change.table->definition->id != table_.id()) continue;
    if (change.run.empty()) {
      add(change);
    } else {
      for (feed::Change row = change; row.next_of_run();) add(row);
    }
  }
  if (bytes_ > bytes_max_) return too_many_keys();
  reached_ = batch.epoch;
  advanced_.notify_all();
  return {};
}

Failure ChangedKeys::await(Epoch epoch, const std::function<bool()>& interrupted) {
  constexpr std::chrono::milliseconds kLookEvery(100);
  std::unique_lock lock(mutex_);
  Time deadline = os::monotonic_now() + limits::kClientDeadline;
  if (reached_ != 0) is_awaited_ = true;  // a new reader asks by itself
  while (reached_ < epoch && !failure_) {
    if (interrupted()) return {Error::cancelled, {}};
    if (os::monotonic_now() >= deadline) return {Error::timed_out, "the change feed does not advance"};
    const Epoch before = reached_;
    advanced_.wait_for(lock, kLookEvery);
    if (reached_ != before) deadline = os::monotonic_now() + limits::kClientDeadline;
  }
  return failure_;
}

ChangedKeys::Keys ChangedKeys::take(Epoch epoch) {
  const std::lock_guard lock(mutex_);
  Keys keys;
  for (const auto& [identity, entry] : entries_) keys.emplace(identity, entry.key);
  std::erase_if(entries_, [&](const auto& entry) { return entry.second.epoch <= epoch; });
  bytes_ = 0;
  return keys;
}

std::size_t ChangedKeys::size() const {
  const std::lock_guard lock(mutex_);
  return entries_.size();
}

}  // namespace ndb::mariadb
