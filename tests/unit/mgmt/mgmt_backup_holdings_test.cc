// Which parts of a backup are missing, by the files that the data nodes see.
#include <catch2/catch.hpp>

#include "mgmt/backup_holdings.h"

using namespace ndb;

namespace {

using Writers = std::vector<NodeId>;

meta::Backup backup_of_two_parts() {
  meta::Backup backup;
  backup.writers = {{1, 1}, {2, 1}};
  backup.bytes = 300;
  return backup;
}

mgmt::Holding member_with(std::map<NodeId, std::uint64_t> bytes) { return {.bytes = std::move(bytes), .serves = true}; }

}  // namespace

TEST_CASE("a part is lost only when no node has a copy of it") {
  const meta::Backup backup = backup_of_two_parts();
  mgmt::Holdings holdings{{1, member_with({{1, 100}, {2, 200}})}, {2, member_with({})}};
  CHECK(lost_writers(backup, holdings).empty());
  CHECK(copied_writers(backup, holdings) == Writers{2});
  holdings[1].serves = false;
  CHECK(copied_writers(backup, holdings).empty());

  holdings[1] = member_with({{1, 100}, {2, 199}});
  CHECK(lost_writers(backup, holdings) == Writers{1, 2});
  holdings[1] = member_with({{1, 100}});
  CHECK(lost_writers(backup, holdings) == Writers{2});
  holdings[3].is_awaited = true;
  CHECK(lost_writers(backup, holdings).empty());
}

TEST_CASE("a part lacks its copy only if a running member of the holder's group could have it") {
  const meta::Backup backup = backup_of_two_parts();
  mgmt::Holdings holdings{{1, member_with({{1, 100}, {2, 200}})}, {2, member_with({{2, 200}})}};
  CHECK(sole_holders(backup, holdings) == Writers{1});
  holdings[2].serves = false;
  CHECK(sole_holders(backup, holdings).empty());
  holdings[2].serves = true;
  holdings[2].group = 1;
  CHECK(sole_holders(backup, holdings).empty());
  holdings[2] = member_with({{1, 100}, {2, 200}});
  CHECK(sole_holders(backup, holdings).empty());
}

TEST_CASE("a writer that has not answered has lost nothing") {
  const mgmt::Holdings holdings{{1, member_with({{1, 100}})}, {2, {}}};
  CHECK(lost_writers(backup_of_two_parts(), holdings).empty());
}

TEST_CASE("in a shared directory, one node must see all parts") {
  const meta::Backup backup = backup_of_two_parts();
  mgmt::Holdings holdings{{1, member_with({{1, 100}})}, {2, member_with({{2, 200}})}};
  CHECK(unseen_writers(backup, holdings) == Writers{2});
  holdings[3] = member_with({{1, 100}, {2, 200}});
  CHECK(unseen_writers(backup, holdings).empty());
}
