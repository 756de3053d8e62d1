#include "missed_writes.h"

#include "binlog/copies.h"
#include "client/feed_reader.h"
#include "connections.h"
#include "log_gate.h"
#include "dictionary.h"
#include "os/spill_file.h"

namespace ndb::mariadb {
namespace {

std::atomic<std::size_t> defining_statements{0};
std::atomic<Version> last_own_version{0};

bool may_be_own(const feed::Event& e) { return defining_statements != 0 || e.version <= last_own_version; }

}  // namespace

OwnDefinitions::OwnDefinitions() { defining_statements++; }

OwnDefinitions::~OwnDefinitions() {
  static std::mutex in_turn;
  const std::lock_guard lock(in_turn);
  last_own_version = dictionary().catalog_version();
  defining_statements--;
}

Result<std::string> find_missed_write(client::Cluster& cluster, const std::function<bool()>& goes_on) {
  constexpr Time kRarely = 3600 * kSecond;  // the cluster makes epochs durable by itself
  os::SpillFile space(mysql_tmpdir);
  client::Feed feed = cluster.feed({.interval = kRarely, .patience = kSecond, .definitions = true, .spill = &space});
  std::set<std::uint64_t> own;
  while (goes_on()) {
    const Result<const feed::Batch*> batch = feed.next(LogGate::kBeat);
    if (!batch) return batch.failure();
    for (const auto& connection : connections().all()) own.insert(connection->options().session);
    if (*batch == nullptr) {
      log_gate().rest(10 * LogGate::kBeat);
      continue;
    }
    for (const feed::Event& e : (*batch)->events) {
      const meta::TableState& t = e.after ? e.after : e.before;
      if (e.existing || !t || may_be_own(e)) continue;
      if (binlog::is_logged(*t.table)) return t->name;
    }
    for (const feed::Change& change : (*batch)->changes) {
      if (change.operation >= feed::Operation::define || own.contains(change.txn.session)) continue;
      if (binlog::is_logged(*change.table->definition)) return change.table->definition->name;
    }
  }
  return Failure{Error::cancelled, {}};
}

}  // namespace ndb::mariadb
