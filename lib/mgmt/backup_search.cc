#include "mgmt/backup_search.h"

#include <algorithm>

#include "base/text.h"
#include "meta/backup_order.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr Time kSearchEvery = 10 * kMillisecond;
constexpr Time kSearchPatience = 10 * kSecond;  // a tool waits 15 s for an answer

void begin_search(Context& context, Waiting& w, BackupSearch search) {
  search.request = context.orders.next_request++;
  search.until = context.now + kSearchPatience;
  for (const auto& [id, n] : context.seen->nodes) {
    if (n.type == meta::NodeType::data) search.missing.insert(id);
  }
  w.kind = Waiting::Kind::backup_files;
  w.deadline = context.now;
  w.search = std::make_unique<BackupSearch>(std::move(search));
}

void end_search_before_start(Context& context, Waiting& w) {
  w.done = true;
  BackupSearch& search = *w.search;
  Session* s = context.sessions.find(w.link, w.session);
  if (s == nullptr) return;
  if (search.holder != 0) {
    const std::string text =
        fmt::format("node {} has files of an earlier backup {}; choose another id", search.holder, search.backup);
    return context.complain(*s, w.request, {Error::backup_exists, text});
  }
  if (search.missing.empty()) return change(context, *s, w.request, std::move(*search.start));
  const std::string text = fmt::format("node {} does not tell whether it has a backup {}; check its disk",
                                       *search.missing.begin(), search.backup);
  context.complain(*s, w.request, {Error::not_ready, text});
}

void end_search_after_deletion(Context& context, Waiting& w) {
  if (const BackupSearch& search = *w.search; !search.missing.empty()) {
    w.outcome.error = Error::not_ready;
    w.outcome.text = fmt::format("backup {} no longer counts, but node {} still has files of it; check that disk",
                                 search.backup, *search.missing.begin());
  }
  answer_change(context, w, w.outcome);
}

}  // namespace

void start_unused_backup(Context& context, Session& s, const Request& r, meta::StartBackup start) {
  const meta::Catalog& c = *context.seen;
  const std::uint64_t id = start.backup;
  const bool is_lower = id != 0 && id < c.next_backup;
  if (!is_lower || c.backup_jobs.contains(id) || !start.options.directory.empty())  // the catalog decides
    return change(context, s, r, std::move(start));
  BackupSearch search;
  search.backup = id;
  search.start = std::move(start);
  search.order = fmt::format("backup {} any ", id);
  begin_search(context, context.wait(s, r, kNever), std::move(search));
}

bool await_backup_deletion(Context& context, Waiting& w, const meta::CommandResult& outcome) {
  const std::string_view command = w.request.command->name;
  if (outcome.error != Error::ok || (command != "ndb remove backup" && command != "ndb abort backup")) return false;
  const auto c = context.catalog();
  const auto b = c->backup_jobs.find(outcome.ids.empty() ? static_cast<std::uint64_t>(w.request.number("backup"))
                                                         : outcome.ids.front());
  if (b == c->backup_jobs.end()) return false;
  // A backup may have failed because the files in its place are another cluster's.
  if (b->second.state != meta::BackupState::removed && b->second.error != Error::cancelled) return false;
  BackupSearch search;
  search.backup = b->first;
  search.order = fmt::format("backup {} own {}", b->first, b->second.options.directory);
  w.outcome = outcome;
  begin_search(context, w, std::move(search));
  return true;
}

void on_backup_search_report(BackupSearch* search, NodeId node, std::string_view report) {
  if (report == "backup_files=0\n") search->missing.erase(node);
  if (report == "backup_files=1\n") search->holder = node;
}

void continue_backup_search(Context& context, Waiting& w, bool asks_again) {
  BackupSearch& search = *w.search;
  // Only nodes in sync write a backup. The others delete their files when they return.
  std::erase_if(search.missing, [&](NodeId id) {
    const meta::Node* n = context.seen->node(id);
    return n == nullptr || n->state != meta::NodeState::in_sync || (!search.start && !in_contact(context, *n));
  });
  if (search.missing.empty() || context.now >= search.until || (search.start && search.holder != 0))
    return search.start ? end_search_before_start(context, w) : end_search_after_deletion(context, w);
  if (!asks_again) return;
  for (const NodeId id : search.missing) order_report(context, id, search.request, search.order);
  w.deadline = context.now + kSearchEvery;
}

}  // namespace ndb::mgmt
