#include "missed_writes.h"

#include <rpl_filter.h>

#include "binlog/copies.h"
#include "connections.h"
#include "dictionary.h"
#include "log_settings.h"
#include "meta/names.h"

namespace ndb::mariadb {
namespace {

// The versions of the catalog that arose while a statement of this server was changing definitions.
class OwnVersions {
 public:
  void begin(Version after) {
    const std::lock_guard lock(mutex_);
    running_.insert(after);
  }

  void end(Version after, Version last) {
    const std::lock_guard lock(mutex_);
    running_.erase(running_.find(after));
    if (logs_own_writes() && last > after) ended_.emplace(last, after);
  }

  // It forgets earlier versions.
  bool contains(Version version) {
    const std::lock_guard lock(mutex_);
    ended_.erase(ended_.begin(), ended_.lower_bound(version));
    if (!running_.empty() && *running_.begin() < version) return true;
    return std::ranges::any_of(ended_, [&](const auto& range) { return range.second < version; });
  }

 private:
  std::mutex mutex_;
  std::multiset<Version> running_;
  std::multimap<Version, Version> ended_;  // the last version of a statement, and the one before its first
};

OwnVersions& own_versions() {
  static OwnVersions instance;
  return instance;
}

bool belongs_in_log(const meta::Table& t) {
  if (!binlog::is_logged(t)) return false;
  return binlog_filter->db_ok(t.database.empty() ? std::string(meta::kDefaultDatabase).c_str() : t.database.c_str());
}

}  // namespace

OwnDefinitions::OwnDefinitions() : after_(dictionary().catalog_version()) { own_versions().begin(after_); }

OwnDefinitions::~OwnDefinitions() { own_versions().end(after_, dictionary().catalog_version()); }

std::string MissedWrites::find(const feed::Batch& batch) {
  for (const auto& connection : connections().all()) own_sessions_.insert(connection->options().session);
  for (const feed::Event& e : batch.events) {
    const meta::TableState& t = e.after ? e.after : e.before;
    if (e.existing || own_versions().contains(e.version)) continue;
    if (t && belongs_in_log(*t.table)) return t->name;
  }
  for (const feed::Change& change : batch.changes) {
    if (change.operation >= feed::Operation::define || own_sessions_.contains(change.txn.session)) continue;
    if (belongs_in_log(*change.table->definition)) return change.table->definition->name;
  }
  return {};
}

}  // namespace ndb::mariadb
