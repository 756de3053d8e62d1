#include "admin/ledger.h"

#include <algorithm>

#include "os/files.h"
#include "os/sqlite_file.h"

namespace ndb::admin {

namespace {

Failure outcome_in(const os::SqliteFile& file, bool good) {
  return good ? Failure{} : Failure{Error::os_failed, "cannot use '" + file.path() + "': " + file.error()};
}

Failure open_ledger(const std::string& path, os::SqliteFile& file) {
  constexpr int kBusyMs = 10'000;
  if (Failure f = os::make_directories(os::parent_of(path))) return f;
  if (Failure f = file.open(path, kBusyMs)) return f;
  return outcome_in(
      file, file.run("CREATE TABLE IF NOT EXISTS records (kind TEXT, id INT, json TEXT, PRIMARY KEY (kind, id))"));
}

}  // namespace

Ledger::Ledger(std::string cluster) {
  const char *state = std::getenv("XDG_STATE_HOME"), *home = std::getenv("HOME");
  std::ranges::replace(cluster, '/', '_');
  stem_ = (state != nullptr ? state : std::string(home != nullptr ? home : ".") + "/.local/state") + "/ndb/" + cluster;
}

Result<Ledger::Records> Ledger::read(const char* kind) const {
  Records records;
  if (!os::exists(stem_ + ".sqlite")) return records;
  os::SqliteFile file;
  if (Failure f = open_ledger(stem_ + ".sqlite", file)) return f;
  os::SqliteStatement s(file, "SELECT id, json FROM records WHERE kind = ?");
  for (s.text(kind); s.row();) records[s.number_at(0)] = s.blob_at(1);
  if (Failure f = outcome_in(file, s.good())) return f;
  return records;
}

Failure Ledger::write(const char* kind, std::uint64_t id, const std::string& json) const {
  os::SqliteFile file;
  if (Failure f = open_ledger(stem_ + ".sqlite", file)) return f;
  return outcome_in(
      file, os::SqliteStatement(file, "REPLACE INTO records VALUES (?, ?, ?)").text(kind).number(id).text(json).done());
}

}  // namespace ndb::admin
