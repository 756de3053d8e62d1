// Which key each row of a table has got in its copy. It remembers only those that differ, so it stays empty unless
// the statement changes the primary key, or the table has a hidden one.
#pragma once
#include "server.h"

#include <unordered_map>
#include <unordered_set>

#include "changed_keys.h"

namespace ndb::mariadb {

class CopiedKeys {
 public:
  CopiedKeys(client::Table source, client::Table copy);

  const client::Table& copy() const { return copy_; }
  Failure note(Bytes old_key, Bytes new_image);
  // The key under which the copy has this row, if it has it at all. Nothing: it does not. The caller removes the row.
  std::optional<std::string> take(Bytes old_key);

 private:
  const client::Table source_, copy_;
  const bool has_same_form_;  // a key of the source is a key of the copy
  const std::uint64_t bytes_max_ = key_set_bytes_max();
  std::unordered_map<std::string, std::string> moved_;  // by the identity of the old key
  std::unordered_set<std::string> taken_;               // their identities in the copy, if keys have the same form
  std::uint64_t key_bytes_ = 0;                         // of the longest pair
};

}  // namespace ndb::mariadb
