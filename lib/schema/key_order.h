// The ordered index that belongs to a primary or unique key.
//
// A key is hashed, so it finds rows only by all its columns. An ordered index over the same columns gives it ranges and
// an order. The catalog does not link the two. Their names do, in one of two spellings:
//
//   spelling   primary key     unique key k   written by
//   internal   PRIMARY$order   k$order        MariaDB
//   plain      PRIMARY         k_ordered      ndb-sql and ndb-restore; "_2" follows if the name is taken
//
// Stored names never change, because scripts and programs use them.
#pragma once
#include "meta/table.h"

namespace ndb::schema {

inline constexpr std::string_view kPrimaryKey = "PRIMARY";
inline constexpr std::string_view kInsertionOrder = "$PK$order";  // the index that MariaDB gives to a hidden key

std::string internal_order_name(std::string_view key);
std::string plain_order_name(std::string_view unique_key);
// No user has asked for such an index: it only serves a key or a foreign key.
bool is_internal(const meta::OrderedIndex& index);

// The primary key, unless it is hidden, and then the unique keys.
std::vector<meta::UniqueIndex> keys_of(const meta::Table& t);
// Null: the key has none. The index may still be under construction. A name alone is not enough, because ndb-sql can
// replace a key and leave its index behind.
const meta::OrderedIndex* key_order(const meta::Table& t, const meta::UniqueIndex& key);

// The cluster orders equal values by the ascending primary key. If that key's own index says DESC, these further parts
// give them its order instead. None: the index needs none.
std::vector<meta::OrderedIndex::Part> descending_suffix(const meta::Table& t, const meta::OrderedIndex& index);

}  // namespace ndb::schema
