#include "client/snapshot.h"

#include "client/core.h"
#include "client/side_table.h"

namespace ndb::client {

namespace {
Failure snapshot_is_closed() { return {Error::txn_aborted, "the snapshot is closed"}; }
}  // namespace

Result<Snapshot> Cluster::snapshot() {
  Snapshot s;
  s.core_ = core_;
  core_->with([&](ClientMachine& m) { s.id_ = m.snapshots().open(); });
  Failure failure;
  core_->wait(kNever, [&] {
    const Snapshots& all = core_->machine().snapshots();
    if (all.opening(s.id_)) return false;
    failure = all.failure(s.id_);
    s.number_ = all.number(s.id_);
    s.epoch_ = all.epoch(s.id_);
    return true;
  });
  if (failure) return failure;
  return s;
}

Snapshot& Snapshot::operator=(Snapshot&& other) noexcept {
  if (this == &other) return *this;
  close();
  core_ = std::move(other.core_);
  id_ = other.id_;
  number_ = other.number_;
  epoch_ = other.epoch_;
  return *this;
}

void Snapshot::close() {
  if (core_ != nullptr && !core_->inherited())
    detail::unless_broken([&] { core_->with([&](ClientMachine& m) { m.snapshots().close(id_); }); });
  core_.reset();
}

Result<std::vector<std::string>> Snapshot::read_keys(const Table& t, std::span<const std::string> keys) {
  if (!open()) return snapshot_is_closed();
  std::vector<Snapshots::Key> hashed;
  hashed.reserve(keys.size());
  for (const std::string& key : keys) {
    if (!t.shape().valid_key(key)) return {Error::bad_row_image, "a key that does not fit table '" + t.name() + "'"};
    hashed.push_back({t.shape().hash(key), key});
  }
  ReadId id = 0;
  core_->with([&](ClientMachine& m) { id = m.snapshots().read(id_, t.id(), std::move(hashed)); });
  std::optional<Result<Snapshots::Images>> images;
  core_->wait(kNever, [&] {
    Snapshots& all = core_->machine().snapshots();
    if (!images && all.answered(id)) images = all.take(id);
    return images.has_value();
  });
  return std::move(images).value_or(Error::internal);
}

Result<bool> Snapshot::read_key(const Table& t, Bytes key, std::string* image) {
  const std::string only(key);
  auto images = read_keys(t, {&only, 1});
  if (!images) return images.failure();
  if (images->front().empty()) return false;
  *image = std::move(images->front());
  return true;
}

Result<bool> Snapshot::read(const Table& t, Values key, std::string* image) {
  Writer encoded;
  if (const Error e = t.shape().encode_key(key, encoded); e != Error::ok) return e;
  return read_key(t, encoded.view(), image);
}

Result<Scan> Snapshot::scan(const Table& t, ScanOptions options) {
  if (!open()) return snapshot_is_closed();
  options.snapshot = number_;
  return Cluster(core_).scan(t, std::move(options));
}

Result<std::uint64_t> Snapshot::count(const Table& t, std::string filter) {
  if (!open()) return snapshot_is_closed();
  return Cluster(core_).count_rows(t, {.filter = std::move(filter), .snapshot = number_});
}

Failure Snapshot::read_value(const Table& t, const Value& value, const std::function<void(Bytes)>& take) {
  if (!open()) return snapshot_is_closed();
  Cluster cluster(core_);
  return SideTable(cluster, t).read(value, take, *this);
}

}  // namespace ndb::client
