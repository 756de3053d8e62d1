#include "node/fragment_passes.h"

#include <algorithm>
#include <set>

#include "base/probe.h"
#include "base/work.h"

namespace ndb::node {

namespace {
constexpr std::size_t kPassRowsAlone = 512, kPassRowsBeside = 64;  // in a batch, without and with clients
// In flight without clients, for all workers and jobs together. With few, two nodes would take turns instead of working
// at the same time. With clients, each worker has one batch of each job in flight.
constexpr std::size_t kPassBatchesAlone = 48, kPassBatchesAloneMin = 2;
constexpr Time kPassRemembersClients = kSecond;  // one that meets the full speed waits for many batches
constexpr Time kPassRetry = 5 * kMillisecond;
constexpr Time kPassReportEvery = 100 * kMillisecond;
}  // namespace

void FragmentPasses::watch_clients(Time now, const meta::Catalog& c) {
  std::erase_if(paces_, [&](const auto& p) { return !c.jobs.contains(p.first) || !c.jobs.at(p.first).alters(); });
  for (const auto& [id, job] : c.jobs) {
    if (job.alters()) paces_.try_emplace(id, served(), kPassRemembersClients).first->second.look(now, *this, true);
  }
}

void FragmentPasses::set_catalog(Time now, const std::shared_ptr<const meta::Catalog>& catalog) {
  watch_clients(now, *catalog);
  const auto wanted = [&](const meta::Job& job) {
    return job.alters() && job.rows_pending && client::nodes_make_pass(job);
  };
  std::erase_if(jobs_, [&](const auto& j) {
    const auto job = catalog->jobs.find(j.first);
    const bool stays = job != catalog->jobs.end() && wanted(job->second) && job->second.view == j.second.view &&
                       (catalog->view == rules_->catalog().view ||
                        client::Placement(*catalog->table(j.second.table)).id() == j.second.placement.id());
    if (!stays) transactions_.abandon(j.first);
    return !stays;
  });
  for (const auto& [id, job] : catalog->jobs) {
    if (!wanted(job)) continue;
    if (!rules_ || rules_->catalog().view != catalog->view) {
      rules_ = std::make_shared<client::Rules>(catalog);
      transactions_.set_catalog(catalog);
    }
    follow(*catalog, job);
  }
  wake_ = jobs_.empty() ? kNever : 0;
  if (!jobs_.empty()) return;
  rules_.reset();
  transactions_.set_catalog(nullptr);
}

// Gives the job a task for each fragment whose primary is here, and its share of the rate.
void FragmentPasses::follow(const meta::Catalog& c, const meta::Job& wanted) {
  if (!jobs_.contains(wanted.id))
    jobs_.emplace(wanted.id, Job{wanted.table, wanted.view, client::Placement(*c.table(wanted.table))});
  Job& job = jobs_.at(wanted.id);
  std::set<std::pair<NodeId, WorkerId>> workers;
  for (const FragmentId f : job.placement.fragments()) {
    const NodeId primary = c.primary({job.table, f});
    const meta::Node* n = c.node(primary);
    if (n != nullptr) workers.emplace(primary, c.worker(*n, f));
    if (n == nullptr || primary != options_.node || c.worker(*n, f) != options_.worker) {
      job.tasks.erase(f);
    } else if (!job.tasks.contains(f)) {
      job.tasks[f] = std::make_shared<Task>(Task{{rules_, wanted}});
    }
  }
  job.workers = static_cast<std::uint32_t>(std::max<std::size_t>(workers.size(), 1));
  paces_.at(wanted.id).set(wanted.pace, job.workers);
}

std::uint64_t FragmentPasses::served() const {
  const txn::WorkerCounters& c = worker_.counters();
  return c.read_time.total() + c.transaction_time.total() + c.scans;
}

// A node that only receives the new rows does not see the clients whose writes it gets.
bool FragmentPasses::crowds_clients(std::uint64_t id, const Job& job) {
  txn::Replicas& replicas = worker_.replicas();
  if (!replicas.claim().is_short(replicas.memory_used())) return false;
  const meta::Catalog& c = worker_.catalog();
  const meta::Table& altered = *c.table(job.table);
  if (altered.alteration.phase != meta::Phase::copying) return false;
  const bool sees_clients = std::ranges::count(altered.distribution.groups, c.node(options_.node)->group) != 0;
  if (sees_clients && !paces_.at(id).has_met_clients()) return false;
  std::uint64_t taken = 0;
  for (const TableId hidden : altered.alteration.tables) {
    const txn::TableState* table = replicas.table(hidden);
    if (table == nullptr) continue;
    for (const auto& r : table->replicas) taken += r ? r->rows.bytes() : 0;
  }
  return taken != 0 && replicas.is_crowded_by(taken, 0) && !replicas.is_freeing();
}

void FragmentPasses::pump_jobs(Time now) {
  now_ = now;
  for (auto& [id, pace] : paces_) pace.look(now, *this, true);
  for (auto& [id, job] : jobs_) {
    if (job.crowds || !crowds_clients(id, job)) continue;
    job.crowds = true;
    report();
  }
  if (now < wake_) return;
  const work::Doing doing("altering a table");
  wake_ = kNever;
  auto next = jobs_.upper_bound(last_job_);
  for (std::size_t n = jobs_.size(); n > 0; n--, ++next) {
    if (next == jobs_.end()) next = jobs_.begin();
    if (!pump_job(next->first, next->second)) continue;
    last_job_ = next->first;
    wake_ = now;
    break;
  }
  if (now >= next_report_) report();
  wake_ = std::min(wake_, next_report_);
}

// False: it has nothing to do before an answer, a catalog or wake_.
bool FragmentPasses::pump_job(std::uint64_t id, Job& job) {
  if (job.crowds) return false;
  reorg::Pace& pace = paces_.at(id);
  const std::size_t alone = std::max(kPassBatchesAlone / (job.workers * jobs_.size()), kPassBatchesAloneMin);
  if (job.under_way >= (pace.beside_clients() ? 1 : alone)) return false;
  const auto next = std::ranges::find_if(
      job.tasks, [](const auto& t) { return t.second->pass.wants_rows() || t.second->pass.has_keys(); });
  if (next == job.tasks.end()) return false;
  const std::shared_ptr<Task>& task = next->second;
  const txn::Replica* r = worker_.replica({job.table, next->first});
  if (!worker_.admits() || r == nullptr || r->role != txn::Role::primary) job.retry = now_ + kPassRetry;
  if (!worker_.has_room_for_planned()) job.retry = std::max(job.retry, now_ + txn::Context::kPause * 10);
  if (const Time due = std::max(job.retry, pace.due()); now_ < due) {
    wake_ = std::min(wake_, due);
    return false;
  }
  const bool simulated = options_.slice_rows < limits::kSliceRowsMin;  // small tables play large ones
  const std::size_t rows = simulated ? pace.rows(4 * options_.slice_rows + 1, options_.slice_rows + 1)
                                     : pace.rows(kPassRowsAlone, kPassRowsBeside);
  auto batch = next_batch(job, next->first, *task, rows);
  if (task->pass.ended()) next_report_ = 0;
  if (!batch) return true;
  NDB_PROBE("node.pass_batch");
  pace.moved(static_cast<std::uint32_t>(batch->keys().size()));
  job.under_way++;
  transactions_.start(id, std::move(batch),
                      [this, &job, &pace, task, began = now_](const client::PassBatch& ended, Error error) {
                        job.under_way--;
                        pace.ended(now_ - began);
                        if (task->pass.end(ended, error)) job.retry = now_ + kPassRetry;
                        if (task->pass.ended()) next_report_ = 0;
                        wake_ = now_;
                      });
  return true;
}

// Null: this part of the fragment has no rows.
std::unique_ptr<client::PassBatch> FragmentPasses::next_batch(const Job& job, FragmentId fragment, Task& task,
                                                              std::size_t rows) {
  constexpr int kRangesMax = 16;
  if (task.pass.has_keys()) return task.pass.begin(rules_, rows);
  txn::Replica& r = *worker_.replica({job.table, fragment});
  if (task.cursor == 0) task.cursor = store::scan_begin(r.rows.fill_range_bits());
  rows = task.pass.batch_rows(rows);
  found_.clear();
  for (int n = 0; n < kRangesMax && found_.size() < rows && task.cursor != store::kScanEnd; n++)
    task.cursor = r.rows.scan(task.cursor, found_, rows - found_.size());
  if (task.cursor == store::kScanEnd) task.pass.end_scan();
  if (!r.table.table->distribution.next.empty()) {  // a reorganisation has copied rows here, or has yet to remove some
    std::erase_if(found_,
                  [&](store::RowRef ref) { return job.placement.fragment_of(r.rows.hash_of(ref)) != fragment; });
  }
  if (r.rows.cold() != nullptr) {  // the transaction fetches the columns that are on disk
    for (const store::RowRef ref : found_) {
      task.pass.add(r.rows.row(ref)->remnant() ? r.rows.in_memory(ref) : r.rows.image(ref));
    }
    return task.pass.begin(rules_, rows);
  }
  images_.clear();
  std::deque<std::string> unpacked;
  for (const store::RowRef ref : found_) {
    const Bytes image = r.rows.image(ref);
    images_.push_back(r.rows.row(ref)->plain() ? image : Bytes(unpacked.emplace_back(image)));
  }
  std::vector<Writer> rooms(r.table.shape.has_dropped() ? images_.size() : 0);  // their copies are read with blanks
  for (std::size_t i = 0; i < rooms.size(); i++) images_[i] = r.table.shape.blanked(images_[i], rooms[i]);
  return task.pass.begin(rules_, images_);
}

void FragmentPasses::on_reply(Time now, Bytes body) {
  now_ = now;
  const work::Doing doing("altering a table");
  transactions_.on_reply(body);
}

// Reports are repeated, because a server may miss them or take charge later.
void FragmentPasses::report() {
  next_report_ = now_ + kPassReportEvery;
  reports_.clear();
  const auto add = [&](const wire::PassReport& part) {
    const std::size_t at = wire::begin_message(reports_, wire::Type::pass_report, kControl, kControl);
    encode(reports_, part);
    wire::end_message(reports_, at);
  };
  for (const auto& [id, job] : jobs_) {
    const std::uint64_t placement = job.placement.id();
    for (const auto& [fragment, task] : job.tasks) {
      const wire::PassResult result = job.crowds ? wire::PassResult{0, Error::memory_full} : task->pass.result();
      add({id, job.view, placement, fragment, task->pass.ended(), result});
    }
    if (job.crowds) add({id, job.view, placement, job.placement.fragments().front(), true, {0, Error::memory_full}});
  }
}

}  // namespace ndb::node
