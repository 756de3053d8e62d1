#include "node/activity.h"

#include "node/link_tally.h"
#include "wire/certificates.h"

namespace ndb::node {
namespace {

constexpr std::size_t kDepartedClientsKept = 256;
constexpr std::size_t kSqlServersListedMax = 256;

}  // namespace

void Activity::on_peer_change(const control::Peers::Change& c) {
  using Kind = control::Peers::Change::Kind;
  if (c.kind == Kind::up && c.worker_links == 0) {
    connects_[c.node]++;
    if (c.peer != wire::PeerKind::api) return;
    const auto who = context_.out->identity(c.link);
    clients_[c.link] = {wire::id_of_client(c.session), c.node, peers_.address_of(c.link),
                        who ? who->name : "",          {},     true};
  }
  if (c.kind != Kind::down || !clients_.contains(c.link)) return;
  sql_servers_changed_ |= sql_servers_.erase(c.link) != 0;
  terms_.erase(c.link);
  departed_.emplace_back(std::move(clients_.extract(c.link).mapped())).connected = false;
  if (departed_.size() > kDepartedClientsKept) departed_.pop_front();
}

void Activity::on_message(const wire::Message& m, env::LinkId link) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::client_name) {
    const auto introduction = wire::read_record<wire::Introduction>(m.body);
    if (!introduction || !clients_.contains(link)) return;
    if (introduction->certificate_expires_s > 0)
      terms_[link] = {introduction->certificate_expires_s, introduction->certificate_lifetime_s};
    if (sql_servers_.contains(link)) return;
    const wire::ClientName* const name = &introduction->name;
    clients_[link].name = *name;
    if (name->sql_server) sql_servers_changed_ |= sql_servers_.insert(link).second;
  }
  if (peers_.kind_of(link) != wire::PeerKind::mgm) return;
  if (type == wire::Type::survey) {
    if (const auto survey = wire::read_record<wire::Survey>(m.body)) answer(*survey, link);
  } else if (type == wire::Type::kill) {
    if (const auto order = wire::read_record<wire::Kill>(m.body)) kill(*order, link);
  }
}

wire::Meters Activity::meters() const {
  return {static_cast<std::uint64_t>(context_.now / kMillisecond), context_.out->thread_use()};
}

void Activity::report(const ServerDesk& desk) {
  const bool is_due = context_.now >= next_report_;
  next_report_ = context_.now - context_.now % limits::kStatisticsEvery + limits::kStatisticsEvery;
  sql_servers_changed_ = false;
  if (is_due) report_certificates();
  if (!context_.catalog || context_.catalog->generation == 0) return;
  wire::SqlServers list{{}, desk.notes()};
  std::set<std::tuple<std::string_view, std::uint32_t, std::uint16_t>> processes;  // each has several connections
  for (const env::LinkId link : sql_servers_) {
    if (list.servers.size() == kSqlServersListedMax) break;
    const wire::ClientInfo& c = clients_.at(link);
    if (processes.emplace(c.name.host, c.name.process, c.name.sql_port).second) list.servers.push_back(c);
  }
  for (const env::LinkId link : peers_.links(wire::PeerKind::mgm)) {
    wire::write_record(context_.out->link(link), list);
    if (is_due) wire::write_record(context_.out->link(link), wire::LoadReport{meters(), 0, {}, {}});
  }
}

void Activity::report_certificates() const {
  if (context_.out->certificate_expires_s == 0 || !context_.admitted()) return;
  using Item = wire::CertificateReport::Item;
  std::map<std::string, Item> by_name;
  for (const auto& [link, client] : clients_) {
    const auto who = context_.out->identity(link);
    if (!who || who->role == env::Role::node) continue;
    const auto told = terms_.find(link);
    const bool is_current = told != terms_.end();
    const Term term = is_current ? told->second : Term{who->expires_s, who->lifetime_s};
    const Item item{who->name, term.expires_s, is_current, term.lifetime_s};
    Item& first = by_name.try_emplace(who->name, item).first->second;
    if (std::pair(!item.is_current, item.expires_s) < std::pair(!first.is_current, first.expires_s)) first = item;
  }
  work::add(clients_.size() / 4);
  wire::CertificateReport certificates{.lifetime_s = context_.out->certificate_lifetime_s};
  for (auto& [name, item] : by_name) certificates.clients.push_back(std::move(item));
  std::ranges::stable_sort(certificates.clients, {}, &Item::expires_s);
  certificates.clients.resize(std::min(certificates.clients.size(), wire::CertificateReport::kClientsMax));
  Writer body;
  body.put(context_.out->certificate_expires_s);
  wire::put_field(body, certificates);
  for (const env::LinkId link : peers_.links(wire::PeerKind::mgm))
    context_.plane.send(link, wire::Type::certificate, body.view());
}

void Activity::answer(const wire::Survey& survey, env::LinkId link) {
  const std::size_t most = std::min(survey.most, wire::kSurveyItemsMax);
  if (survey.of_workers) {
    context_.workers.tell_all({.kind = Directive::Kind::survey, .link = link, .a = most, .number = survey.request});
    return;
  }
  wire::NodeSurvey answer{survey.request, {}, 0, {}, start_.milestones_ms(), meters()};
  std::set<wire::PublicId> wanted(survey.clients.begin(), survey.clients.end());
  for (const auto& [its_link, client] : clients_) {
    if (wanted.erase(client.id) != 0 || answer.clients.size() < most) answer.clients.push_back(client);
  }
  answer.clients_left_out = clients_.size() - answer.clients.size();
  for (const wire::ClientInfo& client : departed_) {
    if (wanted.erase(client.id) != 0) answer.clients.push_back(client);
  }
  for (const wire::PeerKind kind : {wire::PeerKind::api, wire::PeerKind::data, wire::PeerKind::mgm}) {
    if (most != 0) break;
    for (const env::LinkId peer : peers_.links(kind)) {
      wire::PeerLinks& links = tally_link(*context_.out, peer, peers_.node_of(peer), &answer.links);
      links.connects = connects_[links.node];
      if (links.node != 0) links.address = peers_.address_of(peer);
    }
  }
  work::add(clients_.size() / 4);
  wire::write_record(context_.out->link(link), answer);
}

void Activity::kill(const wire::Kill& order, env::LinkId link) {
  context_.workers.tell_all(
      {.kind = Directive::Kind::kill, .link = link, .a = order.id, .b = order.dry_run, .number = order.request});
  wire::Killed killed;
  killed.request = order.request;
  for (const auto& [its_link, client] : clients_) {
    if (client.id != order.id) continue;
    killed.client = true;
    if (!order.dry_run) context_.out->close(its_link);
  }
  wire::write_record(context_.out->link(link), killed);
}

}  // namespace ndb::node
