// Tells MariaDB of a refused write in InnoDB's terms. MariaDB asks for the details after it has got the status.
#pragma once
#include "server.h"

#include "binding.h"
#include "foreign_keys.h"
#include "handler/write.h"

namespace ndb::mariadb {

std::vector<handler::KeyId> keys_in_blame_order(const Binding& binding);

class RefusalReport {
 public:
  // A status that lets IGNORE, REPLACE and upserts go on. 0: MariaDB has none for this refusal.
  int describe(const handler::Refusal& refusal, const Binding& binding);
  // Raises the error or warning of a row that MariaDB has left behind.
  void print(const handler::Refusal& refusal, Binding& binding, handler::Transaction& x, myf flags);

  // Of the last refusal:
  uint duplicate_key() const { return duplicate_key_; }
  // Where a cascade has made a duplicate. Empty: that is not known.
  const std::string& child_table() const { return child_table_; }
  const std::string& child_key() const { return child_key_; }
  const std::string& constraint() const { return constraint_; }

 private:
  uint duplicate_key_ = MAX_KEY;
  std::string child_table_, child_key_;
  std::string constraint_;
};

}  // namespace ndb::mariadb
