#include "follow/row_writer.h"

#include <algorithm>
#include <unordered_set>

#include "store/long_value.h"

namespace ndb::follow {

namespace {
constexpr std::size_t kTransactionOperations = 16384, kTransactionBytes = 4u << 20;
constexpr std::size_t kRequestRows = 1024;

// A feed leaves out the heads of long values, so their prefixes are not known until the rows are written.
bool has_unknown_prefixes(const meta::Table& t) {
  return std::ranges::any_of(t.unique, [&](const meta::UniqueIndex& index) {
    return std::ranges::any_of(index.columns, [&](std::uint16_t c) { return is_long(t.columns[c].type); });
  });
}
}  // namespace

// Removals come first. They include rows with unique values, which may have to make way for others (stands_in_way).
RowWriter::RowWriter(Target& target, LocalWrites* local, std::span<Row> rows, StatusRow position, bool durable)
    : target_(target),
      local_(local),
      position_(std::move(position)),
      durable_(durable),
      rules_(target.catalog),
      operations_max_(kTransactionOperations) {
  std::map<TableId, std::unordered_set<std::string>> seen;
  std::vector<Write> writes;
  for (std::size_t i = rows.size(); i-- > 0;) {
    Row& row = rows[i];
    const meta::Table* t = row.route ? row.route->table.get() : nullptr;
    if (t == nullptr || !seen[t->id].insert(row.route->shape.identity(row.key)).second) continue;
    if (row.image.empty() || !t->unique.empty()) writes_.push_back({&row, true});
    if (row.image.empty()) continue;
    writes.push_back({&row, false});
    for (client::DerivedRow& value : unique_values(row, row.image)) wanted_.emplace(std::move(value.name), &row);
  }
  // Parts come before their rows, which may need them for an index.
  std::stable_partition(writes.begin(), writes.end(), [](const Write& w) { return w.row->route->side; });
  // They go after them, because a full-text index needs the words of the old value.
  const auto parts = std::stable_partition(writes_.begin(), writes_.end(), [&](const Write& w) {
    const meta::Table* owner = target.catalog->table(w.row->route->table->owner);
    return owner == nullptr || owner->fulltext.empty();
  });
  writes_.insert(parts, writes.begin(), writes.end());
}

std::vector<client::DerivedRow> RowWriter::unique_values(const Row& row, Bytes image) {
  const meta::Table& t = *row.route->table;
  return t.unique.empty() ? std::vector<client::DerivedRow>() : rules_.of(t.id).derive(image);
}

// Whether another row takes a unique value of the stored one. Only then may a row that stays be missing for a while.
bool RowWriter::stands_in_way(const Row& row, Bytes stored) {
  if (row.route->shape.is_newer(stored) || has_unknown_prefixes(*row.route->table)) return true;
  return std::ranges::any_of(unique_values(row, stored), [&](const client::DerivedRow& value) {
    const auto taker = wanted_.find(value.name);
    return taker != wanted_.end() && taker->second != &row;
  });
}

// Both clusters raise the counter of AUTO_INCREMENT, and the higher value wins.
bool RowWriter::is_counter(const Row& row) const {
  return local_ != nullptr && row.route->side && !row.image.empty() && row.key == store::side_key(0, 0);
}

void RowWriter::close(client::ClientMachine& m) {
  if (handle_ != client::kNoHandle) m.release(std::exchange(handle_, client::kNoHandle));
  sent_ = false;
}

Result<bool> RowWriter::act(Time now, client::ClientMachine& m) {
  while (stage_ != Stage::done) {
    const Result<bool> advanced = advance(now, m);
    if (advanced && !*advanced) return false;
    if (advanced) continue;
    close(m);
    if (Failure f = recover(now, advanced.failure())) return f;
  }
  return true;
}

// False: it has to wait.
Result<bool> RowWriter::advance(Time now, client::ClientMachine& m) {
  if (sent_) {
    const std::optional<client::RequestResult> r = std::exchange(result_, {});
    if (!r) return false;
    sent_ = false;
    if (r->state != (stage_ == Stage::commit ? wire::TxnState::committed : wire::TxnState::open)) {
      if (r->error == Error::ok) return Error::txn_aborted;
      const bool explained = r->findings != nullptr && r->findings->refusal.error == r->error;
      return explained ? r->findings->refusal : Failure{r->error, {}};
    }
    stored_.clear();
    Error e;
    Bytes image;
    for (client::ResultReader results(*r); stage_ <= Stage::read && results.next(&e, &image);)
      stored_.emplace_back(e == Error::ok ? image : Bytes());
  }
  switch (stage_) {
    case Stage::pause:
      if (now < not_before_) return false;
      begin(m);
      break;
    case Stage::lock:
      if (Failure f = check_position()) return f;
      [[fallthrough]];
    case Stage::look_before:
    case Stage::look_after:
      return look(now, m);
    case Stage::read:
      write_next(m);
      break;
    case Stage::write:
      read_next(m);
      break;
    default:
      close(m);
      target_.counts.split += end_ == writes_.size() && begin_ != 0;
      begin_ = end_;
      attempts_ = 0;
      stage_ = end_ == writes_.size() ? Stage::done : Stage::pause;
      if (stage_ == Stage::done) target_.position = position_;
      target_.saved();
  }
  return true;
}

void RowWriter::add_status(client::ClientMachine& m, wire::Op op, const Status::Write& write) {
  m.add(handle_, op, target_.status_table, Status::shape().hash(write.key), write.key, write.image,
        op == wire::Op::remove ? wire::kIfExists : 0);
}

void RowWriter::begin(client::ClientMachine& m) {
  at_ = end_ = begin_;
  for (std::size_t operations = 0, bytes = 0;
       end_ < writes_.size() && operations < operations_max_ && bytes < kTransactionBytes; end_++) {
    const meta::Table& t = *writes_[end_].row->route->table;
    operations += 1 + t.unique.size() + t.directories();
    bytes += writes_[end_].row->key.size() + writes_[end_].row->image.size();
  }
  handle_ = m.open(0, client::Intent::replay);
  NDB_CHECK(handle_ != client::kNoHandle);
  add_status(m, wire::Op::read_exclusive, {Status::key_of(position_.source, ""), {}});
  add_status(m, wire::Op::read_exclusive, {Status::key_of(target_.section("events"), "next"), {}});
  m.send(handle_, 0);
  sent_ = true;
  makes_counter_ = false;
  stage_ = Stage::lock;
}

Failure RowWriter::check_position() const {
  const auto number = [&](std::size_t i) { return stored_.at(i).empty() ? 0 : Status::row_of(stored_[i]).number; };
  if (number(0) == target_.position.number && number(1) == target_.saved_event) return {};
  return {Error::in_use, fmt::format("the position changed from epoch {} to {}: another ndb-apply is running, or this "
                                     "cluster restarted; run the command again",
                                     target_.position.number, number(0))};
}

// A local write that follows the source's must be the later one for the source, too.
Failure RowWriter::check_clocks(Time now) {
  if (local_->time_ms() > position_.time_ms) return {};
  const Time ahead = static_cast<Time>(position_.time_ms - local_->time_ms()) * kMillisecond;
  not_before_ = now + std::min(ahead, kSecond);
  return {Error::row_changed, fmt::format("the source's clock is {} s ahead of this cluster's", ahead / kSecond)};
}

// At the writes of this cluster: before the rows are written, and when they are locked, so that none can slip in.
Result<bool> RowWriter::look(Time now, client::ClientMachine& m) {
  // A row that is absent takes no lock, so whoever inserts it from now on must beat its removal.
  if (stage_ == Stage::lock && local_ != nullptr && local_->time_ms() <= position_.time_ms &&
      std::ranges::any_of(part(), [](const Write& w) { return w.row->image.empty(); })) {
    local_->find_head();
    stage_ = Stage::look_before;
  }
  if (stage_ != Stage::lock) {
    if (Result<bool> caught_up = local_->catch_up(now, m); !caught_up || !*caught_up) return caught_up;
    if (stage_ == Stage::look_after && judge()) return Error::row_changed;
    if (Failure f = part().empty() ? Failure{} : check_clocks(now)) return f;
  }
  if (stage_ == Stage::look_after) return commit(m), true;
  if (local_ != nullptr) judge();
  stage_ = Stage::write;
  return true;
}

bool RowWriter::judge() {
  const std::uint64_t before = target_.counts.conflicts;
  for (const auto& [row, removes] : part()) {
    const Route& route = *row->route;
    if (row->lost || is_counter(*row) || !local_->beats(*route.table, route.shape, row->key, row->time_ms)) continue;
    row->lost = true;
    target_.counts.conflicts++;
    target_.notes.push_back(fmt::format("conflict: table '{}', key {}: the source's write loses to a later one here",
                                        route.table->name, row->shown));
  }
  return target_.counts.conflicts != before;
}

std::span<const RowWriter::Write> RowWriter::request() const {
  return std::span(writes_).subspan(at_, std::min(kRequestRows, end_ - at_));
}

void RowWriter::read_next(client::ClientMachine& m) {
  const bool only_status = writes_.empty() && position_.number == target_.position.number;
  if (at_ == end_ && (local_ == nullptr || only_status)) return commit(m);
  stage_ = at_ == end_ ? Stage::look_after : Stage::read;
  if (at_ == end_) return local_->find_head();
  for (const auto& [row, removes] : request()) {
    if (row->lost || !(removes || is_counter(*row))) continue;
    m.add(handle_, wire::Op::read_exclusive, row->route->table->id, row->route->shape.hash(row->key), row->key);
    sent_ = true;
  }
  if (sent_) m.send(handle_, 0);
}

void RowWriter::write_next(client::ClientMachine& m) {
  std::size_t next = 0;
  for (const auto& [row, removes] : request()) {
    if (row->lost) continue;
    const Route& route = *row->route;
    wire::Op op = removes ? wire::Op::remove : wire::Op::write;
    if (removes) {
      const std::string& stored = stored_.at(next++);
      if (stored.empty() || (!row->image.empty() && !stands_in_way(*row, stored))) continue;
    } else if (is_counter(*row)) {
      const auto number = [&](Bytes image) { return Reader(route.shape.stored(image, 2)).u64(); };
      const std::string& stored = stored_.at(next++);
      if (!stored.empty() && number(stored) >= number(row->image)) continue;
      op = stored.empty() ? wire::Op::insert : wire::Op::replace;
      makes_counter_ = makes_counter_ || stored.empty();
    }
    m.add(handle_, op, route.table->id, route.shape.hash(row->key), row->key, removes ? Bytes() : row->image);
    sent_ = true;
  }
  if (sent_) m.send(handle_, 0);
  at_ += request().size();
  stage_ = Stage::write;
}

// The position would not show that a restart has undone the first part of an epoch, so that part is durable.
void RowWriter::commit(client::ClientMachine& m) {
  const bool last = end_ == writes_.size();
  if (!last) target_.status.note(position_.source + "/split", "epoch", position_.number);
  target_.status.put(last ? position_ : target_.position);
  for (const Status::Write& w : target_.status.writes())
    add_status(m, w.image.empty() ? wire::Op::remove : wire::Op::write, w);
  m.send(handle_, durable_ || !last ? wire::kCommit | wire::kDurable : wire::kCommit);
  sent_ = true;
  stage_ = Stage::commit;
}

Failure RowWriter::recover(Time now, const Failure& f) {
  stage_ = Stage::pause;
  if (f.error == Error::txn_too_large && part().size() > 1) return operations_max_ = part().size() / 2, Failure{};
  // A client may have created the counter meanwhile. Data nodes take every hidden table for a unique index.
  if (f.error == Error::unique_violation && makes_counter_ && !std::exchange(has_met_counter_, true)) return {};
  if (attempts_++ == 0) first_failure_ = now;
  const Time pause = std::min(limits::kClientBackOffMin << std::min(attempts_, 6), limits::kClientBackOffMax);
  not_before_ = std::max(not_before_, now + pause);
  if (is_temporary(f.error) && now - first_failure_ < kPatience) return {};
  std::set<std::string> names;
  std::vector<TableId> on_disk;
  for (const Write& w : part()) {
    const meta::Table& t = *w.row->route->table;
    if (!t.unique.empty()) names.insert(t.name);
    if (t.disk.any() && std::ranges::count(on_disk, t.id) == 0) on_disk.push_back(t.id);
  }
  if (f.error == Error::tablespace_full) return {f.error, full_sentence(*target_.catalog, on_disk)};
  if (f.error != Error::unique_violation) return f;
  return {f.error, fmt::format("{}; look in {} for a value that the source has written in epochs {} to {}",
                               f.sentence(), fmt::join(names, ", "), target_.position.number + 1, position_.number)};
}

}  // namespace ndb::follow
