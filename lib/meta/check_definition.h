// The parts of check_definition().
#pragma once
#include "meta/table.h"

namespace ndb::meta::definition {

inline Failure bad(std::string text) { return {Error::bad_definition, std::move(text)}; }

Failure check_columns(const Table& t);
Failure check_keys(const Table& t);  // the primary key, the distribution key and the indexes

}  // namespace ndb::meta::definition
