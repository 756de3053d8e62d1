// Renames databases in MariaDB's own definition of a table, where a default such as nextval(shop.ids) names one. Pure.
#pragma once
#include "meta/table.h"
#include "replay/qualifiers.h"

namespace ndb::restore {

inline constexpr std::size_t kFrmBytesMax = std::size_t{1} << 20;  // as in MariaDB

Result<std::string> rename_in_frm(Bytes frm, const Renaming& renaming);
Failure rename_in_server_image(meta::Table* table, const Renaming& renaming);

}  // namespace ndb::restore
