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
  objects::ObjectChanges follows;  // from the last change of the cluster's tables
  std::function<bool()> fails;
  bool has_database = true;

  Result<objects::ObjectNames> list(const std::vector<std::string>&, const meta::Catalog&) override {
    return names_of(states);
  }

  Result<objects::Objects> read(const objects::ObjectNames& names) override {
    objects::Objects found = states;
    std::erase_if(found, [&](const auto& object) { return !names.contains(object.first); });
    return found;
  }

  bool has_place(const objects::ObjectName&, Bytes, const meta::Catalog&) const override { return has_database; }

  objects::ObjectChanges following(const objects::Objects& objects, const meta::Catalog&) override {
    objects::ObjectChanges changes = follows;
    std::erase_if(changes, [&](const auto& change) { return state_in(objects, change.first) == change.second; });
    return changes;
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
  unsigned families = 0;
  objects::Doubts doubts;
  objects::ObjectNames local;

  void set_shared(const objects::ObjectNames&) override {}
  void set_local(objects::ObjectNames names) override { local = std::move(names); }
  void set_roles(objects::ObjectUses) override {}
  void touch(const objects::ObjectName&) override {}

  void set_doubts(unsigned all, const std::string&, objects::Doubts passing, objects::Doubts lasting) override {
    families = all;
    doubts = std::move(passing);
    doubts.merge(lasting);
  }
};

struct MemoryHome final : objects::Home {
  std::map<unsigned, MemoryFamily> families;
  std::map<std::string_view, std::string> files;
  std::uint64_t files_written_s = 0;
  bool has_database = true;
  MemoryBulletin sessions;

  objects::LocalFamilies local(objects::Scheduler& scheduler) {
    using namespace objects;
    return {families[kTriggers], families[kViews],    families[kRoutines],
            families[kEvents],   families[kAccounts], scheduler};
  }

  objects::Bulletin& bulletin() override { return sessions; }
  void log(const Failure&) override {}
  bool contain(const std::function<void()>& work) override { return work(), true; }
  std::string read_file(std::string_view name) const override { return files.contains(name) ? files.at(name) : ""; }
  std::uint64_t file_time_s(std::string_view) const override { return files_written_s; }
  Failure write_file(std::string_view name, Bytes content) override { return files[name] = content, Failure{}; }
  void keep_replaced(const objects::ObjectName&, Bytes) override {}
  std::vector<std::string> shared_databases(const meta::Catalog&) const override { return {"main"}; }
  bool shares_database(const meta::Catalog&, const std::string&) const override { return has_database; }
  void remove_unlisted_folder(const std::string&) override {}
};

}  // namespace ndb::simtest
