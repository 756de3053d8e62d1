// The types that the engine gives to MariaDB's columns (mariadb/ddl/definition.cc).
#pragma once
#include "meta/table.h"
#include "source_table.h"

namespace ndb::sizing {

// Only what affects sizes and limits is set: integers are signed, and an ENUM or SET is plain text.
meta::Column cluster_column(const SourceColumn& source, bool is_indexed);

// The data nodes can store its texts, but cannot compare them.
bool lacks_collation(const SourceColumn& source);

}  // namespace ndb::sizing
