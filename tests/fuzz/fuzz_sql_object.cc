// Bytes as stored SQL, as an .frm file, and as the state of each kind of shared object, whose database is renamed.
// Seeds: the states in mysql.ndb_objects.
#include "base/check.h"
#include "replay/image_qualifiers.h"
#include "replay/sql_object.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const restore::Renaming renaming{{{"d", "e`"}}, {{"d", "t"}, {"d", "c"}}, {"c"}};
  const auto renamed = restore::rename_qualifiers(bytes, renaming, {});
  if (renamed && bytes.find('.') == std::string::npos) NDB_CHECK(*renamed == bytes);
  (void)restore::rename_in_frm(bytes, renaming);
  for (const char* kind : {"VIEW", "TRIGGER", "EVENT"}) {
    restore::SqlObject object{kind, "d", "t", bytes};
    (void)object.definer();
    (void)object.rename_databases(renaming);
    (void)object.disable_event();
    if (object.is_trigger() && !object.move_trigger("f", "u")) NDB_CHECK(object.table() == "u");
  }
  return 0;
}
