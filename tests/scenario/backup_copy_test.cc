// A data node stores the copy of a part only for a complete backup in the nodes' own directories.
#include "blocking_client.h"

using namespace ndb;
using namespace ndb::simtest;

TEST_CASE("a data node takes the pieces of a copy, and nothing that is no part of a complete backup") {
  ClusterRun run(1, {.workers = 2});
  const Application tool(TwoApplications::started(run));
  const auto make_backup = [&](std::uint64_t id, const text::Keys& keys) {
    REQUIRE(run.ask("ndb start backup", keys).ok());
    const auto is_done = [&] { return run.cluster.newest()->backup_jobs.at(id).state == meta::BackupState::done; };
    REQUIRE(run.world.run_until(is_done, 30 * kSecond));
    run.world.run_for(kSecond);
  };
  const auto send = [&](const feed::PartName& part, std::uint64_t offset, Bytes piece, bool is_last) {
    Writer body;
    body.u64(offset);
    body.u64(part.backup);
    body.u8(part.worker);
    body.u16(part.node);
    body.u8(is_last ? 1 : 0);
    body.raw(piece);
    return tool.cluster->call({2, 1, wire::Type::backup_write, std::string(body.view())}).error();
  };
  make_backup(1, {});
  make_backup(2, {{"directory", "/shared"}});
  const feed::PartName part{.backup = 1, .node = 1, .worker = 1};

  CHECK(send(part, 0, "ab", false) == Error::ok);
  CHECK(send(part, 2, "c", true) == Error::ok);
  CHECK(run.cluster.backup_parts().at("BACKUP-1/part.1.1") == "abc");

  CHECK(send(part, 0, "", true) == Error::bad_message);
  CHECK(send(part, UINT64_MAX, "a", true) == Error::bad_message);
  CHECK(send({.backup = 1, .node = 7, .worker = 1}, 0, "a", true) == Error::bad_message);
  CHECK(send({.backup = 1, .node = 1, .worker = 0}, 0, "a", true) == Error::bad_message);  // another worker's
  CHECK(send({.backup = 2, .node = 1, .worker = 1}, 0, "a", true) == Error::bad_message);
  CHECK(send({.backup = 3, .node = 1, .worker = 1}, 0, "a", true) == Error::no_such_backup);
  REQUIRE(run.ask("ndb remove backup", {{"backup", "1"}}).ok());
  run.world.run_for(kSecond);
  CHECK(send(part, 0, "a", true) == Error::no_such_backup);
  CHECK(!run.cluster.backup_parts().contains("BACKUP-1/part.1.1"));
}
