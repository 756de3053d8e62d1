#include "mgmt/sessions.h"

#include <algorithm>
#include <tuple>

#include "mgmt/backup_search.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

// All requests except those about the session, the event log, or the stored configuration that data nodes need before
// they can help to elect a leader.
bool asks_catalog(const Request& r) {
  static const std::set<std::string_view> alone = {"get version",
                                                   "set clientversion",
                                                   "check connection",
                                                   "get mgmd nodeid",
                                                   "get session id",
                                                   "get session",
                                                   "list sessions",
                                                   "purge stale sessions",
                                                   "end session",
                                                   "bye",
                                                   "start tls",
                                                   "list certs",
                                                   "get tls stats",
                                                   "transporter connect",
                                                   "get info clusterlog",
                                                   "set logfilter",
                                                   "listen event",
                                                   "report event",
                                                   "ndb list events",
                                                   "ndb wait",
                                                   "ndb check connection",
                                                   "ndb report failure"};
  if (r.command->name == "ndb get config") return r.number("generation") != 0 || r.number("effective") != 0;
  return alone.count(r.command->name) == 0;
}

bool may_be_costly(const Request& r) { return asks_catalog(r) || r.command->name == "ndb list events"; }

// The state of the cluster says that there is no leader. These answers would pass an old catalog off as the truth.
void dispatch(Context& context, Session& s, const Request& r) {
  static const std::set<std::string_view> lists = {"ndb list tables", "ndb describe table", "ndb list jobs",
                                                   "ndb show job",    "ndb list backups",   "ndb get protection"};
  if (context.core.has_old_catalog() && (lists.contains(r.command->name) || r.number("dry_run") != 0))
    return context.complain(s, r, {Error::not_leader, "this server has not heard from a leader since its start"});
  if (!answer_again(context, s, r)) handlers().at(r.command->name)(context, s, r);
}

}  // namespace

void Sessions::open(env::LinkId link, std::string address) {
  Session& s = *(sessions_[link] = std::make_unique<Session>(context_.now, link, next_session_++, std::move(address)));
  s.identity = context_.out->identity(link);
  if (!s.identity) return;
  s.client_version = text::kTextVersion;  // it was said before TLS began
  context_.access.certificates().saw(*s.identity);
}

void Sessions::on_text(const env::Event& event) {
  auto i = sessions_.find(event.link);
  if (i == sessions_.end()) return;
  Session& s = *i->second;
  if (s.ending || s.listening) return;
  if (context_.out->backlog(s.link) > limits::kTextUnreadMax) {
    context_.out->log(env::Severity::warning,
                      "closing the session of " + s.address + ": it sends requests but does not read the answers");
    s.ending = true;
    context_.out->close(s.link);
    return;
  }
  // One certificate may have thousands of sessions. Below the role operator, only definitions of tables are long.
  constexpr std::size_t kShortRequestBytes = 16u << 10;
  const bool brief = s.identity && s.identity->restricted() && (s.busy || !s.identity->has(env::Right::schema));
  s.received += event.data.size();
  if (brief ? s.received > kShortRequestBytes : s.reader.unread() + event.data.size() > 2 * limits::kTextBulkBytesMax) {
    context_.out->log(env::Severity::warning,
                      "closing the session of " + s.address + ": it sends too much without waiting for answers");
    s.ending = true;
    context_.out->close(s.link);
    return;
  }
  charge();
  if (s.reader.unread() == 0) s.pipelined = 0;
  s.reader.feed(event.data);
  s.arrived = event.data.size();
  read_requests(s);
  if (auto again = sessions_.find(event.link); again != sessions_.end()) again->second->arrived = 0;
}

void Sessions::read_requests(Session& s) {
  Request r;
  std::string complaint;
  const env::LinkId link = s.link;
  constexpr std::size_t kRequestsAtOnce = 8;  // of a role below operator; our tools send one
  while (!s.busy && !s.ending && !s.listening) {
    const bool floods = s.pipelined++ >= kRequestsAtOnce && s.identity && s.identity->restricted();
    if (s.reader.unread() > 0 && (floods || context_.out->backlog(link) > limits::kTextUnreadMax)) {
      s.ending = true;
      return context_.out->close(link);
    }
    switch (s.reader.next(&r, &complaint)) {
      case RequestReader::Got::nothing:
        s.pipelined = 0;
        return;
      case RequestReader::Got::request: {
        s.since = context_.now;
        s.useful = true;
        s.received = s.reader.unread();
        if (const Failure f = context_.access.begin(s, r)) {
          context_.complain(s, r, f);
          break;
        }
        if (asks_catalog(r) && !context_.core.is_current())
          return postpone(s, r, Waiting::Kind::catalog, context_.current_at_latest);
        if (may_be_costly(r) && context_.now < next_turn(s)) return postpone(s, r, Waiting::Kind::turn, next_turn(s));
        serve(s, r);
        break;
      }
      case RequestReader::Got::complaint:
        s.received = s.reader.unread();
        context_.answer(s, "result: " + complaint + "\n\n");
        break;
      case RequestReader::Got::broken:
        context_.answer(s, "result: " + complaint + "\n\n");
        context_.out->log(env::Severity::warning, "closing the session of " + s.address + ": " + complaint);
        s.ending = true;
        context_.out->close(link);
        break;
    }
    if (sessions_.find(link) == sessions_.end()) return;  // it has become a frame link
  }
}

Time Sessions::next_turn(const Session& s) const {
  const auto turn = s.identity ? turns_.find(s.identity->name) : turns_.end();
  return turn == turns_.end() || !s.identity->restricted() ? 0 : turn->second;
}

void Sessions::serve(Session& s, const Request& r) {
  if (s.identity && s.identity->restricted()) {
    Time& turn = turns_[served_.emplace_back(s.identity->name)];
    served_at_ = context_.now;
    turn = std::max(turn, context_.now + 1);
    context_.out->wake_at(context_.now + 1);
  }
  dispatch(context_, s, r);
}

// A machine reads no clock, so the cost of a step is the time until the next one.
void Sessions::charge() {
  constexpr Time kCheap = 2 * kMillisecond, kPauseMax = 500 * kMillisecond;
  const Time cost = context_.now - served_at_;
  if (cost == 0) return;
  for (const std::string& name : std::exchange(served_, {})) {
    if (cost > kCheap) turns_[name] = std::max(turns_[name], context_.now + std::min(3 * cost, kPauseMax));
  }
}

void Sessions::postpone(Session& s, Request& r, Waiting::Kind kind, Time deadline) {
  std::string bulk = std::move(r.bulk);
  Waiting& w = wait(s, r, deadline);
  w.kind = kind;
  w.request.bulk = std::move(bulk);
}

void Sessions::close(env::LinkId link) {
  auto i = sessions_.find(link);
  if (i == sessions_.end()) return;
  std::erase_if(waiting_, [&](const auto& w) { return w->link == link; });  // its proposal continues
  context_.access.finish(*i->second, {});
  context_.node_ids.release_session(i->second->number);
  context_.log.forget(link);
  sessions_.erase(i);
}

Session* Sessions::find(env::LinkId link, std::uint64_t number) {
  auto i = sessions_.find(link);
  return i != sessions_.end() && i->second->number == number ? i->second.get() : nullptr;
}

Waiting& Sessions::wait(Session& s, const Request& request, Time deadline) {
  s.busy = true;
  auto w = std::make_unique<Waiting>();
  w->link = s.link;
  w->session = s.number;
  w->request = request;
  w->request.bulk.clear();
  w->deadline = deadline;
  waiting_.push_back(std::move(w));
  return *waiting_.back();
}

// Answers requests whose deadline or version has been reached, and continues reading in sessions that were answered.
void Sessions::check_waiting() {
  charge();
  bool made_piece = false;  // one in each step
  for (std::size_t i = 0; i < waiting_.size(); ++i) {
    Waiting& w = *waiting_[i];
    if (w.done) continue;
    const bool over = context_.now >= w.deadline;
    switch (w.kind) {
      case Waiting::Kind::change:
        break;  // Server::on_result() finishes it
      case Waiting::Kind::gather:
        if (w.gather->missing.empty() || over) finish_gather(context_, w);
        break;
      case Waiting::Kind::version:
        finish_version(context_, w, over);
        break;
      case Waiting::Kind::node_id:
        finish_node_id(context_, w, over);
        break;
      case Waiting::Kind::host_names:
        finish_host_names(context_, w, over);
        break;
      case Waiting::Kind::catalog:
        if (context_.core.is_current()) resume(w);
        break;
      case Waiting::Kind::turn:
        if (over && (w.deadline = next_turn(*find(w.link, w.session))) <= context_.now) resume(w);
        break;
      case Waiting::Kind::pieces:
        if (!std::exchange(made_piece, true)) w.done = w.piece(*find(w.link, w.session));
        break;
      case Waiting::Kind::polled:
        w.done = w.piece(*find(w.link, w.session));
        break;
      case Waiting::Kind::backup:
        finish_backup(context_, w);
        break;
      case Waiting::Kind::backup_files:
        continue_backup_search(context_, w, over);
        break;
      case Waiting::Kind::seal:
        finish_seal(context_, w);
        break;
      case Waiting::Kind::everywhere:
        if (over || known_everywhere(context_, w.above)) answer_change(context_, w, w.outcome);
        break;
    }
    if (!waiting_[i]->done) context_.out->wake_at(waiting_[i]->deadline);
  }
  std::vector<std::pair<env::LinkId, std::uint64_t>> free;
  std::erase_if(waiting_, [&](const auto& w) {
    if (w->done) free.emplace_back(w->link, w->session);
    return w->done;
  });
  for (const auto& [link, number] : free) {
    if (Session* s = find(link, number); s != nullptr && !s->busy && s->reader.unread() > 0) {
      read_requests(*s);
      context_.out->wake_at(context_.now);  // the answer may be known already
    }
  }
}

// A request that came before the catalog was known, or before its turn. `w` may have moved when this returns.
void Sessions::resume(Waiting& w) {
  w.done = true;
  Session* s = find(w.link, w.session);
  if (s == nullptr) return;
  s->busy = false;
  const Request request = std::move(w.request);
  serve(*s, request);
}

// New callers wait and all places are taken. Sessions without any request so far are closed first, oldest first, then
// those of roles below operator, then those idle for longest. An operator's session stays if it waits for an answer,
// listens to events or holds a node id.
void Sessions::make_room(std::size_t n) {
  n -= context_.peers.make_room(n, *context_.out);
  std::set<std::uint64_t> holders;
  for (const auto& [node, r] : context_.node_ids.all()) holders.insert(r.session);
  const auto trusted = [](const Session* s) { return !s->identity || !s->identity->restricted(); };
  std::vector<const Session*> idle;
  for (const auto& [link, s] : sessions_) {
    const bool in_use = s->busy || s->listening || holders.count(s->number) != 0;
    if (!s->ending && (!in_use || !trusted(s.get()))) idle.push_back(s.get());
  }
  n = std::min(n, idle.size());
  std::partial_sort(idle.begin(), idle.begin() + static_cast<std::ptrdiff_t>(n), idle.end(),
                    [&](const Session* a, const Session* b) {
                      return std::tuple(a->useful, trusted(a), a->since, a->number) <
                             std::tuple(b->useful, trusted(b), b->since, b->number);
                    });
  for (std::size_t i = 0; i < n; ++i) context_.out->close(idle[i]->link);
}

}  // namespace ndb::mgmt
