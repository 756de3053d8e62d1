// What a new definition means for foreign keys. The catalog has the last word, but frameworks recognise a refusal by
// InnoDB's error numbers, so the engine tests the common ones first.
#pragma once
#include "server.h"

#include <map>

#include "meta/table.h"

namespace ndb::mariadb {

// Two values that were equal in a column may differ after this change of it.
bool compares_otherwise(const meta::Column& before, const meta::Column& after);
// For the keys of the table and to it. `target` lists those that it keeps, still with the old numbers of their columns.
// `origins`: the old name of each column that stays, by its new name.
Failure check_kept_foreign_keys(THD* thd, const meta::Table& old, const meta::Table& target,
                                const std::map<std::string, std::string>& origins);
// For a key that ALTER TABLE is about to add with foreign_key_checks = 0.
Failure check_untested_foreign_key(const meta::Table& t, const meta::ForeignKey& key);
bool is_ill_formed_key(const Failure& failure);  // where InnoDB gives errno 150
// The failure's sentence. That of a malformed foreign key gets InnoDB's "errno".
std::string with_innodb_errno(const Failure& failure);

// New keys join different ENUM and SET columns by number. Those of `original` compare as before.
void choose_numbered_keys(meta::Table* t, const meta::Table* original);
void warn_of_rival_keys(THD* thd, const meta::Table& t, const meta::ForeignKey& key);  // that `t` is about to get
// Only a new key can join by number, so a statement must not make the members of an existing one differ.
Failure key_would_compare_texts(const meta::ForeignKey& key);
void warn_of_key_by_text(THD* thd, const meta::ForeignKey& key);

}  // namespace ndb::mariadb
