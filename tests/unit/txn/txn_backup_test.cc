// What a worker writes into its part of a backup.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

namespace ndb::txn_test {
namespace {

struct Definitions final : feed::BackupFiles {
  std::vector<std::string> blocks;
  void write(feed::BlockKind kind, Bytes plain) override {
    if (kind == feed::BlockKind::tables) blocks.emplace_back(plain);
  }
  void begin(const feed::PartName&, const std::string&, const feed::SealOptions&) override {}
  std::size_t backlog() const override { return 0; }
  std::uint64_t written() const override { return 0; }
  void finish(std::uint64_t) override {}
  void remove(std::uint64_t, const std::string&) override {}
  Failure failure() const override { return {}; }
  void read_back(const feed::PartName&, const std::string&, std::uint64_t, std::size_t, std::uint64_t) override {}
  Result<Bytes> read_result(std::uint64_t*) override { return Bytes(); }
  void write_copy(const feed::PartName&, std::uint64_t, Bytes, bool, std::uint64_t) override {}
  Failure copy_failure() const override { return {}; }
};

TEST_CASE("the definitions in a backup are those of one moment, although they take several steps") {
  Definitions files;
  World w({1}, {}, 1);
  w.worker(1).backup().attach(files);
  w.make_table();
  meta::CreateTable create{*w.catalog().table("t")};
  for (int i = 0; i < 300; i++) {
    create.table.name = fmt::format("before_{}", i);
    w.must(create);
  }
  const std::uint64_t id = w.must(meta::StartBackup{}).ids.at(0);
  w.must(meta::AdvanceBackup{id, 1, meta::BackupState::copying, 1});
  w.pass_time(kSecond);
  w.must(meta::AdvanceBackup{id, 1, meta::BackupState::closing, 1});
  w.must(meta::EpochDurable{1});
  for (int i = 0; i < 100 && files.blocks.empty(); i++) w.pass_time(10 * kMillisecond);
  REQUIRE(files.blocks.size() == 1);
  meta::AlterTable rename;
  rename.change = meta::AlterTable::Change::rename_table;
  rename.table = "before_299";
  rename.new_name = "after";
  w.must(rename);
  w.pass_time(kSecond);
  REQUIRE(files.blocks.size() == 2);
  CHECK(files.blocks[1].find("before_299") != std::string::npos);
}

}  // namespace
}  // namespace ndb::txn_test
