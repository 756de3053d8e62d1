#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>

#include "os/backup_directory.h"

using namespace ndb;

TEST_CASE("a node without a part of a backup leaves the shared folder to those that are about to write") {
  std::string shared = std::filesystem::temp_directory_path() / "ndb-backups-XXXXXX";
  REQUIRE(::mkdtemp(shared.data()) != nullptr);
  std::filesystem::create_directory(shared + "/BACKUP-7");
  os::BackupDirectory(shared, 3, 0, 1, [](std::uint64_t, int) {}).remove(7, shared);
  CHECK(std::filesystem::exists(shared + "/BACKUP-7"));
  std::filesystem::remove_all(shared);
}
