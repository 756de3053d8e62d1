// One row's insert, update or delete on its way to the cluster, and what a constraint can answer.
#pragma once
#include "handler/table.h"

namespace ndb::handler {

// When a write is sent. SQL tests constraints after each row, but the cluster tests them after each request.
enum class WriteKind : std::uint8_t {
  immediate,      // at once and alone, because the statement needs the verdict before its next row
  unconditional,  // it cannot be refused, wait for a lock or change another row, so the next statement may send it
  independent,    // in a batch; no later write can hide its refusal
  skippable,      // an independent insert whose refusal does not fail the statement
  ordered,        // in a batch that ends before any write that could hide its refusal (batch_order.h)
  cascading,      // an ordered write whose cascades run with those of its batch
};

// The statement's progress at a row. A front end goes back to it if that row is refused later.
struct RowOrigin {
  std::uint64_t row = 0;            // its number in the statement
  bool generated = false;           // its AUTO_INCREMENT value
  std::uint64_t insert_id = 0;      // LAST_INSERT_ID() of the statement before this row
  std::uint64_t counter_least = 0;  // the value to which the earlier rows raise the AUTO_INCREMENT counter
};

bool refers_to_long_values(const client::Table& table, Bytes image);  // it may say yes in vain

struct Write {
  enum class Operation : std::uint8_t { insert, update, remove };

  Operation operation = Operation::insert;
  Table* table = nullptr;
  WriteKind kind = WriteKind::immediate;
  std::string old_key{};  // empty for an insert
  std::string image{};    // empty for a delete
  std::string patch{};    // UpdateEffect::patch
  RowOrigin origin{};
  // If another row has one of its keys: an exclusive lock is for that row, and a shared one only for the key.
  client::Lock conflict_lock = client::Lock::none;
  std::shared_ptr<Table> shared_table{};  // `table`, if the write may outlast its writer

  bool is_insert() const { return operation == Operation::insert; }
  bool is_ordered() const { return kind == WriteKind::ordered || kind == WriteKind::cascading; }
  bool has_long_values() const { return refers_to_long_values(table->rows(), image); }
};

// A constraint has refused a write, which has changed nothing.
struct Refusal {
  Write write;
  Failure failure;
  // The first of its keys that another row has. A duplicate without such a key is in a child table, or in an index
  // that is being built.
  std::optional<KeyId> duplicate_key{};

  bool is_number_taken() const;  // another row has the generated AUTO_INCREMENT value
};

using Verdict = std::optional<Refusal>;  // nothing: the write is applied or buffered

bool is_violation(Error error);  // of a constraint, by one row

}  // namespace ndb::handler
