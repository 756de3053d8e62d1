// An UPDATE that gives constants, or exact arithmetic on its old values, to the row with one primary key. The lock and
// the change are one request. If the statement is autocommitted, that request commits, too.
#pragma once
#include "server.h"

#include <deque>

#include "binding.h"
#include "handler/write_buffer.h"

namespace ndb::mariadb {

class DirectUpdate {
 public:
  // Both must outlive it. `x` only lends its connection.
  DirectUpdate(Binding& binding, handler::Transaction& x) : form_(binding.form()), binding_(binding), x_(x) {}

  // False: the statement has to read the row first. So does one with a value that draws a warning or an error, since
  // that depends on whether the row exists. `condition`: the whole WHERE clause, which the data nodes can evaluate.
  bool prepare(Item* condition, List<Item>& fields, List<Item>& values);

  struct Counts {
    ha_rows found = 0, changed = 0;
  };
  Result<Counts> run(bool durable);  // value_out_of_range: nothing has happened, and MariaDB has to compute the row
  Result<bool> run_in_transaction(handler::WriteBuffer& buffer);  // as handler::try_keyed_update()

 private:
  bool suits_statement() const;
  bool store_key(Item* condition, uint* parts);
  Field* store(Item* target, Item* constant);
  bool take_value(const Field& field, store::Value* value);
  bool differs(Bytes image);
  bool assign(Item* target, Item* value);
  bool encode_constants();

  TABLE& form_;
  Binding& binding_;
  handler::Transaction& x_;
  std::vector<Field*> targets_;  // of constants
  std::vector<std::uint16_t> assigned_, computed_;
  Writer patch_;
  std::vector<uchar> record_;  // with the key and the new values
  std::deque<std::string> scratch_;
  std::vector<store::Value> key_;
};

}  // namespace ndb::mariadb
