// Stories of two ObjectCaches. Every SQL server moves or drops objects along with their tables, and the first one tells
// the cluster without waiting for the others. A server also finishes what release 1.4 has left in its files.
#include "blocking_client.h"
#include "compat/object_state.h"
#include "objects/cache.h"
#include "sim/object_home.h"

using namespace ndb;
using namespace ndb::simtest;
using objects::ObjectCache;
using objects::ObjectName;

namespace {

// Its object thread does only what the story says.
class SteppedServer final : objects::Member {
 public:
  explicit SteppedServer(Application& app) : app_(app) {
    for (unsigned bit = 1; bit < objects::kAllFamilies; bit *= 2) home.families[bit].fails = [] { return false; };
    restart();
  }

  void restart() {
    cache.reset();
    listed_.emplace(home);
    store_.emplace(objects::ObjectStore::Of::objects, static_cast<objects::Member&>(*this));
    cache.emplace(static_cast<objects::Member&>(*this), home, home.local(scheduler_), *listed_, *store_);
    cache->pull(ObjectCache::Pull::announced);
  }

  void create(const ObjectName& name, const std::string& state) {
    REQUIRE(!cache->claim(1, {.names = {name}}));
    put(name, state);
    REQUIRE(cache->commit(1));
    cache->release(1);
  }

  void follow(const ObjectName& name, const std::optional<std::string>& state) {
    home.families[name.family()].follows[name] = state;
    generation_++;
    cache->pull(ObjectCache::Pull::tables);
  }

  void set_database(bool exists) {
    home.has_database = home.families[objects::kViews].has_database = exists;
    generation_++;
    cache->pull(ObjectCache::Pull::tables);
  }

  void write_list(std::string_view file, const std::vector<ObjectName>& names) {
    Writer w;
    w.u64(app_.cluster->catalog()->cluster_id);
    for (const ObjectName& name : names) {
      for (const std::string& part : {name.kind, name.database, name.name}) w.bytes32(part);
    }
    home.files[file] = w.view();
  }

  // The row of a RENAME TABLE of a view and a table, which had the name `old_name`.
  void write_rename(const ObjectName& view, const std::string& new_name, const meta::Table& t, Bytes old_name) {
    Writer w;
    w.u64(app_.cluster->catalog()->cluster_id);
    w.u32(t.id);
    for (const Bytes part : {old_name, Bytes(view.database), Bytes(view.name), Bytes(new_name)}) w.bytes32(part);
    w.u64(store_->entries().at(view).stamp);
    const ObjectName row{std::string(objects::kRenameKind), {}, fmt::format("rename {:x} 1", identity())};
    REQUIRE(!objects::ObjectStore::write({{&*store_, {{row, {.state = std::string(w.view())}}}}}, false));
  }

  void put(const ObjectName& name, const std::string& state) { home.families[name.family()].put(name, state); }
  std::string state_of(const ObjectName& name) {
    return state_in(home.families[name.family()].states, name).value_or("gone");
  }

 private:
  std::uint64_t identity() const override { return app_.process; }
  Time now() const override { return kSecond; }
  std::uint64_t unix_now_s() const override { return 1; }
  std::uint32_t random() override { return static_cast<std::uint32_t>(prng_.next()); }
  Result<std::shared_ptr<const meta::Catalog>> catalog() const override { return app_.cluster->catalog(); }
  bool refresh_catalog() override { return true; }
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
  objects::Scheduler scheduler_;
  std::optional<objects::NameList> listed_;
  std::optional<objects::ObjectStore> store_;

 public:
  MemoryHome home;
  std::optional<ObjectCache> cache;
};

struct TwoServers {
  static TwoApplications& with_stores(TwoApplications& apps) {
    create_object_tables(apps.run);
    apps.run.world.run_for(kSecond);
    for (Application* app : {&apps.a, &apps.b}) app->cluster->refresh();
    return apps;
  }

  void share(const ObjectName& name, const std::string& state) {
    first.create(name, state);
    second.cache->pull(ObjectCache::Pull::announced);
  }

  void check_both(const ObjectName& name, const std::string& state) {
    for (SteppedServer* server : {&first, &second}) {
      server->cache->pull(ObjectCache::Pull::announced);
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
  share(trigger, trigger_on("x"));
  for (SteppedServer* server : {&first, &second}) server->follow(trigger, trigger_on("y"));
  first.cache->tend();
  CHECK(second.cache->prepare_tables({ObjectName::triggers_of("main", "x")}, {}));
  check_both(trigger, trigger_on("y"));
}

TEST_CASE_METHOD(TwoServers, "the news that a view went with its database does not remove a new view of that name") {
  const ObjectName view{"VIEW", "main", "x"};
  share(view, "old");
  for (const bool exists : {false, true}) {
    for (SteppedServer* server : {&first, &second}) server->set_database(exists);
  }
  CHECK(second.state_of(view) == "gone");
  first.cache->tend();
  second.create(view, "new");
  check_both(view, "new");
}

TEST_CASE_METHOD(TwoServers, "a local object outlasts the cluster's namesake, and is refused while that exists") {
  const ObjectName view{"VIEW", "main", "x"};
  second.put(view, "own");
  second.restart();
  CHECK(second.home.sessions.local.contains(view));
  CHECK(second.cache->claim(1, {.names = {view}}).error == Error::illegal_change);
  share(view, "shared");
  CHECK(second.home.sessions.doubts.contains(view));
  CHECK(second.cache->share({"main"}).error() == Error::illegal_change);
  REQUIRE(!first.cache->claim(1, {.names = {view}, .drops = true}));
  first.home.families[objects::kViews].put(view, std::nullopt);
  REQUIRE(first.cache->commit(1));
  first.cache->release(1);
  second.cache->pull(ObjectCache::Pull::announced);
  CHECK(second.home.sessions.doubts.empty());
  CHECK(second.cache->share({"main"}));
  check_both(view, "own");
}

TEST_CASE_METHOD(TwoServers, "a server sends what release 1.4 still owed, and keeps what another one has overtaken") {
  const ObjectName changed{"VIEW", "main", "changed"}, dropped{"VIEW", "main", "dropped"}, made{"VIEW", "main", "made"};
  for (const ObjectName& view : {changed, dropped}) share(view, "old");
  for (const ObjectName& view : {changed, made}) second.put(view, "owed");
  second.home.families[objects::kViews].put(dropped, std::nullopt);
  second.write_list("ndb_unsent_objects", {changed, dropped, made});
  const bool is_overtaken = GENERATE(false, true);
  second.home.files_written_s = is_overtaken ? 0 : 2;
  second.restart();
  first.cache->pull(ObjectCache::Pull::announced);
  CHECK(first.state_of(changed) == (is_overtaken ? "old" : "owed"));
  CHECK(second.state_of(changed) == "owed");
  CHECK(second.home.sessions.local.contains(changed) == is_overtaken);
  check_both(dropped, is_overtaken ? "old" : "gone");
  check_both(made, "owed");
  CHECK(second.home.files.at("ndb_unsent_objects").empty());
}

TEST_CASE_METHOD(TwoServers, "a server of release 1.4 that has died while it swapped two views has both again") {
  const ObjectName shared{"VIEW", "main", "v"}, own{"VIEW", "main", "own"}, unfinished{"VIEW", "main", "New"};
  share(shared, "shared");
  second.put(shared, "local");
  second.put(own, "shared");
  second.put(unfinished, "uncommitted");
  second.write_list("ndb_expected_objects", {unfinished.folded(), own, {">STATE", "", "local"}});
  second.restart();
  check_both(shared, "shared");
  check_both(unfinished, "gone");
  CHECK(second.state_of(own) == "local");
}

TEST_CASE_METHOD(TwoServers, "a view follows a table with which release 1.4 was renaming it") {
  const ObjectName before{"VIEW", "main", "before"}, after{"VIEW", "main", "after"};
  share(before, "view");
  const auto catalog = apps.b.cluster->catalog();
  const meta::Table* table = catalog->table("mysql.ndb_objects");
  REQUIRE(table != nullptr);
  const bool is_renamed = GENERATE(false, true);
  second.write_rename(before, after.name, *table, is_renamed ? "mysql.other" : "mysql.ndb_objects");
  second.restart();
  check_both(before, is_renamed ? "gone" : "view");
  check_both(after, is_renamed ? "view" : "gone");
}
