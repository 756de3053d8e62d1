// The values of ENUM, SET and JSON columns, and of the smaller sizes of TEXT and BLOB. All are stored as their text:
//
//   ENUM   one member, spelled as in the definition
//   SET    any of the members, each once, in the order of the definition and with commas between them
//   JSON   one value of RFC 8259 in UTF-8, as it was written
#pragma once
#include <string>

#include "store/value.h"

namespace ndb::store {

inline constexpr std::size_t kJsonDepthMax = 100;  // of arrays and objects, as in MySQL

inline bool is_restricted(const meta::Column& c) { return c.domain != meta::Domain::plain || c.size_limit != 0; }

// Whether the column takes this value as it is. Of a reference to a long value, only the size is judged.
bool in_domain(const meta::Column& c, const Value& v);
// The value that a text means: members match under the column's collation, and a SET may list them in any order. The
// value may view `text`, the column or `scratch`. False: the column does not take it.
bool to_domain(const meta::Column& c, Bytes text, Value* v, std::string* scratch);
// The text that stands for MariaDB's value of an invalid member of an ENUM: the empty one, unless that is a member.
Bytes error_member(const std::vector<std::string>& members);
std::string what_domain_takes(const meta::Column& c);  // "it takes one of 's', 'l'"
// Empty if no member of the column equals an earlier one.
std::string repeated_member(const meta::Column& c);

bool is_json(Bytes text);

}  // namespace ndb::store
