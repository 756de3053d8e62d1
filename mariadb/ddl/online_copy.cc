#include "online_copy.h"

#include "client/retry.h"
#include "errors.h"
#include "session.h"
#include "stop_points.h"
#include "store/long_value.h"
#include "table_writer.h"

namespace ndb::mariadb {
namespace {

// Each pass waits for the feed, so the copy cannot run further ahead of that in the redo logs.
constexpr std::uint64_t kScannedBytesOfPass = std::uint64_t{16} << 20;
constexpr std::size_t kKeysReadTogether = 256;
constexpr std::size_t kKeysOfLastPass = 1000;
constexpr std::size_t kManyKeys = 100 * kKeysOfLastPass;  // the copy is not gaining on the writers
constexpr int kPassesBehindMax = 40;

std::uint64_t bytes_of_long_values(const store::RowShape& shape, Bytes image) {
  std::uint64_t bytes = 0;
  const auto columns = static_cast<std::uint16_t>(shape.columns());
  for (std::uint16_t column = 0; column < columns; column++) {
    if (!is_long(shape.column(column).column.type)) continue;
    const store::Value value = shape.get(image, column);
    if (value.reference) bytes += store::LongValue::of(value.bytes).value_or(store::LongValue()).bytes;
  }
  return bytes;
}

// A new snapshot may do better, unless the table is another by now.
bool allows_another_pass(Error error) { return is_temporary(error) && error != Error::snapshot_table_changed; }

}  // namespace

OnlineCopy::OnlineCopy(TABLE& form, client::Table source, std::shared_ptr<client::Cluster> cluster,
                       LockTable lock_table)
    : thd_(form.in_use),
      source_(std::move(source)),
      cluster_(std::move(cluster)),
      lock_table_(std::move(lock_table)),
      own_writers_(form) {
  reader_.attach(*cluster_);
  reader_.interrupted = [thd = thd_] { return thd->killed != NOT_KILLED || membership().ends_waits_of(*thd); };
}

Result<std::unique_ptr<OnlineCopy>> OnlineCopy::begin(TABLE& form, const client::Table& source,
                                                      std::vector<std::string> parents, LockTable lock_table) {
  auto cluster = Session::of(form.in_use).connection();
  if (!cluster) return cluster.failure();
  std::unique_ptr<OnlineCopy> copy(new OnlineCopy(form, source, std::move(*cluster), std::move(lock_table)));
  copy->parents_ = std::move(parents);
  if (Failure failure = copy->start()) return failure;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  copy->own_writers_.admit(copy->parents_in(**catalog));
  return copy;
}

std::vector<const meta::Table*> OnlineCopy::parents_in(const meta::Catalog& catalog) const {
  std::vector<const meta::Table*> found;
  for (const std::string& name : parents_) {
    const meta::Table* parent = catalog.table(name);
    if (parent != nullptr && parent->id != source_.id() && !std::ranges::contains(found, parent))
      found.push_back(parent);
  }
  return found;
}

// The feed has the commits after the snapshot, and the scan must see all others. A read in the snapshot waits until
// they are visible at the primaries, and their epoch is durable once every replica has them.
Failure OnlineCopy::start() {
  Epoch first = 0;
  const Failure failure = retry([&]() -> Failure {
    Result<client::Snapshot> snapshot = cluster_->snapshot();
    if (!snapshot) return snapshot.failure();
    first = snapshot->epoch();
    changed_.emplace(source_, first);
    return snapshot->count(source_).failure();
  });
  return failure ? failure : changed_->await(first + 1, reader_.interrupted);
}

// A read or a removal may be done twice, so an unknown outcome does no harm.
Failure OnlineCopy::retry(const std::function<Failure()>& work) {
  client::Retry again(*cluster_, limits::kClientDeadline, reader_.interrupted);
  return again.all_temporary().also(client::Remedy::check_outcome).run(work);
}

Result<Epoch> OnlineCopy::renew_snapshot() {
  Result<Epoch> epoch = Epoch{0};
  const Failure failure = retry([&] { return (epoch = reader_.read_view().begin_snapshot()).failure(); });
  return failure ? Result<Epoch>(failure) : epoch;
}

// ---- between two passes

Failure OnlineCopy::scan_ahead() {
  scanned_.clear();
  scanned_at_ = 0;
  const bool has_long_values = source_.definition().has_long_values();
  for (std::uint64_t bytes = 0; bytes < kScannedBytesOfPass;) {
    Bytes image;
    const Result<bool> has_row = scan_->next(&image);
    if (!has_row) return has_row.failure();
    if (!*has_row) {
      scan_.reset();
      break;
    }
    const auto size = static_cast<std::uint32_t>(image.size());
    scanned_.append(reinterpret_cast<const char*>(&size), sizeof size).append(image);
    bytes += sizeof size + size + (has_long_values ? bytes_of_long_values(source_.shape(), image) : 0);
  }
  return {};
}

// With the exclusive lock on every server, no session has rows of the table locked and then waits for the table, which
// would be a deadlock that nobody sees. Writers go on during each wait, so the keys may have become many.
Failure OnlineCopy::lock_if_caught_up() {
  constexpr std::size_t kKeysAfterWait = 4 * kKeysOfLastPass;
  if (changed_->size() > kKeysOfLastPass) return {};
  if (Failure failure = stop_point(thd_, "copy.caught_up")) return failure;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  const meta::Table& t = handler::newest(source_, **catalog);
  const std::vector<const meta::Table*> parents = parents_in(**catalog);
  const servers::Resource right = servers::Resource::right_to_change();
  Result<std::unique_ptr<ClusterLock>> gate = std::unique_ptr<ClusterLock>();
  if (!t.children.empty()) gate = ClusterLock::take(thd_, {servers::Resource::gate_of(t.name), right});
  if (!gate) return gate.failure();
  if (Failure failure = own_writers_.stop(parents)) return failure;
  ClusterLock::Resources tables{servers::Resource::of(t, servers::Mode::exclusive), right};
  for (const meta::Table* parent : parents) tables.push_back(servers::Resource::of(*parent, servers::Mode::shared));
  auto claim = ClusterLock::take(thd_, std::move(tables));
  if (!claim) return claim.failure();
  if (changed_->size() > kKeysAfterWait) {
    own_writers_.admit(parents);
    return {};
  }
  gate_ = std::move(*gate);
  claim_ = std::move(*claim);
  is_last_pass_ = true;
  return lock_table_();
}

Failure OnlineCopy::remove_from_copy(const ChangedKeys::Keys& keys) {
  std::vector<std::string> new_keys;
  for (const auto& [identity, key] : keys) {
    if (std::optional<std::string> new_key = copied_keys_->take(key)) new_keys.push_back(std::move(*new_key));
  }
  if (new_keys.empty()) return {};
  return retry([&]() -> Failure {
    client::Batch batch = cluster_->batch();
    for (const std::string& key : new_keys) batch.add(wire::Op::remove, copied_keys_->copy(), key, {});
    const std::vector<client::Batch::Failed> failures = batch.finish(false);
    removed_rows_ += batch.committed();
    for (const client::Batch::Failed& failed : failures) {
      if (failed.error != Error::no_such_row) return {failed.error, {}};
    }
    return {};
  });
}

Failure OnlineCopy::remember_for_scan(const ChangedKeys::Keys& keys) {
  if (!has_scanned_rows()) {
    ever_changed_.clear();
    return {};
  }
  for (const auto& [identity, key] : keys) {
    if (ever_changed_.insert(identity).second) ever_changed_bytes_ += kKeyEntryBytes + identity.size();
  }
  return ever_changed_bytes_ > key_set_bytes_max() ? too_many_keys() : Failure{};
}

Failure OnlineCopy::begin_pass(TableWriter& copy) {
  reader_.read_view().end_snapshot();
  if (Failure failure = copy.commit_rows()) return failure;
  const bool scans = scan_.has_value() && scanned_at_ == scanned_.size();
  if (!scans || changed_->size() > kManyKeys) passes_behind_++;
  if (passes_behind_ > kPassesBehindMax)
    return {Error::illegal_change, "the table's writers are faster than its copy; slow them down, or use LOCK=SHARED"};
  if (scans) {
    if (Failure failure = scan_ahead()) return failure;
    if (Failure failure = stop_point(thd_, "copy.scanned")) return failure;
  } else if (!has_scanned_rows() && keys_.empty() && !is_last_pass_) {
    if (Failure failure = lock_if_caught_up()) return failure;
  }
  const Result<Epoch> epoch = renew_snapshot();
  if (!epoch) return epoch.failure();
  if (Failure failure = changed_->await(*epoch, reader_.interrupted)) return failure;
  ChangedKeys::Keys keys = changed_->take(*epoch);
  if (Failure failure = remove_from_copy(keys)) return failure;
  if (Failure failure = remember_for_scan(keys)) return failure;
  for (std::string& key : keys_) keys.emplace(source_.shape().identity(key), key);  // of a pass that has failed
  keys_.clear();
  images_.clear();
  for (auto& [identity, key] : keys) keys_.push_back(std::move(key));
  return {};
}

// ---- the rows of a pass

Result<bool> OnlineCopy::next_changed(Binding& source, uchar* record) {
  while (!keys_.empty()) {
    if (images_.empty()) {
      const auto count = static_cast<std::ptrdiff_t>(std::min(keys_.size(), kKeysReadTogether));
      const std::vector<std::string> keys(keys_.begin(), keys_.begin() + count);
      auto images = reader_.read_view().committed().read_keys(source_, keys);
      if (!images) return images.failure();
      images_.assign(std::move_iterator(images->begin()), std::move_iterator(images->end()));
    }
    const bool exists = !images_.front().empty();
    if (exists) {
      if (Failure failure = source.decode(images_.front(), {record}, reader_)) return failure;
      store::KeyBuffer buffer;
      present_key_ = source_.shape().key_of(images_.front(), buffer);
    }
    keys_.pop_front();
    images_.pop_front();
    if (exists) return true;
  }
  // The data nodes keep a version for each new row of the copy while a snapshot is open.
  if (!source_.definition().has_long_values()) reader_.read_view().end_snapshot();
  return false;
}

Result<bool> OnlineCopy::next_scanned(Binding& source, uchar* record) {
  while (scanned_at_ < scanned_.size()) {
    const Bytes image = Reader(Bytes(scanned_).substr(scanned_at_)).bytes32();
    store::KeyBuffer buffer;
    present_key_ = source_.shape().key_of(image, buffer);
    const bool has_changed = !ever_changed_.empty() && ever_changed_.contains(source_.shape().identity(present_key_));
    if (!has_changed) {
      if (Failure failure = source.decode(image, {record}, reader_)) return failure;
    }
    scanned_at_ += sizeof(std::uint32_t) + image.size();
    if (!has_changed) return true;
  }
  return false;
}

Result<bool> OnlineCopy::next(Binding& source, uchar* record, TableWriter& copy) {
  if (!copied_keys_) {
    copied_keys_.emplace(source_, copy.table());
    client::ScanOptions options{.stable = false, .allows_moved_rows = true};
    if (const store::SortOrder* order = source.primary_order()) {  // new AUTO_INCREMENT numbers follow it
      options.range.emplace().index = order->id();
      options.stable = true;
    }
    Result<client::Scan> scan = cluster_->scan_fragments(source_, std::move(options));
    if (!scan) return scan.failure();
    scan_ = std::move(*scan);
  }
  for (;;) {
    Result<bool> has_row = next_changed(source, record);
    if (has_row && !*has_row) has_row = next_scanned(source, record);
    if (!has_row && !allows_another_pass(has_row.error())) return has_row;
    if (has_row && (*has_row || is_last_pass_)) return has_row;
    if (Failure failure = begin_pass(copy)) return failure;
  }
}

}  // namespace ndb::mariadb
