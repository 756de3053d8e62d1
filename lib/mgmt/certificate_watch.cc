#include "mgmt/certificate_watch.h"

#include "meta/features.h"
#include "mgmt/commands.h"
#include "wire/certificates.h"

namespace ndb::mgmt {

namespace {

constexpr int kRenewalsMax = 20;  // of one name, in a minute: each costs a signature and a record in the audit file

std::string certificate_name_of(NodeId node) { return fmt::format("node-{}", node); }

bool is_of_retired_node(const std::string& certificate, const meta::Catalog* catalog) {
  if (!certificate.starts_with("node-") || catalog == nullptr || catalog->nodes.empty()) return false;
  return std::ranges::none_of(catalog->nodes, [&](const auto& node) {
    return !node.second.disabled && certificate == certificate_name_of(node.first);
  });
}

}  // namespace

// Servers are listed by their ids, whatever names their certificates have.
void CertificateWatch::saw(const env::Identity& peer) {
  if (peer.role == env::Role::node && peer.name != certificate_name_of(peer.node)) return;
  note(peer.name, {peer.expires_s, peer.lifetime_s, peer.certificate});
}

void CertificateWatch::note(const std::string& name, Term term) {
  const auto known = terms_.find(name);
  if (known == terms_.end() && terms_.size() >= limits::kLinksMax) return;
  if (known != terms_.end() && in_use_until_.contains(name) && known->second.expires_s < term.expires_s) return;
  term.expires_s = std::max<std::int64_t>(term.expires_s, 0);
  if (known != terms_.end() && known->second.expires_s == term.expires_s && term.certificate.empty())
    term.certificate = known->second.certificate;
  terms_[name] = std::move(term);
}

void CertificateWatch::on_message(NodeId node, Bytes message) {
  constexpr Time kReportsLast = 3 * limits::kStatisticsEvery;
  Reader reader(message);
  const auto expires_s = reader.get<std::int64_t>();
  wire::CertificateReport report;
  if (reader.left() != 0) wire::get_field(reader, report);
  if (reader.bad()) return;
  note(certificate_name_of(node), {expires_s, report.lifetime_s});
  offers_[node] = {report.renews, report.trouble};
  for (const wire::CertificateReport::Item& client : report.clients) {
    if (client.is_current || !terms_.contains(client.name)) note(client.name, {client.expires_s, client.lifetime_s});
    const auto known = terms_.find(client.name);
    if (client.is_current && known != terms_.end() && known->second.expires_s == client.expires_s)
      in_use_until_[client.name] = context_.now + kReportsLast;
  }
}

void CertificateWatch::step() {
  const env::Outbox& out = *context_.out;
  if (out.certificate_expires_s == 0 || context_.now < next_look_) return;
  next_look_ = context_.now + kSecond;
  forget_unused();
  note(certificate_name_of(context_.options.node), {out.certificate_expires_s, out.certificate_lifetime_s});
  look_at_issuer();
  tell_servers();
  announce();
}

bool CertificateWatch::may_be_revoked(const Term& term) const {
  if (term.certificate.empty() || context_.options.issuer == nullptr) return true;  // it returns if it is in use
  return context_.options.issuer->is_revoked(term.certificate);
}

void CertificateWatch::forget_unused() {
  std::erase_if(in_use_until_, [&](const auto& use) { return use.second < context_.now; });
  const std::uint32_t read = context_.out->revocations_read;
  const bool has_new_list = std::exchange(revocations_read_, read) != read;
  std::erase_if(terms_, [&](const auto& entry) {
    const auto& [name, term] = entry;
    if (has_new_list && !name.starts_with("node-") && may_be_revoked(term)) return true;
    if (is_of_retired_node(name, context_.seen.get())) return true;
    return term.expires_s < context_.now_s() - env::kDay_s && !in_use_until_.contains(name);
  });
}

void CertificateWatch::look_at_issuer() {
  if (context_.options.issuer == nullptr) return;
  issuer_ = context_.options.issuer->state();
  Offer& own = offers_[context_.options.node] = {};
  if (!issuer_.has_key || !context_.seen || context_.seen->nodes.empty()) return;
  // A server of an earlier release would accept a successor of a revoked certificate.
  if (!issuer_.trouble) issuer_.trouble = level_needed(*context_.seen, meta::kLevelWithRenewal);
  own.renews = !issuer_.trouble;
  if (issuer_.trouble) {
    own.trouble = fmt::format("management server {} cannot renew certificates: {}", context_.options.node,
                              issuer_.trouble.sentence());
  }
}

void CertificateWatch::tell_servers() const {
  wire::CertificateReport report{.lifetime_s = context_.out->certificate_lifetime_s};
  if (const auto own = offers_.find(context_.options.node); own != offers_.end()) {
    report.renews = own->second.renews;
    report.trouble = own->second.trouble;
  }
  Writer body;
  body.put(context_.out->certificate_expires_s);
  wire::put_field(body, report);
  for (const env::LinkId link : context_.peers.links(wire::PeerKind::mgm))
    context_.plane.send(link, wire::Type::certificate, body.view());
}

void CertificateWatch::announce() {
  const std::int64_t now_s = context_.now_s();
  std::erase_if(announced_, [&](const auto& entry) { return now_s - entry.second >= env::kDay_s; });
  for (const view::Expiry& expiry : view::expiries_of(known())) {
    if (announced_.try_emplace(expiry.name, now_s).second)
      context_.log.add(env::Severity::warning, kInfo, 0, expiry.sentence);
  }
}

view::Certificates CertificateWatch::known() const {
  const auto left = [&](std::int64_t expires_s) { return std::max<std::int64_t>(0, expires_s - context_.now_s()); };
  view::Certificates all;
  if (!issuer_.authority.empty()) all.items.push_back({issuer_.authority, left(issuer_.expires_s), 0, true});
  for (const auto& [name, term] : terms_) {
    if (name != issuer_.authority) all.items.push_back({name, left(term.expires_s), term.lifetime_s});
  }
  for (const auto& [node, offer] : offers_) {
    if (node != context_.options.node && context_.peers.link_of(node) == 0) continue;
    if (offer.renews) all.renewer = node;
    if (!offer.trouble.empty()) all.trouble = offer.trouble;
  }
  return all;
}

Result<std::string> CertificateWatch::renew(const env::Identity& peer) {
  if (context_.now >= forget_renewals_) {
    renewals_.clear();
    forget_renewals_ = context_.now + 60 * kSecond;
  }
  look_at_issuer();
  if (!issuer_.has_key) return {Error::wrong_node_type, "this management server does not have the authority's key"};
  if (issuer_.trouble) return issuer_.trouble;
  if (!offers_[context_.options.node].renews) return {Error::unreachable, "this management server is starting"};
  int& renewals = renewals_[peer.name];
  if (renewals == kRenewalsMax) {
    return {Error::not_authorised,
            fmt::format("certificate '{}' has asked for {} successors within a minute", peer.name, kRenewalsMax)};
  }
  renewals++;
  return context_.options.issuer->renew(peer.certificate);
}

// The request has no arguments: it concerns the certificate with which the session began.
void ndb_renew_certificate(Context& context, Session& s, const Request& r) {
  if (!s.identity) return context.complain(s, r, {Error::tls_failed, "this cluster has no certificates"});
  const auto successor = context.access.certificates().renew(*s.identity);
  if (!successor) return context.complain(s, r, successor.failure());
  s.audited = fmt::format("{} serial={}", r.command->name, s.identity->serial);
  context.answer(s, Reply(reply_header(r)).ok().done_text(*successor));
}

}  // namespace ndb::mgmt
