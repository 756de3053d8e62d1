#include "binlog/long_values.h"

#include <utility>

#include "client/feed_reader.h"
#include "client/side_table.h"
#include "meta/catalog.h"

namespace ndb::binlog {

void LongValues::begin_batch(Epoch last) {
  const Epoch written = std::exchange(position_, last);
  if (written == last) return;
  parts_.forget(written);
  if (!ahead_ || ahead_->reader().position() > written) return;
  ahead_.reset();
  gone_.clear();
}

Result<bool> LongValues::read(TableId side, const store::Value& reference, std::string* whole) {
  const store::LongValue value = store::LongValue::of(reference.bytes).value();
  if (parts_.use(value, whole)) return true;
  if (is_gone(side)) return false;
  const Failure absence = read_present(side, reference, whole);
  if (!absence) return true;
  if (absence.error != Error::row_changed && absence.error != Error::no_such_table) return absence;
  if (Failure failure = read_ahead(value)) return failure;
  if (parts_.is_removed(value)) return parts_.use(value, whole);
  if (absence.error == Error::row_changed) return false;
  cluster_.refresh();
  if (cluster_.catalog()->table(side) != nullptr) return absence;  // it was only renamed
  gone_.insert(side);
  return false;
}

Failure LongValues::read_present(TableId side, const store::Value& reference, std::string* whole) {
  const auto catalog = cluster_.catalog();
  const meta::Table* parts = catalog->table(side);
  const meta::Table* owner = parts != nullptr ? catalog->table(parts->owner) : nullptr;
  if (owner == nullptr) return {Error::no_such_table, {}};
  const auto table = cluster_.known_table(owner->name);
  if (!table) return table.failure();
  if (table->definition().side != side) return {Error::no_such_table, {}};
  whole->clear();
  return client::SideTable(cluster_, *table).read(reference, [&](Bytes piece) { *whole += piece; });
}

// Until the value's removal, or else to the present.
Failure LongValues::read_ahead(const store::LongValue& wanted) {
  if (parts_.is_removed(wanted)) return {};
  if (second_connection_ == nullptr) {
    auto connection = connect_();
    if (!connection) return connection.failure();
    second_connection_ = std::move(*connection);
  }
  if (!ahead_) ahead_ = second_connection_->feed({.after = position_, .definitions = true, .spill = &space_});
  client::FeedReader& reader = ahead_->reader();
  reader.find_head();
  const auto is_at_head = [&] { return reader.head() != 0 && reader.position() >= reader.head(); };
  while (reader.has_more_slices() || !(parts_.is_removed(wanted) || is_at_head())) {
    if (is_cancelled_()) return {Error::cancelled, {}};
    const auto slice = ahead_->next(client::FeedReader::kPoll);
    if (!slice) return slice.failure();
    if (*slice == nullptr) continue;
    for (const feed::Change& change : (*slice)->changes) {
      const bool is_part = change.table->definition->purpose == meta::Purpose::side;
      if (is_part && change.operation == feed::Operation::remove) parts_.add(change);
    }
  }
  return {};
}

}  // namespace ndb::binlog
