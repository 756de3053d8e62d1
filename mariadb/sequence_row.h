// The only row of a sequence's table. Each change is a transaction of its own, which no rollback undoes.
#pragma once
#include "server.h"

#include "client/cluster.h"
#include "meta/table.h"
#include "sequence_state.h"

namespace ndb::mariadb {

class SequenceRow {
 public:
  using Change = std::function<void(SequenceState&)>;

  SequenceRow(client::Table table, const TABLE_SHARE& share)
      : table_(std::move(table)), first_field_(*share.field[0]) {}

  Result<SequenceState> read() const;
  Failure write(const SequenceState& state) const;
  Failure update(bool is_durable, const Change& change) const;  // in two round trips; it may call `change` again

  // These take one round trip.
  // False, and no change: the row is not as expected.
  Result<bool> exchange(bool is_durable, const SequenceState& expected, const SequenceState& state) const;
  // Lets the data node draw values, and returns the state before that. Nothing: the options are not those of `known`,
  // the sequence is near its end, or the answer is lost.
  Result<std::optional<SequenceState>> draw(bool is_durable, const SequenceState& known, std::size_t values) const;

 private:
  Result<SequenceState> decoded(Bytes image) const;
  Failure add(client::Transaction& x, wire::Op op, const SequenceState& state, std::uint8_t flags = 0) const;

  client::Table table_;
  const Field& first_field_;
  std::string key_ = std::string(meta::kHiddenKeyBytes, '\0');
};

}  // namespace ndb::mariadb
