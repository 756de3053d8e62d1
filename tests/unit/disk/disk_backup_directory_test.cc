#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>

#include "disk/backup_directory.h"

using namespace ndb;

TEST_CASE("a node without a part of a backup leaves the shared folder to those that are about to write") {
  std::string shared = std::filesystem::temp_directory_path() / "ndb-backups-XXXXXX";
  REQUIRE(::mkdtemp(shared.data()) != nullptr);
  std::filesystem::create_directory(shared + "/BACKUP-7");
  os::BackupDirectory(shared, 1, 3, 0, 1, [](std::uint64_t, int) {}).remove(7, shared);
  CHECK(std::filesystem::exists(shared + "/BACKUP-7"));
  std::filesystem::remove_all(shared);
}

TEST_CASE("a cluster neither overwrites nor removes a backup of the same id that another one has made") {
  std::string shared = std::filesystem::temp_directory_path() / "ndb-backups-XXXXXX";
  REQUIRE(::mkdtemp(shared.data()) != nullptr);
  const auto write = [&](std::uint64_t cluster) {
    int result = -1;
    {
      os::BackupDirectory files(shared, cluster, 3, 0, 1, [&](std::uint64_t, int status) { result = status; });
      files.begin({7, 1, 3, 0}, shared, {});
      files.finish(0);
    }
    return result;
  };
  const auto remove = [&](std::uint64_t cluster) {
    os::BackupDirectory(shared, cluster, 3, 0, 1, [](std::uint64_t, int) {}).remove(7, shared);
  };
  CHECK(write(1) == 0);
  CHECK(write(2) == 1);
  remove(2);
  CHECK(std::filesystem::exists(shared + "/BACKUP-7/part.3.0"));
  remove(1);
  CHECK(std::filesystem::is_empty(shared));
  std::filesystem::remove_all(shared);
}
