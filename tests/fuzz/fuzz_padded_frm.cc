// Any bytes as an .frm image that gets fields for dropped columns, as a server image with an order of columns, and as
// the notes of fields.
#include "base/check.h"
#include "meta/declared.h"
#include "schema/field_notes.h"
#include "schema/padded_frm.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ndb::meta::Table t;
  t.columns = {{.name = "id"}, {.name = "$dropped column 1", .type = ndb::meta::Type::text}, {.name = "n"}};
  t.server_image.assign(reinterpret_cast<const char*>(data), size);
  if (const auto padded = ndb::schema::padded_frm(t.server_image, t))
    NDB_CHECK(padded->find(t.columns[1].name) != std::string::npos);
  const std::string notes = ndb::schema::encode_notes(ndb::schema::decode_notes(t.server_image));
  NDB_CHECK(notes.empty() || notes == t.server_image);
  NDB_CHECK(declared_columns(t).size() == 2);
  const std::vector<std::uint16_t> order{2, 0};
  declare_order(order, &t);
  NDB_CHECK(declared_columns(t) == order);
  return 0;
}
