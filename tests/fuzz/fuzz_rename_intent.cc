// Any bytes as the views of a RENAME's intent. No view gets a state that the store does not have.
#include "base/check.h"
#include "objects/rename_intent.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb;
  meta::Catalog catalog;
  meta::Table renamed;
  renamed.id = 1;
  renamed.name = "t";
  catalog.tables.put(renamed);
  objects::ObjectStore::Entries stored;
  stored[{"VIEW", "", "v"}] = {.state = "view", .stamp = 1};
  Writer intent;
  intent.u64(catalog.cluster_id);
  intent.u32(renamed.id);
  intent.raw(Bytes(reinterpret_cast<const char*>(data), size));
  const auto rest = objects::rest_of(intent.view(), stored, catalog);
  if (!rest) return 0;
  for (const auto& [name, entry] : *rest) NDB_CHECK(entry.state.value_or("view") == "view");
  return 0;
}
