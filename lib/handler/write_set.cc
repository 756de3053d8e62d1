#include "handler/write_set.h"

#include <algorithm>

#include "client/side_table.h"
#include "handler/transaction.h"
#include "wire/short_rows.h"

namespace ndb::handler {

namespace {
constexpr std::size_t kOperationsCollected = 500, kOperationsCollectedMax = 4096;
constexpr std::size_t kOperationsDeferred = 48;
constexpr std::size_t kBytesCollected = 1u << 20;
}  // namespace

// ---- operations

Failure WriteSet::add(wire::Op op, const client::Table& table, Bytes key, Bytes image, std::uint8_t flags) {
  if (x_.read_view().has_snapshot()) return {Error::read_only_snapshot, {}};
  x_.begin();
  if (Failure f = x_.client().add(op, table, key, image, flags)) return f;
  note(table, key, op == wire::Op::remove ? Bytes() : image);
  return {};
}

Failure WriteSet::add_patch(const client::Table& table, Bytes key, Bytes patch, Bytes image) {
  if (x_.read_view().has_snapshot()) return {Error::read_only_snapshot, {}};
  x_.begin();
  const bool is_short = image.size() <= wire::kShortRowBytes;
  if (Failure f = x_.client().add(wire::Op::update, table, key, patch, is_short ? wire::kShortRow : 0)) return f;
  note(table, key, image);
  return {};
}

void WriteSet::note(const client::Table& table, Bytes key, Bytes image) {
  collected_++;
  x_.read_view().note_write();
  with_rules_ = with_rules_ || table.definition().has_insert_rules() || !table.definition().children.empty();
  collected_bytes_ += image.size();
  if (!x_.has_mark()) return changed_.try_emplace(table.id(), table).first->second.set_for_good(key, image);
  remember(table, key, image.empty() ? OwnRows::Row() : OwnRows::Row(image));
}

const client::TableRules* WriteSet::rules_of(const client::Table& table) {
  auto catalog = x_.cluster().catalog();
  if (catalog->table(table.id()) == nullptr) return nullptr;
  if (rules_ == nullptr || &rules_->catalog() != catalog.get())
    rules_ = std::make_unique<client::Rules>(std::move(catalog));
  return &rules_->of(table.id());
}

void WriteSet::will_insert(const client::Table& table, bool new_number) {
  if (new_number) numbered_.try_emplace(table.id(), table);
  keys_given_ = keys_given_ || !new_number;
}

bool WriteSet::should_flush() const {
  return collected_ >= std::clamp(flushed_ / 4, kOperationsCollected, kOperationsCollectedMax) ||
         collected_bytes_ >= kBytesCollected;
}

Failure WriteSet::flush() {
  if (x_.read_view().has_snapshot()) return {Error::read_only_snapshot, {}};  // every lock follows a flush
  if (collected_ == 0) return {};
  flushed_ += collected_;
  collected_ = collected_bytes_ = 0;
  with_rules_ = false;
  Failure f = judge_numbers(x_.client().execute());
  remember_cascades();
  return f;
}

void WriteSet::remember_cascades() {
  client::Table table;
  for (client::DerivedRow& row : x_.client().take_cascaded()) {
    if (!table || table.id() != row.name.table) {
      const auto catalog = x_.cluster().catalog();
      const meta::Table* definition = catalog->table(row.name.table);
      const auto found = x_.cluster().known_table(definition == nullptr ? "" : definition->name);
      if (!found || found->id() != row.name.table) continue;  // it is gone, so the transaction cannot commit
      table = *found;
    }
    if (SnapshotConflicts* conflicts = x_.read_view().conflicts()) conflicts->note_cascade(table, row.name.key);
    remember(table, row.name.key, row.image.empty() ? OwnRows::Row() : std::move(row.image));
  }
}

Failure WriteSet::flush_ahead() {
  if (with_rules_ || keys_given_ || !numbered_.empty() || collected_ == 0 || x_.read_view().has_snapshot())
    return flush();
  return send_ahead();
}

Failure WriteSet::send_ahead() {
  NDB_CHECK(collected_ > 0);
  flushed_ += collected_;
  collected_ = 1;  // its answer waits for flush()
  collected_bytes_ = 0;
  return x_.client().send_ahead();
}

bool WriteSet::defer(std::uint64_t first) {
  if (!x_.has_mark() || x_.first_mark() != first || x_.client().collected() > kOperationsDeferred) return false;
  collected_ = collected_bytes_ = 0;
  keys_given_ = false;
  x_.client().vouch_for_collected();
  return has_deferred_ = true;
}

Failure WriteSet::flush_deferred() { return has_deferred_ && x_.open() ? x_.client().execute() : Failure{}; }

Failure WriteSet::judge_numbers(Failure f) {
  const bool only_numbers = !std::exchange(keys_given_, false);
  const auto tables = std::exchange(numbered_, {});
  if (f.error != Error::row_exists || tables.empty()) return f;
  for (const auto& [id, table] : tables) client::SideTable(x_.cluster(), table).give_up_numbers();
  return only_numbers ? Failure{Error::row_changed, {}} : f;
}

// ---- own rows

bool WriteSet::leaves_changed_row() const {
  const auto has_row = [](const auto& table) {
    return std::ranges::any_of(table.second.all(), [](const OwnRows::Row& row) { return row.has_value(); });
  };
  return std::ranges::any_of(changed_, has_row);
}

std::size_t WriteSet::changed_rows() const {
  std::size_t rows = 0;
  for (const auto& [table, own] : changed_) rows += own.all().size();
  return rows;
}

OwnRows* WriteSet::changed(TableId table) {
  const auto i = changed_.find(table);
  return i == changed_.end() ? nullptr : &i->second;
}

const OwnRows::Row* WriteSet::own(TableId table, Bytes key) const {
  const auto i = changed_.find(table);
  return i == changed_.end() ? nullptr : i->second.find(key);
}

void WriteSet::forget_sent_rows() {
  NDB_CHECK(!has_collected());
  if (x_.has_mark()) return;
  changed_.clear();
  x_.locks().forget_held_rows();
}

void WriteSet::remember(const client::Table& table, Bytes key, OwnRows::Row row) {
  x_.read_view().note_write();
  changed_.try_emplace(table.id(), table).first->second.set(key, std::move(row), x_.has_mark());
  if (x_.has_mark()) undoable_.push_back(table.id());
}

// ---- for the transaction

void WriteSet::undo_to(std::size_t changes) {
  for (; undoable_.size() > changes; undoable_.pop_back()) {
    const auto rows = changed_.find(undoable_.back());
    NDB_CHECK(rows != changed_.end());
    rows->second.undo();
    if (rows->second.all().empty()) changed_.erase(rows);
  }
  collected_ = collected_bytes_ = 0;
}

void WriteSet::forget_undo() {
  undoable_.clear();
  for (auto& [id, rows] : changed_) rows.forget_undo();
}

Failure WriteSet::commit(bool durable) { return judge_numbers(x_.client().commit(durable)); }

void WriteSet::give_up() {
  changed_.clear();
  undoable_.clear();
}

void WriteSet::end() {
  give_up();
  collected_ = collected_bytes_ = flushed_ = 0;
  numbered_.clear();
  keys_given_ = has_deferred_ = with_rules_ = false;
}

}  // namespace ndb::handler
