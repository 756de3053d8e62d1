#include "client/inspection.h"

#include "base/text.h"
#include "client/links/calls.h"
#include "meta/new_fragments.h"

namespace ndb::client {

namespace {

constexpr Time kInspectionPatience = 3 * kSecond;
constexpr Time kInspectAgain = 10 * kMillisecond;
constexpr std::size_t kLocksInspectedMax = 250'000;  // beyond these, a worker gives one page

using WorkerAddress = std::pair<NodeId, WorkerId>;

Result<std::vector<WorkerAddress>> serving_workers(Cluster& cluster) {
  cluster.refresh();
  const auto catalog = cluster.catalog();
  std::vector<WorkerAddress> workers;
  for (const auto& [id, node] : catalog->nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync) continue;
    for (WorkerId worker = 0; worker < node.workers; worker++) workers.emplace_back(id, worker);
  }
  if (workers.empty()) return {Error::unreachable, "no data node serves"};
  return workers;
}

Result<std::vector<WorkerAddress>> workers_that_postpone(Cluster& cluster) {
  auto workers = serving_workers(cluster);
  if (cluster.catalog()->feature_level >= meta::kLevelWithBulkMoves) return workers;
  return {Error::illegal_change, fmt::format("postponing indexes needs feature level {}; 'ndb-mgm upgrade' raises it",
                                             meta::kLevelWithBulkMoves)};
}

Result<std::string> ask_worker(Cluster& cluster, WorkerAddress at, const wire::InspectionCall& call) {
  const std::string body(reinterpret_cast<const char*>(&call), sizeof call);
  const Time deadline = cluster.now() + kInspectionPatience;
  for (;; cluster.sleep(limits::kClientBackOffMax)) {
    auto answer = cluster.call({at.first, at.second, wire::kInspect.type, body, kInspectionPatience});
    // The node's catalog may lag behind this client's.
    const bool again = answer.error() == Error::too_many_open || answer.error() == Error::no_such_table;
    if (!again || cluster.now() >= deadline) return answer;
  }
}

bool means_silence(Error e) { return e == Error::node_failure || e == Error::not_ready; }

// `read` takes the items of one answer, and returns whether to ask again with the call that it has changed.
template <class T, class Read>
Result<Inspected<T>> inspect_workers(Cluster& cluster, wire::Inspection what, Read read) {
  const auto workers = serving_workers(cluster);
  if (!workers) return workers.failure();
  Inspected<T> all;
  for (const WorkerAddress& at : *workers) {
    wire::InspectionCall call{what};
    for (bool more = !all.silent.contains(at.first); more;) {
      const auto answer = ask_worker(cluster, at, call);
      if (!answer && !means_silence(answer.error())) return answer.failure();
      if (!answer) {
        all.silent.insert(at.first);
        break;
      }
      Reader r(*answer);
      more = read(r, at, &all, &call);
      if (r.bad()) return {Error::bad_message, fmt::format("the answer of node {} is damaged", at.first)};
    }
  }
  if (std::ranges::all_of(*workers, [&](const WorkerAddress& at) { return all.silent.contains(at.first); }))
    return {Error::unreachable, "no data node answers"};
  std::erase_if(all.items, [&](const auto& item) { return all.silent.contains(item.node); });
  return all;
}

template <class T>
Result<Inspected<T>> inspect_replicas(Cluster& cluster, wire::Inspection what) {
  const auto read = [](Reader& r, WorkerAddress at, auto* all, wire::InspectionCall* next) {
    const bool more = r.u8() != 0 && r.left() != 0;
    while (r.left() != 0) {
      const auto replica = r.get<T>();
      all->items.push_back({at.first, at.second, replica});
      next->table = replica.table;
      next->argument = replica.fragment + std::uint64_t{1};
    }
    return more;
  };
  return inspect_workers<T>(cluster, what, read);
}

}  // namespace

Result<Inspected<wire::WorkerFigures>> inspect_figures(Cluster& cluster) {
  const auto read = [](Reader& r, WorkerAddress at, auto* all, wire::InspectionCall*) {
    if (r.left() < offsetof(wire::WorkerFigures, lookup_calls)) r.fail();
    std::string bytes(r.raw(r.left()));
    bytes.resize(sizeof(wire::WorkerFigures));
    all->items.push_back({at.first, at.second, load<wire::WorkerFigures>(bytes.data())});
    return false;
  };
  return inspect_workers<wire::WorkerFigures>(cluster, wire::Inspection::figures, read);
}

Result<Inspected<wire::ReplicaMemory>> inspect_memory(Cluster& cluster) {
  return inspect_replicas<wire::ReplicaMemory>(cluster, wire::Inspection::memory);
}

Result<Inspected<wire::ReplicaCounters>> inspect_counters(Cluster& cluster) {
  return inspect_replicas<wire::ReplicaCounters>(cluster, wire::Inspection::counters);
}

Result<Inspected<wire::FragmentSize>> inspect_sizes(Cluster& cluster) {
  return inspect_replicas<wire::FragmentSize>(cluster, wire::Inspection::sizes);
}

Result<Inspected<wire::RowLock>> inspect_locks(Cluster& cluster) {
  const auto read = [](Reader& r, WorkerAddress at, auto* all, wire::InspectionCall* next) {
    next->argument = r.u64();
    while (r.left() != 0) all->items.push_back({at.first, at.second, r.get<wire::RowLock>()});
    const bool goes_on = all->items.size() < kLocksInspectedMax;
    if (next->argument != 0 && !goes_on) all->incomplete.insert(at.first);
    return next->argument != 0 && goes_on;
  };
  return inspect_workers<wire::RowLock>(cluster, wire::Inspection::all_locks, read);
}

// A node that fails meanwhile is passed over: it packs its rows when it restores them.
Failure compact_memory(Cluster& cluster, std::span<const TableId> tables, const std::function<bool()>& interrupted) {
  const auto workers = serving_workers(cluster);
  if (!workers) return workers.failure();
  std::map<WorkerAddress, std::uint64_t> tickets;
  for (const WorkerAddress& at : *workers) {
    for (const TableId table : tables) {  // one pass serves all requests that have waited for it
      const auto answer = ask_worker(cluster, at, {wire::Inspection::compact, table});
      if (!answer && !means_silence(answer.error())) return answer.failure();
      if (!answer) break;
      tickets[at] = Reader(*answer).u64();
    }
  }
  if (tickets.empty()) return {Error::unreachable, "no data node answers"};
  for (const auto& [at, ticket] : tickets) {
    for (;; cluster.sleep(kInspectAgain)) {
      const auto answer = ask_worker(cluster, at, {wire::Inspection::compacted, 0, ticket});
      if (!answer && !means_silence(answer.error())) return answer.failure();
      if (!answer || Reader(*answer).u8() != 0) break;
      if (interrupted()) return {Error::cancelled, "interrupted; the data nodes finish compacting by themselves"};
    }
  }
  return {};
}

Failure postpone_indexes(Cluster& cluster, TableId table) {
  const auto workers = workers_that_postpone(cluster);
  if (!workers) return workers.failure();
  for (const WorkerAddress& at : *workers) {
    const auto answer = ask_worker(cluster, at, {wire::Inspection::postpone_indexes, table});
    if (!answer && !means_silence(answer.error())) return answer.failure();
  }
  return {};
}

// A node that fails meanwhile is passed over: it builds its indexes before it serves again.
Failure build_postponed_indexes(Cluster& cluster, TableId table) {
  auto workers = workers_that_postpone(cluster);
  if (!workers) return workers.failure();
  while (!workers->empty()) {
    for (const WorkerAddress& at : std::exchange(*workers, {})) {
      const auto answer = ask_worker(cluster, at, {wire::Inspection::build_indexes, table});
      if (!answer && !means_silence(answer.error())) return answer.failure();
      if (answer && Reader(*answer).u8() == 0) workers->push_back(at);
    }
    if (!workers->empty()) cluster.sleep(kInspectAgain);
  }
  return {};
}

}  // namespace ndb::client
