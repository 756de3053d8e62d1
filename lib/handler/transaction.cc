#include "handler/transaction.h"

#include <algorithm>

#include "client/side_table.h"
#include "handler/write_buffer.h"
#include "wire/short_rows.h"

namespace ndb::handler {

namespace {
constexpr std::size_t kOperationsCollected = 500, kOperationsCollectedMax = 4096;
constexpr std::size_t kOperationsDeferred = 48;
constexpr std::size_t kBytesCollected = 1u << 20;
}  // namespace

void Transaction::attach(client::Cluster& cluster) {
  cluster_ = &cluster;
  lockable_.clear();
}

void Transaction::begin() {
  if (active()) return;
  owned_ = std::make_unique<client::Transaction>(cluster_->begin(options_));
  client_ = owned_.get();
  client_->set_wait_policy(wait_policy_);
  client_->check_foreign_keys(checks_foreign_keys_);
}

void Transaction::follow(client::Transaction& x) {
  client_ = &x;
  options_.isolation = x.isolation();
  moment_ = x.moment();
}

void Transaction::check_foreign_keys(bool on) {
  checks_foreign_keys_ = on;
  if (active()) client_->check_foreign_keys(on);
}

Failure Transaction::commit(bool durable) {
  provisional_.reset();
  return active() ? judge_numbers(client_->commit(durable)) : Failure{};
}

void Transaction::give_up() {
  if (!active()) return;
  client_->abort();
  held_.clear();
  changed_.clear();
  undoable_.clear();
  marks_.clear();
}

void Transaction::end() {
  owned_.reset();
  client_ = nullptr;
  held_.clear();
  changes_when_held_ = 0;
  changed_.clear();
  undoable_.clear();
  marks_.clear();
  collected_ = collected_bytes_ = flushed_ = 0;
  numbered_.clear();
  keys_given_ = has_deferred_ = with_rules_ = false;
  absent_.clear();
  if (conflicts_ != nullptr) conflicts_->forget_locks();
}

// ---- marks

Transaction::Mark Transaction::mark() {
  begin();
  const Result<client::Mark> in_cluster = client_->mark();  // a failure has ended the transaction
  marks_.push_back({++last_mark_, undoable_.size(), collected_, in_cluster ? *in_cluster : client::Mark{}});
  return last_mark_;
}

void Transaction::roll_back(Mark mark) {
  const auto at = std::ranges::lower_bound(marks_, mark, {}, &Position::mark);
  if (at == marks_.end() || at->mark != mark || at->collected > 0) return give_up();
  if (client_->roll_back(at->in_cluster)) return give_up();
  if (at->changes < changes_when_held_) held_.clear();
  undo_to(at->changes);
  collected_ = collected_bytes_ = 0;
  marks_.erase(at + 1, marks_.end());
}

void Transaction::release(Mark mark) {
  const auto at = std::ranges::lower_bound(marks_, mark, {}, &Position::mark);
  if (at == marks_.end()) return;
  (void)client_->release(at->in_cluster);
  marks_.erase(at, marks_.end());
  if (!marks_.empty()) return;
  undoable_.clear();
  changes_when_held_ = 0;
  for (auto& [id, rows] : changed_) rows.forget_undo();
}

void Transaction::undo_to(std::size_t changes) {
  for (; undoable_.size() > changes; undoable_.pop_back()) {
    const auto rows = changed_.find(undoable_.back());
    rows->second.undo();
    if (rows->second.all().empty()) changed_.erase(rows);
  }
}

// ---- writes

Failure Transaction::add(wire::Op op, const client::Table& table, Bytes key, Bytes image, std::uint8_t flags) {
  if (has_snapshot()) return {Error::read_only_snapshot, {}};
  begin();
  if (Failure f = client_->add(op, table, key, image, flags)) return f;
  note(table, key, op == wire::Op::remove ? Bytes() : image);
  return {};
}

Failure Transaction::add_patch(const client::Table& table, Bytes key, Bytes patch, Bytes image) {
  if (has_snapshot()) return {Error::read_only_snapshot, {}};
  begin();
  const bool is_short = image.size() <= wire::kShortRowBytes;
  if (Failure f = client_->add(wire::Op::update, table, key, patch, is_short ? wire::kShortRow : 0)) return f;
  note(table, key, image);
  return {};
}

void Transaction::note(const client::Table& table, Bytes key, Bytes image) {
  collected_++;
  has_written_ = true;
  with_rules_ = with_rules_ || table.definition().has_insert_rules() || !table.definition().children.empty();
  collected_bytes_ += image.size();
  if (marks_.empty()) return changed_.try_emplace(table.id(), table).first->second.set_for_good(key, image);
  remember(table, key, image.empty() ? OwnRows::Row() : OwnRows::Row(image));
}

const client::TableRules* Transaction::rules_of(const client::Table& table) {
  auto catalog = cluster_->catalog();
  if (catalog->table(table.id()) == nullptr) return nullptr;
  if (rules_ == nullptr || &rules_->catalog() != catalog.get())
    rules_ = std::make_unique<client::Rules>(std::move(catalog));
  return &rules_->of(table.id());
}

void Transaction::will_insert(const client::Table& table, bool new_number) {
  if (new_number) numbered_.try_emplace(table.id(), table);
  keys_given_ = keys_given_ || !new_number;
}

bool Transaction::should_flush() const {
  return collected_ >= std::clamp(flushed_ / 4, kOperationsCollected, kOperationsCollectedMax) ||
         collected_bytes_ >= kBytesCollected;
}

Failure Transaction::flush() {
  if (has_snapshot()) return {Error::read_only_snapshot, {}};  // every lock follows a flush
  if (collected_ == 0) return {};
  flushed_ += collected_;
  collected_ = collected_bytes_ = 0;
  with_rules_ = false;
  Failure f = judge_numbers(client_->execute());
  client::Table table;
  for (client::DerivedRow& row : client_->take_cascaded()) {
    if (!table || table.id() != row.name.table) {
      const auto catalog = cluster_->catalog();
      const meta::Table* definition = catalog->table(row.name.table);
      const auto found = cluster_->known_table(definition == nullptr ? "" : definition->name);
      if (!found || found->id() != row.name.table) continue;  // it is gone, so the transaction cannot commit
      table = *found;
    }
    if (conflicts() != nullptr) conflicts()->note_cascade(table, row.name.key);
    remember(table, row.name.key, row.image.empty() ? OwnRows::Row() : std::move(row.image));
  }
  return f;
}

Failure Transaction::flush_ahead() {
  if (with_rules_ || keys_given_ || !numbered_.empty() || collected_ == 0 || has_snapshot()) return flush();
  return send_ahead();
}

Failure Transaction::send_ahead() {
  NDB_CHECK(collected_ > 0);
  flushed_ += collected_;
  collected_ = 1;  // its answer waits for flush()
  collected_bytes_ = 0;
  return client_->send_ahead();
}

Failure Transaction::flush_for_locks() { return buffer_ != nullptr ? buffer_->flush_for_locks() : flush(); }

bool Transaction::defer(Mark first) {
  if (marks_.empty() || marks_.front().mark != first || client_->collected() > kOperationsDeferred) return false;
  collected_ = collected_bytes_ = 0;
  keys_given_ = false;
  client_->vouch_for_collected();
  return has_deferred_ = true;
}

Failure Transaction::flush_deferred() { return has_deferred_ && open() ? client_->execute() : Failure{}; }

Failure Transaction::judge_numbers(Failure f) {
  const bool only_numbers = !std::exchange(keys_given_, false);
  const auto tables = std::exchange(numbered_, {});
  if (f.error != Error::row_exists || tables.empty()) return f;
  for (const auto& [id, table] : tables) client::SideTable(*cluster_, table).give_up_numbers();
  return only_numbers ? Failure{Error::row_changed, {}} : f;
}

// ---- snapshots

Result<Epoch> Transaction::begin_snapshot() {
  auto snapshot = cluster_->snapshot();
  if (!snapshot) return snapshot.failure();
  snapshot_ = std::make_shared<client::Snapshot>(std::move(*snapshot));
  return snapshot_->epoch();
}

// ---- isolation

void Transaction::set_options(const client::TransactionOptions& options) { options_ = options; }

void Transaction::set_lock_wait(Time most) {
  if (options_.lock_wait) options_.lock_wait = most;
  if (active()) client_->set_lock_wait(most);
}

CommittedRows Transaction::committed() {
  if (has_snapshot() || !reads_moments()) return newest();
  if (moment_ == nullptr) moment_ = std::make_shared<client::Snapshot>(cluster_->snapshot_on_demand());
  return {*cluster_, moment_};
}

Result<Epoch> Transaction::fix_moment() {
  committed();
  if (moment_ == nullptr) return {Error::illegal_change, "this transaction reads no moment of its own"};
  if (Failure f = moment_->fix()) return f;
  return moment_->epoch();
}

SnapshotConflicts& Transaction::conflicts_of_moment() {
  if (conflicts_ == nullptr) conflicts_ = std::make_unique<SnapshotConflicts>(*this);
  return *conflicts_;
}

void Transaction::end_statement() {
  if (conflicts_ != nullptr) conflicts_->end_statement();
  if (locks_ranges()) return;
  conflicts_.reset();
  moment_.reset();
  has_written_ = has_collected();
}

CommittedRows Transaction::values_of(const client::Table& table, Bytes image, bool locked) {
  store::KeyBuffer buffer;
  const bool is_newest = locked || !has_moment() || own(table.id(), table.shape().key_of(image, buffer)) != nullptr;
  return is_newest ? newest() : committed();
}

// ---- own writes

bool Transaction::leaves_changed_row() const {
  const auto has_row = [](const auto& table) {
    return std::ranges::any_of(table.second.all(), [](const OwnRows::Row& row) { return row.has_value(); });
  };
  return std::ranges::any_of(changed_, has_row);
}

std::size_t Transaction::changed_rows() const {
  std::size_t rows = 0;
  for (const auto& [table, own] : changed_) rows += own.all().size();
  return rows;
}

OwnRows* Transaction::changed(TableId table) {
  const auto i = changed_.find(table);
  return i == changed_.end() ? nullptr : &i->second;
}

const OwnRows::Row* Transaction::own(TableId table, Bytes key) const {
  const auto i = changed_.find(table);
  return i == changed_.end() ? nullptr : i->second.find(key);
}

void Transaction::forget_sent_rows() {
  NDB_CHECK(!has_collected());
  if (!marks_.empty()) return;
  changed_.clear();
  held_.clear();
}

void Transaction::remember(const client::Table& table, Bytes key, OwnRows::Row row) {
  has_written_ = true;
  changed_.try_emplace(table.id(), table).first->second.set(key, std::move(row), !marks_.empty());
  if (!marks_.empty()) undoable_.push_back(table.id());
}

}  // namespace ndb::handler
