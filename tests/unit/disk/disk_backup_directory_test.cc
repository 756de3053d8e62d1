#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <future>

#include "disk/backup_directory.h"
#include "os/files.h"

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

TEST_CASE("a copy of a part gets its name with its last piece, and replaces no intact part") {
  std::string base = std::filesystem::temp_directory_path() / "ndb-backups-XXXXXX";
  REQUIRE(::mkdtemp(base.data()) != nullptr);
  const std::string copy = base + "/BACKUP/BACKUP-7/part.2.0";
  const auto write = [&](std::uint64_t offset, Bytes piece, bool is_last) {
    std::promise<void> stored;
    const std::future<void> is_stored = stored.get_future();
    os::BackupDirectory files(base, 1, 3, 0, 1, [&](std::uint64_t, int) { stored.set_value(); });
    files.write_copy({7, 0, 2, 0}, offset, piece, is_last, 0);
    is_stored.wait();
    return files.copy_failure().error;
  };
  CHECK(write(0, "ab", false) == Error::ok);
  CHECK(write(3, "d", true) == Error::bad_message);
  CHECK(write(2, "c", true) == Error::os_failed);
  CHECK(write(0, "abcde", false) == Error::ok);
  CHECK(!std::filesystem::exists(copy));
  CHECK(write(2, "c", true) == Error::ok);
  CHECK(std::filesystem::file_size(copy) == 3);

  feed::PartEncoder encoder({7, 0, 2, 0}, {});
  std::string intact(encoder.begin());
  intact += encoder.block(feed::BlockKind::head, 1, "head");
  intact += encoder.end(1);
  CHECK(write(0, intact, true) == Error::ok);
  CHECK(write(0, "abc", true) == Error::ok);
  CHECK(*os::read_file(copy) == intact);
  os::BackupDirectory(base, 1, 3, 0, 1, [](std::uint64_t, int) {}).remove_parts_of(2, 7, {});
  CHECK(std::filesystem::is_empty(base + "/BACKUP"));
  std::filesystem::remove_all(base);
}
