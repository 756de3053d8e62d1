// Every SQL server moves or drops objects along with their tables, and the first one tells the cluster without waiting
// for the others. A statement on another server must not act on what that server knew before.
#include "blocking_client.h"
#include "compat/object_state.h"
#include "objects/sharer.h"
#include "sim/object_home.h"

using namespace ndb;
using namespace ndb::simtest;
using objects::ObjectName;
using objects::ObjectSharer;

namespace {

// Its object thread does only what the story says.
class SteppedServer final : objects::Member {
 public:
  explicit SteppedServer(Application& app) : app_(app) {
    for (unsigned bit = 1; bit < objects::kAllFamilies; bit *= 2) home_.families[bit].fails = [] { return false; };
    sharer.pull(ObjectSharer::Pull::announced);
  }

  static objects::ObjectReport creation_of(const ObjectName& name) {
    return {.families = name.family(),
            .creates = name.family(),
            .statement = 1,
            .named = {name},
            .may_name = [name](const ObjectName& other) { return other == name; },
            .shares_new = true,
            .can_be_undone = true};
  }

  void create(const ObjectName& name, const std::string& state) {
    sharer.expect(creation_of(name));
    put(name, state);
    REQUIRE(sharer.push(creation_of(name)).written.contains(name));
  }

  void follow(const ObjectName& name, const std::optional<std::string>& state) {
    home_.families[name.family()].follows[name] = state;
    generation_++;
    sharer.pull(ObjectSharer::Pull::tables);
  }

  void put(const ObjectName& name, const std::string& state) { home_.families[name.family()].put(name, state); }
  std::string state_of(const ObjectName& name) {
    return state_in(home_.families[name.family()].states, name).value_or("gone");
  }

 private:
  std::uint64_t identity() const override { return app_.process; }
  Time now() const override { return kSecond; }
  std::uint64_t unix_now_s() const override { return 1; }
  std::uint32_t random() override { return static_cast<std::uint32_t>(prng_.next()); }
  Result<std::shared_ptr<const meta::Catalog>> catalog() const override { return app_.cluster->catalog(); }
  Version catalog_version() const override { return 1; }
  std::uint64_t generation() const override { return generation_; }
  Failure check_contact() const override { return {}; }
  Result<std::shared_ptr<client::Cluster>> connection() override { return app_.cluster; }
  Failure create_table(const meta::Table&) override { return {Error::not_supported, "the story makes the tables"}; }
  bool has_certificate() const override { return false; }
  bool may_write(const meta::Table&) const override { return true; }
  meta::LeaseId lease() const override { return 1; }
  bool is_current() const override { return true; }
  Failure await_current() override { return {}; }

  Application& app_;
  Prng prng_{app_.process};
  std::uint64_t generation_ = 1;
  MemoryHome home_;
  objects::Ledger ledger_{home_};
  objects::ObjectStore store_{objects::ObjectStore::Of::objects, *this};
  objects::Scheduler scheduler_;

 public:
  ObjectSharer sharer{*this, home_, home_.local(scheduler_), ledger_, store_, {}};
};

struct TwoServers {
  static TwoApplications& with_stores(TwoApplications& apps) {
    create_object_tables(apps.run);
    apps.run.world.run_for(kSecond);
    for (Application* app : {&apps.a, &apps.b}) app->cluster->refresh();
    return apps;
  }

  // Only the first server knows that the cluster has the new state.
  void share_and_follow(const ObjectName& name, const std::string& state, const std::optional<std::string>& next) {
    first.create(name, state);
    second.sharer.pull(ObjectSharer::Pull::announced);
    for (SteppedServer* server : {&first, &second}) server->follow(name, next);
    first.sharer.tend();
  }

  void check_both(const ObjectName& name, const std::string& state) {
    for (SteppedServer* server : {&first, &second}) {
      server->sharer.pull(ObjectSharer::Pull::announced);
      CHECK(server->state_of(name) == state);
    }
  }

  TwoApplications apps;
  SteppedServer first{with_stores(apps).a}, second{apps.b};
};

std::string trigger_on(const std::string& table) {
  Writer row;
  compat::put_row({{"table", table}}, row);
  return std::string(row.view());
}

}  // namespace

TEST_CASE_METHOD(TwoServers, "a new table takes no trigger from the one that had its name before a rename") {
  const ObjectName trigger{"TRIGGER", "main", "g"};
  share_and_follow(trigger, trigger_on("x"), trigger_on("y"));
  const objects::ObjectReport new_table{.families = objects::kTriggers,
                                        .statement = 2,
                                        .may_name = [](const ObjectName&) { return false; },
                                        .is_new_table = [](auto&, auto& table) { return table == "x"; }};
  second.sharer.expect(new_table);
  CHECK(!second.sharer.push(new_table).failure);
  check_both(trigger, trigger_on("y"));
}

TEST_CASE_METHOD(TwoServers, "the news that a view went with its database does not remove a new view of that name") {
  const ObjectName view{"VIEW", "main", "x"};
  share_and_follow(view, "old", std::nullopt);
  second.sharer.expect(SteppedServer::creation_of(view));
  second.put(view, "new");
  second.sharer.pull(ObjectSharer::Pull::look);
  CHECK(!second.sharer.push(SteppedServer::creation_of(view)).failure);
  check_both(view, "new");
}
