#include "client/reads/snapshot.h"

#include "client/core.h"
#include "client/rebuilt_table.h"
#include "client/reads/leased_read.h"
#include "client/reads/table_lock_wait.h"
#include "client/replaced_columns.h"
#include "client/side_table.h"
#include "store/groups.h"

namespace ndb::client {

namespace {
Failure snapshot_is_closed() { return {Error::txn_aborted, "the snapshot is closed"}; }

Result<std::vector<std::string>> read_converted(Snapshot& snapshot, const RebuiltTable& rebuilt, const Table& present,
                                                std::span<const std::string> former_keys) {
  std::vector<std::string> keys;
  for (const std::string& former : former_keys) {
    Writer key;
    if (const Error e = rebuilt.convert_key(former, key); e != Error::ok) return e;
    keys.emplace_back(key.view());
  }
  auto images = snapshot.read_keys(present, keys);
  if (!images) return images;
  for (std::string& image : *images) {
    if (image.empty()) continue;
    Writer former;
    if (const Error e = rebuilt.convert_back(image, former); e != Error::ok) return e;
    image = former.view();
  }
  return images;
}

}  // namespace

Snapshot Cluster::snapshot_on_demand() {
  Snapshot s;
  s.core_ = core_;
  return s;
}

Result<Snapshot> Cluster::snapshot() {
  Snapshot s = snapshot_on_demand();
  if (Failure f = s.fix()) return f;
  return s;
}

Failure Snapshot::fix() { return await_moment(false); }

Failure Snapshot::await_moment(bool takes_proposal) {
  if (!open()) return snapshot_is_closed();
  if (epoch_ != 0) return {};
  Failure failure{Error::cancelled, {}};
  const auto ask = [&](ClientMachine& m) {
    if (id_ != 0) return m.snapshots().insist(id_);
    id_ = takes_proposal ? m.snapshots().propose(true) : m.snapshots().open();
    core_->name_user(m.snapshots().user(id_));
  };
  core_->exchange(ask, true, [&, known = number_] {
    const Snapshots& all = core_->machine().snapshots();
    const bool is_proposed = takes_proposal && all.is_proposed(id_) && all.number(id_) != known;
    if (all.opening(id_) && !is_proposed) return false;
    failure = all.failure(id_);
    number_ = all.number(id_);
    epoch_ = failure || is_proposed ? 0 : all.epoch(id_);
    return true;
  });
  if (failure) core_->with([&](ClientMachine& m) { m.snapshots().close(std::exchange(id_, 0)); });
  return failure;
}

Snapshot& Snapshot::operator=(Snapshot&& other) noexcept {
  if (this == &other) return *this;
  close();
  core_ = std::move(other.core_);
  expected_ = std::exchange(other.expected_, {});
  id_ = other.id_;
  number_ = other.number_;
  epoch_ = other.epoch_;
  return *this;
}

void Snapshot::close() {
  const auto end_all = [&](ClientMachine& m) {
    for (const Expected& e : expected_) {
      if (e.read != 0) m.snapshots().cancel(e.read);
    }
    if (id_ != 0) m.snapshots().close(id_);
  };
  if (core_ != nullptr && (id_ != 0 || !expected_.empty()) && !core_->inherited())
    detail::unless_broken([&] { core_->with(end_all); });
  expected_.clear();
  core_.reset();
}

void Snapshot::expect(const Table& t, Bytes key) {
  constexpr std::size_t kExpectedMax = 16;
  const auto is_same = [&](const Expected& e) { return e.table == t.id() && e.key.bytes == key; };
  if (!open() || !t.shape().valid_key(key) || std::ranges::any_of(expected_, is_same)) return;
  if (expected_.size() == kExpectedMax) {
    if (const ReadId read = expected_.front().read) core_->with([&](ClientMachine& m) { m.snapshots().cancel(read); });
    expected_.erase(expected_.begin());
  }
  expected_.push_back({t.id(), {t.shape().hash(key), std::string(key)}});
}

ReadId Snapshot::begin_read(Snapshots& all, TableId table, std::vector<Snapshots::Key> keys) {
  for (Expected& e : expected_) {
    if (e.read != 0 && e.number != number_) all.cancel(std::exchange(e.read, 0));  // of a proposal that has failed
  }
  const auto same = std::ranges::find_if(expected_, [&](const Expected& e) {
    return keys.size() == 1 && e.table == table && e.key.bytes == keys.front().bytes;
  });
  const ReadId begun = same != expected_.end() ? same->read : 0;
  if (same != expected_.end()) expected_.erase(same);
  if (begun != 0) return begun;
  for (Expected& e : expected_) {
    if (e.read == 0) e.read = all.read_along(id_, e.table, {e.key});
    e.number = number_;
  }
  return all.read(id_, table, std::move(keys));
}

Result<Snapshots::Images> Snapshot::read_once(const Table& t, std::span<const std::string> keys) {
  detail::Core& core = *core_;
  std::vector<Snapshots::Key> hashed;
  hashed.reserve(keys.size());
  for (const std::string& key : keys) {
    if (!t.shape().valid_key(key)) return {Error::bad_row_image, "a key that does not fit table '" + t.name() + "'"};
    hashed.push_back({t.shape().hash(key), key});
  }
  ReadId id = 0;
  std::optional<Result<Snapshots::Images>> images;
  core.exchange([&](ClientMachine& m) { id = begin_read(m.snapshots(), t.id(), std::move(hashed)); }, true,
                [&] {
                  Snapshots& all = core.machine().snapshots();
                  if (!images && all.answered(id)) {
                    images = all.take(id);
                    if (Failure outdated = check_replaced_columns(t, core.machine())) images = std::move(outdated);
                  }
                  return images.has_value();
                });
  if (!images) core.with([&](ClientMachine& m) { m.snapshots().cancel(id); });
  return std::move(images).value_or(Error::cancelled);
}

Result<std::vector<std::string>> Snapshot::read_keys(const Table& t, std::span<const std::string> keys) {
  if (!open()) return snapshot_is_closed();
  const auto read = [&] { return read_once(t, keys); };
  auto images = detail::read_when_unlocked(*core_, Cluster(core_), [&] { return read_early(read); });
  if (images || epoch_ == 0) return images;
  std::shared_ptr<const RebuiltTable> rebuilt;
  core_->with([&](ClientMachine& m) {
    if (m.follows_rebuilds()) rebuilt = RebuiltTable::find(*m.catalog(), t.id());
  });
  if (rebuilt == nullptr) return images;
  const Cluster cluster(core_);
  Table present;
  if (Failure f = cluster.open_table(*cluster.catalog(), rebuilt->present_id(), &present)) return f;
  return read_converted(*this, *rebuilt, present, keys);
}

Result<bool> Snapshot::read_key(const Table& t, Bytes key, std::string* image) {
  const auto read = [&]() -> Result<bool> {
    const std::string only(key);
    auto images = read_keys(t, {&only, 1});
    if (!images) return images.failure();
    if (images->front().empty()) return false;
    *image = std::move(images->front());
    return true;
  };
  const bool is_fixed = open() && epoch_ != 0;
  return is_fixed ? detail::read_leased(*core_, t, key, number_, image, read) : read();
}

Result<bool> Snapshot::read(const Table& t, Values key, std::string* image) {
  Writer encoded;
  if (const Error e = t.shape().encode_key(key, encoded); e != Error::ok) return e;
  return read_key(t, encoded.view(), image);
}

Result<Scan> Snapshot::scan(const Table& t, ScanOptions options) {
  return read_early([&] {
    options.snapshot = number_;
    if (options.groups && options.groups->size() != 0) options.groups->clear();  // of a proposal that has failed
    return Cluster(core_).scan_fragments(t, epoch_ != 0 ? std::move(options) : options);
  });
}

Result<std::uint64_t> Snapshot::count(const Table& t, std::string filter) {
  return read_early([&] { return Cluster(core_).count_fragments(t, {.filter = filter, .snapshot = number_}); });
}

Failure Snapshot::read_value(const Table& t, const Value& value, const std::function<void(Bytes)>& take) {
  if (Failure f = fix()) return f;
  Cluster cluster(core_);
  return SideTable(cluster, t).read(value, take, *this);
}

}  // namespace ndb::client
