// MariaDB's own definition of a table, its .frm image, as the catalog keeps it (meta::Table::server_image).
//
// An image has what the catalog cannot say, such as display widths and expressions. It is stored with a signature of
// the definition that it belongs to, so another front end that alters the table makes it obsolete without knowing of
// it. During ALTER TABLE a table has two images: that of its new definition, and that of its old one.
//
//   each: u8 1 if the engine's name is NDB, 16 bytes signature, 16 bytes version, u32 size, u32 and bytes: zlib
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

struct ServerImage {
  std::string frm;      // empty: none is current
  std::string version;  // of the image; without one, of the definition
  bool short_name = false;
};

ServerImage current_image(const meta::Table& t);
// The value of server_image that gives this definition the image of `share`. `before`: the table as it is now, or null.
Result<std::string> stored_image(const meta::Table& definition, TABLE_SHARE* share, const meta::Table* before);

}  // namespace ndb::mariadb
