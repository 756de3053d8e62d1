// An autocommitted UPDATE that gives constants to the row with one primary key. It needs no old values, so the lock,
// the change and the commit are one request.
#pragma once
#include "server.h"

#include <deque>

#include "binding.h"

namespace ndb::mariadb {

class DirectUpdate {
 public:
  // Both must outlive it.
  DirectUpdate(TABLE& form, Binding& binding) : form_(form), binding_(binding) {}

  // False: the statement has to read the row first. So does one with a value that draws a warning or an error, since
  // that depends on whether the row exists. `condition`: the whole WHERE clause, which the data nodes can evaluate.
  bool prepare(Item* condition, List<Item>& fields, List<Item>& values);

  struct Counts {
    ha_rows found = 0, changed = 0;
  };
  Result<Counts> run(handler::Transaction& x, bool durable);  // `x` only lends its connection

 private:
  bool suits_statement() const;
  bool store_key(Item* condition, uint* parts);
  Field* store(Item* target, Item* constant);
  bool take_value(const Field& field, store::Value* value);
  bool differs(Bytes image, handler::Transaction& x);

  TABLE& form_;
  Binding& binding_;
  std::vector<Field*> targets_;
  std::vector<uchar> record_;  // with the key and the new values
  std::deque<std::string> scratch_;
  std::vector<store::Value> key_;
  std::vector<std::pair<std::uint16_t, store::Value>> changes_;
};

}  // namespace ndb::mariadb
