// Bytes as the three files of a native backup: control, log and data, with "@@@@" between them.
// Seeds: the files in tests/fixtures/ndb-backups.tar.xz, joined in this way.
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/text.h"
#include "native/changes.h"
#include "native/data.h"

using namespace ndb;
using namespace ndb::native;

namespace {

struct Directory {
  const std::filesystem::path path = std::filesystem::temp_directory_path() / fmt::format("ndb-fuzz.{}", ::getpid());
  Directory() { std::filesystem::create_directory(path); }
  ~Directory() { std::filesystem::remove_all(path); }
};

Failure convert(const Table& t, const StoredRow& row) {
  for (std::size_t i = 0; i < row.size(); i++) {
    std::string text;
    LongValue value;
    if (row[i]) t.columns[i].is_blob() ? split_long(*row[i], &value) : text_of(t.columns[i], *row[i], &text);
  }
  return {};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Directory directory;
  constexpr Bytes kBetween = "@@@@";
  Bytes rest(reinterpret_cast<const char*>(data), size);
  for (const char* name : {"BACKUP-1.1.ctl", "BACKUP-1.1.log", "BACKUP-1-0.1.Data"}) {
    const Bytes file = rest.substr(0, rest.find(kBetween));
    std::ofstream(directory.path / name) << file;
    rest.remove_prefix(std::min(rest.size(), file.size() + kBetween.size()));
  }
  const auto backup = open_backup(directory.path, 0, 0, {});
  if (!backup) return 0;
  Changes changes;
  (void)changes.read(backup->files[0].log, {}, *backup);
  Fragments fragments;
  (void)each_row(*backup, backup->files[0], {}, &fragments, [&](const Table& t, Bytes bytes) -> Failure {
    StoredRow row;
    if (!split_row(t, bytes, &row)) return {};
    Change* change = changes.find(t, key_of(t, row));
    return change == nullptr || Changes::apply(*change, &row) ? convert(t, row) : Failure{};
  });
  for (const auto& t : backup->tables)
    (void)changes.each_new(t.second, [&](const StoredRow& row) { return convert(t.second, row); });
  return 0;
}
