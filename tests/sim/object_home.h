// The data directory of a simulated SQL server, what its sessions know of the shared objects, and their tables.
#pragma once
#include "base/prng.h"
#include "cluster_run.h"
#include "objects/local.h"
#include "objects/store.h"
#include "objects/surroundings.h"
#include "text/table.h"

namespace ndb::simtest {

inline void create_object_tables(ClusterRun& run) {
  using Store = objects::ObjectStore;
  run.ask("ndb create database", {{"database", "mysql"}});
  for (const Store::Of what : {Store::Of::objects, Store::Of::accounts}) {
    const meta::Table table = Store::definition(what);
    text::Json json;
    text::write_definition(json.object().member("name", table.name), table);
    const text::Answer answer = run.ask("ndb create table", {}, json.end_object().text());
    if (!answer.ok()) run.world.fail(answer.value("result"));
  }
}

// A write can fail halfway, as when a statement holds one of the objects.
struct MemoryFamily final : objects::LocalFamily {
  objects::Objects states;
  objects::ObjectChanges follows;  // from the next change of the cluster's tables
  std::function<bool()> fails;

  Result<objects::Objects> read(const meta::Catalog&) override { return states; }
  bool has_place(const objects::ObjectName&, Bytes, const meta::Catalog&) const override { return true; }

  objects::ObjectChanges following(const objects::Objects&, const meta::Catalog&) override {
    return std::exchange(follows, {});
  }

  Failure write(const objects::ObjectChanges& changes, const meta::Catalog&) override {
    for (const auto& [name, state] : changes) {
      if (fails()) return {Error::row_locked, {}};
      put(name, state);
    }
    return {};
  }

  void put(const objects::ObjectName& name, const std::optional<std::string>& state) {
    states.erase(name);
    if (state) states[name] = *state;
  }
};

struct MemoryBulletin final : objects::Bulletin {
  objects::Doubt passing;

  void set_names(const Names&) override {}
  void set_roles(objects::ObjectUses) override {}
  void set_doubts(objects::Doubt doubt, objects::Doubt) override { passing = std::move(doubt); }
  void touch(const objects::ObjectName&, objects::TouchCause, std::uint64_t) override {}
};

struct MemoryHome final : objects::Home {
  std::map<unsigned, MemoryFamily> families;
  std::map<std::string_view, std::string> files;
  MemoryBulletin sessions;

  objects::LocalFamilies local(objects::Scheduler& scheduler) {
    using namespace objects;
    return {families[kTriggers], families[kViews],    families[kRoutines],
            families[kEvents],   families[kAccounts], scheduler};
  }

  objects::Bulletin& bulletin() override { return sessions; }
  bool has_started() const override { return true; }
  void log(const Failure&) override {}
  bool contain(const std::function<void()>& work) override { return work(), true; }
  std::string read_file(std::string_view name) const override { return files.contains(name) ? files.at(name) : ""; }
  std::uint64_t file_time_s(std::string_view) const override { return 0; }
  Failure write_file(std::string_view name, Bytes content) override { return files[name] = content, Failure{}; }
  std::string file_with(const objects::ObjectName&) const override { return {}; }
  void keep_replaced(const objects::ObjectName&, Bytes) override {}
  std::shared_ptr<const meta::Catalog> remembered_catalog() const override { return std::make_shared<meta::Catalog>(); }
  std::vector<std::string> shared_databases(const meta::Catalog&) const override { return {"main"}; }
  bool shares_database(const meta::Catalog&, const std::string&) const override { return true; }
  bool shares_table(const meta::Catalog&, const objects::ObjectName&) const override { return true; }
  void remove_unlisted_folder(const std::string&) override {}
};

}  // namespace ndb::simtest
