#include "handler/loader.h"

#include "handler/row_source.h"

namespace ndb::handler {

// A long value belongs to the transaction that has encoded it, and a large load commits between two batches.
bool Loader::takes(const NewRow& row) const {
  const WritePolicy& policy = writer_.policy();
  if (!policy.late_inserts || row.needs_verdict) return false;
  if (refers_to_long_values(writer_.table().rows(), row.image)) return false;
  if (policy.on_conflict != OnConflict::replace) return true;
  return writer_.can_probe() && !policy.skips_orphans;
}

void Loader::add(NewRow row) {
  NDB_CHECK(!row.needs_verdict);
  NDB_CHECK(!is_full());
  bytes_ += row.image.size();
  rows_.push_back(std::move(row));
}

bool Loader::is_full() const {
  constexpr std::size_t kBatchRows = 2000, kMessageBytes = std::size_t{384} << 10;
  constexpr std::size_t kIndexedTextBytes = std::size_t{96} << 10;  // each word is an operation of the request
  const bool has_words = !writer_.table().rows().definition().fulltext.empty();
  return rows_.size() >= kBatchRows || bytes_ >= (has_words ? kIndexedTextBytes : kMessageBytes);
}

Failure Loader::await_batch() {
  awaits_batch_ = false;
  Failure failure = buffer_.flush();
  for (Refusal& refusal : buffer_.take_skipped()) {
    skipped_.push_back(std::move(refusal));
    has_skipped_ = true;
  }
  return failure;
}

// Later statements read them, and the search for the culprit of a constraint does. A refusal by the primary key needs
// no search.
bool Loader::needs_sent_rows() const {
  return !buffer_.is_autocommit() || writer_.table().rows().definition().has_rules();
}

// If its first batch has no conflict, IGNORE just inserts the rows until it meets one.
bool Loader::is_worth_probing() {
  if (writer_.policy().on_conflict == OnConflict::replace) return true;
  if (!writer_.can_probe()) return false;
  if (has_sent_ && !has_skipped_) return false;
  writer_.table().conflicts().expect_ignore();
  return writer_.table().conflicts().knows_all_parents();
}

Result<Verdict> Loader::send() {
  std::vector<NewRow> rows = std::exchange(rows_, {});
  bytes_ = 0;
  if (Failure failure = await_batch()) return failure;
  if (rows.empty()) return Verdict();
  if (!needs_sent_rows()) buffer_.transaction().writes().forget_sent_rows();
  const bool probes = is_worth_probing();
  const bool replaces = writer_.policy().on_conflict == OnConflict::replace;
  has_sent_ = awaits_batch_ = true;
  std::size_t present = 0;
  const RowWriter::NextRows next = [&](const RowWriter::EachRow& each) {
    for (const NewRow& later : std::span(rows).subspan(present + 1)) {
      if (!each(writer_.keys_of(later))) break;
    }
    return Failure{};
  };
  const auto write = [&](NewRow& row) {
    if (!probes) return insert_unprobed(std::move(row));
    return replaces ? replace(row, next) : insert_or_skip(row, next);
  };
  for (; present < rows.size(); present++) {
    Result<Verdict> verdict = write(rows[present]);
    if (!verdict || verdict->has_value()) return verdict;
  }
  if (Failure failure = buffer_.send_ahead()) return failure;
  return Verdict();
}

Result<Verdict> Loader::finish() {
  Result<Verdict> verdict = send();
  if (!verdict || verdict->has_value()) return verdict;
  if (Failure failure = await_batch()) return failure;
  return Verdict();
}

Result<Verdict> Loader::insert_unprobed(NewRow row) {
  const bool ignores = writer_.policy().on_conflict == OnConflict::ignore;
  const WriteKind kind = ignores ? WriteKind::skippable : WriteKind::independent;
  return buffer_.write({.table = &writer_.table(),
                        .kind = kind,
                        .image = std::move(row.image),
                        .origin = row.origin,
                        .conflict_lock = writer_.conflict_lock()});
}

Result<Verdict> Loader::insert_or_skip(const NewRow& row, const RowWriter::NextRows& next) {
  Result<Verdict> verdict = writer_.insert(row, next);
  if (!verdict) return verdict;
  Verdict& refusal = *verdict;
  if (!refusal || refusal->is_number_taken()) return verdict;
  skipped_.push_back(std::move(*refusal));
  has_skipped_ = true;
  return Verdict();
}

// Each conflicting row is deleted, but MariaDB overwrites that of the last key if no foreign key can tell.
Result<Verdict> Loader::replace(const NewRow& row, const RowWriter::NextRows& next) {
  Table& table = writer_.table();
  for (;;) {
    Result<Verdict> verdict = writer_.insert(row, next);
    if (!verdict) return verdict;
    const Verdict& refusal = *verdict;
    if (!refusal || !refusal->duplicate_key || refusal->is_number_taken()) return verdict;
    const bool is_last_key = refusal->duplicate_key == table.conflicts().keys().back();
    const Result<std::string> old_image = conflicting_row(row.image);
    if (!old_image) return old_image.failure();
    table.will_change(*old_image);
    if (is_last_key && table.rows().definition().children.empty()) return overwrite(*old_image, row);
    verdict = writer_.remove(*old_image, row.origin);
    if (!verdict || verdict->has_value()) return verdict;
    replaced_rows_++;
  }
}

Result<std::string> Loader::conflicting_row(Bytes image) {
  Table& table = writer_.table();
  RowSource row(buffer_.transaction(), table.rows(), {.lock = client::Lock::exclusive, .recalls = true});
  const Failure failure = buffer_.attempt([&] {
    const auto found = table.conflicts().find({.image = image, .lock = client::Lock::exclusive});
    if (!found) return found.failure();
    const std::optional<Conflict>& conflict = *found;
    return conflict ? row.by_key(conflict->primary_key) : Failure{};
  });
  if (failure) return failure;
  if (row.at_end()) return Error::row_changed;
  return std::string(row.image());
}

// The row keeps its hidden key, and does not count if it stays the same.
Result<Verdict> Loader::overwrite(Bytes old_image, const NewRow& row) {
  const client::Table& table = writer_.table().rows();
  std::vector<store::Value> values;
  bool differs = false;
  for (std::uint16_t column = 0; column < static_cast<std::uint16_t>(table.shape().columns()); column++) {
    const Bytes source = column == table.definition().hidden_key() ? old_image : Bytes(row.image);
    values.push_back(table.shape().get(source, column));
    if (table.shape().column(column).dropped) continue;
    differs = differs || !same_value(table.shape(), old_image, source, column);
  }
  if (!differs) return Verdict();
  Writer image;
  if (const Error error = table.shape().encode(values, image); error != Error::ok) return error;
  replaced_rows_++;
  return writer_.update(old_image, image.view(), row.origin);
}

}  // namespace ndb::handler
