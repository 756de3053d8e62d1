// The encodings in the state of a shared object (docs/internals/FORMATS.md, section 15).
#pragma once
#include <map>
#include <string>

#include "base/bytes.h"

namespace ndb::compat {

using NamedValues = std::map<std::string, std::string>;  // a row of a system table, or the parts of a trigger
void put_row(const NamedValues& row, Writer& w);
NamedValues take_row(Reader& r);

// A value in MariaDB's files of views and triggers.
std::string file_escaped(std::string_view text);
std::string file_unescaped(std::string_view text);

}  // namespace ndb::compat
