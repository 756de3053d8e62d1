// MariaDB's definition of a table with dropped columns, for the plugins of release 1.3 and earlier.
//
// Those open a table only if each stored column has a field. So their .frm image gets a field for each dropped column,
// of the kind that no statement can see. Their own ALTER TABLE drops such fields, and rebuilds the table without them.
#pragma once
#include <optional>
#include <string>

#include "meta/table.h"

namespace ndb::schema {

inline constexpr std::size_t kFrmBytesMax = std::size_t{1} << 20;

// Nothing: the image is malformed or longer than kFrmBytesMax, or has no room for the fields.
std::optional<std::string> padded_frm(Bytes frm, const meta::Table& t);
// It differs from that of the plain image, so those plugins notice when a rebuild has made the plain one theirs.
std::string padded_version(Bytes version);

}  // namespace ndb::schema
