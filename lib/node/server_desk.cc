#include "node/server_desk.h"

#include "meta/rights.h"
#include "node/lock_keeper.h"
#include "servers/registrar.h"
#include "wire/client_lease.h"

namespace ndb::node {
namespace {

constexpr Time kShortestServerLease = 2 * kSecond;
constexpr Time kTroubleRemembered = 3 * kSecond;
constexpr std::size_t kServerNotesMax = 64;

void answer_server(const Context& context, const servers::Caller& caller, const Result<std::string>& answer) {
  if (context.plane.peers().session_of(caller.link) != caller.session) return;
  Writer& w = context.out->link(caller.link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, 0);
  w.u32(caller.request);
  w.put(answer.error());
  w.raw(answer ? *answer : answer.failure().text);
  wire::end_message(w, at);
}

bool may_lock(const env::Identity& who, const servers::Resource& resource, const meta::Catalog& catalog) {
  if (resource.space == servers::Space::name || resource == servers::Resource::right_to_change())
    return who.has(env::Right::write);
  if (resource.space == servers::Space::objects) return who.has(env::Right::write, "mysql", "ndb_objects");
  if (resource.space != servers::Space::table) return who.has(env::Right::write, {});
  if (const meta::Table* parent = resource.is_gate() ? catalog.table(resource.name) : nullptr)
    return has_right(who, env::Right::schema, *parent);
  meta::Table future;
  place(&future, resource.database, resource.name);
  const meta::Table* present = catalog.table(future.name);
  const meta::Table& t = present != nullptr && present->database == future.database ? *present : future;
  return has_right(who, env::Right::write, t) || has_right(who, env::Right::schema, t);
}

std::vector<servers::Address> management_addresses(const meta::Catalog& c) {
  std::vector<servers::Address> addresses;
  if (c.config() == nullptr || c.feature_level < wire::kLevelWithNodeHealth) return addresses;
  for (control::Peers::Server& server : control::Peers::servers_of(*c.config())) {
    if (!server.host.empty() && server.port != 0) addresses.push_back({std::move(server.host), server.port});
  }
  return addresses;
}

// Clients have chosen parts of it.
void make_printable(std::string* text) {
  std::ranges::replace_if(
      *text, [](unsigned char c) { return c < ' '; }, '?');
}

}  // namespace

// One term as the registrar.
class ServerDesk::Office final : private servers::Registrar::Host {
 public:
  explicit Office(const ServerDesk& desk) : desk_(desk), context_(desk.context_), registrar_(*this, context_.catalog) {}
  servers::Registrar& registrar() { return registrar_; }

 private:
  void answer(const servers::Caller& caller, const Result<std::string>& answer) override {
    answer_server(context_, caller, answer);
  }
  void tell_guest(NodeId guest, const servers::GuestVerdicts& verdicts) override {
    if (const env::LinkId link = context_.plane.peers().link_of(guest))
      wire::write_record(context_.out->link(link), verdicts);
  }
  void propose(const meta::ChangeSqlServers& change) override {
    control::Member& member = context_.plane.member();
    std::erase_if(proposals_, [&](const auto& proposal) { return !member.proposing(proposal.second); });
    const std::tuple key(change.step, change.id, change.server.token);
    if (proposals_.contains(key) || proposals_.size() > std::size_t{2} * meta::kSqlServersMax) return;
    proposals_[key] = member.propose(context_.now, {{}, 0, change});
  }
  Failure check_rights(const servers::Caller& caller, const servers::Claim& claim) const override {
    const auto who = context_.out->identity(caller.link);
    if (!who || claim.kind != servers::Claim::Kind::lock) return {};
    const auto is_allowed = [&](const servers::Resource& r) { return may_lock(*who, r, *context_.catalog); };
    if (std::ranges::all_of(claim.resources, is_allowed)) return {};
    return {Error::no_write_right, who->lacks(env::Right::write)};
  }
  std::map<std::string, std::uint64_t> taken_names() const override { return desk_.lock_keeper_.taken_names(); }
  Time lease_length() const override {
    const Time interval = context_.plane.settings().client_interval;
    return std::clamp(wire::kIntervalsInLease * interval, kShortestServerLease, meta::kLeaseMax);
  }

  const ServerDesk& desk_;
  Context& context_;
  std::map<std::tuple<meta::ChangeSqlServers::Step, std::uint64_t, std::uint64_t>, meta::RequestId> proposals_;
  servers::Registrar registrar_;
};

ServerDesk::ServerDesk(Context& context, const LockKeeper& lock_keeper)
    : context_(context), lock_keeper_(lock_keeper) {}

ServerDesk::~ServerDesk() = default;

void ServerDesk::follow_catalog() {
  const meta::SqlServers& servers = context_.catalog->sql_servers;
  const bool is_new = std::exchange(followed_, context_.catalog) != context_.catalog;
  if (servers.registrar != context_.options.node || !context_.in_sync()) {
    office_.reset();
  } else if (!office_ || office_->registrar().term() != servers.term) {
    office_ = std::make_unique<Office>(*this);
  } else if (is_new) {
    office_->registrar().on_catalog(context_.catalog);
  }
}

// A new leader counts a node's silence from its own election, as when one host had both the leader and that node.
Time ServerDesk::silence_before_verdict() {
  constexpr Time kElectionMargin = 4 * kSecond;
  const meta::Catalog& c = *context_.catalog;
  const std::uint64_t earlier = std::exchange(leader_number_, c.leader_number);
  if (earlier != 0 && earlier != c.leader_number)
    election_counts_until_ = context_.now + c.longest_silence() + kElectionMargin;
  return c.longest_silence() + (context_.now < election_counts_until_ ? kElectionMargin : 0);
}

void ServerDesk::on_message(const wire::Message& m, env::LinkId link) {
  const control::Peers& peers = context_.plane.peers();
  const auto type = static_cast<wire::Type>(m.type);
  follow_catalog();
  wake();
  if (type == wire::Type::guest_claims) {
    const auto claims = wire::read_record<servers::GuestClaims>(m.body);
    if (claims && office_ && peers.kind_of(link) == wire::PeerKind::mgm)
      office_->registrar().on_guest(peers.node_of(link), *claims);
    return;
  }
  if (peers.kind_of(link) != wire::PeerKind::api) return;
  Reader in(m.body);
  const servers::Caller caller{link, peers.session_of(link), in.u32()};
  const Bytes body = in.raw(in.left());
  if (const auto who = context_.out->identity(link); who && !who->has(right_for(type)))
    return answer_server(context_, caller, Failure{Error::no_read_right, who->lacks(right_for(type))});
  if (type == wire::Type::server_probe) {
    probes_[link] = {context_.now, wire::read_record<servers::Probe>(body).value_or(servers::Probe{})};
    const meta::Catalog& c = *context_.catalog;
    const servers::ProbeAnswer answer{c.sql_servers.term, c.sql_servers.registrar, false,
                                      static_cast<std::uint32_t>(silence_before_verdict() / kMillisecond),
                                      management_addresses(c)};
    return answer_server(context_, caller, bytes_of(answer));
  }
  auto report = wire::read_record<servers::Report>(body);
  if (!report || !std::ranges::all_of(report->claims, servers::is_well_formed))
    return answer_server(context_, caller, Error::bad_message);
  if (!office_) return answer_server(context_, caller, Error::stale_view);
  office_->registrar().on_report(caller, std::move(*report));
}

void ServerDesk::on_activity(const wire::Message& m, env::LinkId link) {
  wake();
  if (!office_ || context_.plane.peers().kind_of(link) != wire::PeerKind::mgm) return;
  servers::NamedLocks answer;
  if (static_cast<wire::Type>(m.type) == wire::Type::kill) {
    if (const auto order = wire::read_record<wire::Kill>(m.body))
      answer = {order->request, office_->registrar().kill(*order)};
  } else if (const auto survey = wire::read_record<wire::Survey>(m.body); survey && !survey->of_workers) {
    answer = {survey->request, office_->registrar().named_locks(meta::kNamedLocksMax)};
  }
  if (!answer.items.empty()) wire::write_record(context_.out->link(link), answer);
}

// The node's heartbeats make a step with every beat.
void ServerDesk::step(Time serves_until) {
  due_ = limits::next_beat(context_.now);
  std::erase_if(probes_, [&](const auto& t) { return context_.now - t.second.first > kTroubleRemembered; });
  follow_catalog();
  if (office_ && context_.now < serves_until) office_->registrar().step(context_.now);
}

// Only the registrar knows the named locks of the members. A client then tries the next node.
Failure ServerDesk::check_name_is_free(const std::string& name) {
  follow_catalog();
  return office_ ? office_->registrar().check_name_is_free(name) : Failure{Error::not_ready, {}};
}

std::uint64_t ServerDesk::binlog_lag_ms() const {
  std::uint64_t highest = 0;
  for (const auto& [link, probe] : probes_) highest = std::max(highest, probe.second.binlog_lag_ms);
  return highest;
}

std::vector<wire::ServerNote> ServerDesk::notes() const {
  std::vector<wire::ServerNote> notes;
  for (const auto& [link, probe] : probes_) {
    if (!probe.second.trouble.empty()) notes.push_back({true, probe.second.trouble});
  }
  if (office_) {
    for (auto& hold : office_->registrar().long_holds()) notes.push_back({hold.stops_all, std::move(hold.sentence)});
    for (std::string& sentence : office_->registrar().waits()) notes.push_back({false, std::move(sentence)});
  }
  for (const auto& [link, probe] : probes_) {
    if (!probe.second.notice.empty()) notes.push_back({.sentence = probe.second.notice, .is_notable = true});
  }
  notes.resize(std::min(notes.size(), kServerNotesMax));
  for (wire::ServerNote& note : notes) make_printable(&note.sentence);
  return notes;
}

std::vector<wire::Stranded> ServerDesk::stranded_servers() const {
  std::vector<wire::Stranded> all;
  for (const auto& [link, probe] : probes_) {
    if (probe.second.stranded.reason.empty() || all.size() == kServerNotesMax) continue;
    wire::Stranded& stranded = all.emplace_back(probe.second.stranded);
    make_printable(&stranded.server);
    make_printable(&stranded.reason);
  }
  return all;
}

}  // namespace ndb::node
