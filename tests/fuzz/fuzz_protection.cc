// Lines as the JSON of notes about backups and archives: the catalog takes each, stays readable, and can be judged.
// Seeds: the bulk of `ndb note protection`.
#include "base/check.h"
#include "meta/command.h"
#include "mgmt/restore_points.h"
#include "view/findings.h"
#include "view/json_records.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  meta::Catalog catalog;
  catalog.feature_level = meta::kOldestServedLevel;
  for (const Bytes line : split_words(Bytes(reinterpret_cast<const char*>(data), size), "\n")) {
    const auto told = view::parse_record<view::ClusterNote>(line);
    if (!told) continue;
    Writer entry;
    encode(entry, meta::Command{{}, 0, meta::NoteProtection{std::make_shared<meta::ProtectionNote>(told->note)}});
    Reader reader(entry.view());
    meta::Command command;
    if (decode(reader, &command)) (void)meta::apply(&catalog, catalog.version + 1, command);
  }
  Writer snapshot;
  encode(snapshot, protection_of(catalog));
  Reader reader(snapshot.view());
  meta::Protection copy;
  decode(reader, &copy);
  NDB_CHECK(reader.done());
  NDB_CHECK(copy == protection_of(catalog));
  std::vector<view::Finding> findings;
  add_recovery_findings(mgmt::judge_recovery(catalog, 1'800'000'000, {}), &findings);
  return 0;
}
