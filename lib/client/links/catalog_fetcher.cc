#include "client/links/catalog_fetcher.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "text/answer.h"
#include "wire/access.h"
#include "wire/messages.h"

namespace ndb::client {
namespace {

// Servers of release 1.4 and earlier may still run such a cluster.
bool is_too_old(const meta::Catalog& catalog) { return catalog.feature_level < meta::kNewestLevel - 1; }

constexpr const char* kClusterIsTooOld =
    "the cluster's feature level is too old for this program; upgrade its servers, and run 'ndb-mgm upgrade'";

}  // namespace

void CatalogFetcher::flush(Time now, env::Outbox& out) {
  if (context_.late && !refresh_wanted_) {
    refresh_wanted_ = true;
    next_refresh_ = std::max({next_refresh_, catalog_asked_ + limits::kClientPatience / 2, now});
  }
  if (context_.refresh_now || refresh_wanted_) look_for_catalog(now, out);
  context_.late = false;
}

bool CatalogFetcher::on_source_event(Time now, const env::Event& e, env::Outbox& out) {
  using Kind = env::EventKind;
  const bool asking = e.link == management_link_ && management_ == Management::asking;
  if (e.kind == Kind::link_up && e.tag == kSourceTag) {
    on_source_up(now, e.link, out);
  } else if (e.kind == Kind::no_link && e.tag == kSourceTag) {
    if (management_ == Management::connecting) {
      bool data_node = false;
      const Endpoint* m = catalog_source(&data_node);
      const std::string who = data_node ? "no data node" : "no management server";
      finish_management(now, out, fmt::format("{} answers on {}:{}", who, m->host, m->port));
    }
  } else if (e.kind == Kind::link_down && asking) {
    finish_management(now, out, "the management server closed the connection");
  } else if (e.kind == Kind::frame && asking) {
    on_first_catalog(now, e, out);
  } else if (e.kind == Kind::text && asking) {
    on_management_text(now, e.data, out);
  } else {
    return false;
  }
  return true;
}

void CatalogFetcher::on_source_up(Time now, env::LinkId link, env::Outbox& out) {
  if (management_ != Management::connecting) {
    out.close(link);
    return;
  }
  management_ = Management::asking;
  management_since_ = now;
  management_link_ = link;
  management_text_.clear();
  bool data_node = false;
  catalog_source(&data_node);
  if (data_node) {
    links_.greet(out.link(link), 0);
    ask_for_catalog(now, out.link(link));
    return;
  }
  out.link(link).raw(text::write_request("ndb get catalog",
                                         {{"have", std::to_string(context_.catalog ? context_.catalog->version : 0)}}));
}

void CatalogFetcher::ask_for_catalog(Time now, Writer& w) {
  catalog_asked_ = now;
  catalog_request_ = static_cast<std::uint32_t>(context_.prng.next() | 1);
  auto at = wire::begin_message(w, wire::Type::get_catalog, kControl, 0);
  w.u32(catalog_request_);
  w.u64(context_.catalog ? context_.catalog->version : 0);
  wire::end_message(w, at);
}

void CatalogFetcher::ask_node(NodeId node, View view, Time now, env::Outbox& out) {
  const Peer* p = links_.peer(node);
  const bool is_news = context_.catalog && view > std::max(context_.catalog->view, asked_for_);
  context_.saw_view(view);
  if (!is_news || p == nullptr || p->state != Peer::State::up || p->closing) return;
  asked_for_ = view;
  catalog_from_ = node;
  ask_for_catalog(now, out.link(p->link));
}

void CatalogFetcher::look_for_catalog(Time now, env::Outbox& out) {
  if (context_.refresh_now) {
    context_.refresh_now = false;
    refresh_wanted_ = true;
    next_refresh_ = std::min(next_refresh_, now);
  }
  if (catalog_request_ != 0) {
    if (now - catalog_asked_ < limits::kClientPatience) return;
    catalog_request_ = 0;  // another one then
    if (Peer* p = links_.peer(catalog_from_)) p->silent = true;
  }
  if (now < next_refresh_) {
    out.wake_at(next_refresh_);
    return;
  }
  if (const Peer* p = links_.next_responsive(catalog_from_)) {
    catalog_from_ = p->node;
    next_refresh_ = now + limits::kClientTick;
    ask_for_catalog(now, out.link(p->link));
    return;
  }
  if (context_.catalog) {
    for (const auto& [id, node] : context_.catalog->nodes) {
      if (node.type == meta::NodeType::data && node.state == meta::NodeState::in_sync) links_.up(id, now, out);
    }
  }
  if (management_ == Management::asking && now - management_since_ > limits::kConnectTimeout) {
    finish_management(now, out, "the management server does not answer");
  }
  bool data_node = false;
  const Endpoint* source = catalog_source(&data_node);
  if (source != nullptr && management_ == Management::idle) {
    management_ = Management::connecting;
    out.connect(kSourceTag, source->host, source->port, !data_node);
  }
  next_refresh_ = now + limits::kConnectRetry;
  out.wake_at(next_refresh_);
}

// u32 request, u64 version, u32 bytes in all (0: not newer), u32 offset, a piece of what is new
void CatalogFetcher::on_catalog(Time now, Bytes body, env::Outbox& out) {
  Reader r(body);
  const std::uint32_t request = r.u32();
  r.u64();
  const std::uint32_t total = r.u32(), offset = r.u32();
  if (r.bad() || request != catalog_request_ || catalog_request_ == 0) return;
  if (offset == 0) catalog_pieces_.clear();
  if (offset != catalog_pieces_.size()) return;
  catalog_pieces_ += r.raw(r.left());
  if (catalog_pieces_.size() < total) {
    catalog_asked_ = now;  // it is in flight
    return;
  }
  catalog_request_ = 0;
  context_.counts.catalog_answers++;
  if (total == 0) {
    // Not newer. Late nodes stay late: the next tick checks them again. When a node is gone, a newer catalog will
    // follow soon.
    refresh_wanted_ = context_.catalog &&
                      (context_.wanted_view > context_.catalog->view || (owner_.anything_open() && links_.any_lost()));
    next_refresh_ = now + limits::kClientTick;
    return;
  }
  auto c = context_.catalog ? std::make_shared<meta::Catalog>(*context_.catalog) : std::make_shared<meta::Catalog>();
  const std::string bytes = std::exchange(catalog_pieces_, {});
  Reader news(bytes);
  if (!meta::decode_for_client(news, c.get())) {
    context_.trouble = fmt::format("node {} sent a catalog that cannot be read", catalog_from_);
    return;
  }
  if (!context_.catalog && is_too_old(*c)) return finish_management(now, out, kClusterIsTooOld);
  adopt(std::move(c), now, out);
}

const Endpoint* CatalogFetcher::catalog_source(bool* data_node) const {
  const std::size_t servers = context_.options.management.size(),
                    nodes = context_.catalog ? 0 : context_.options.data_nodes.size();
  if (servers + nodes == 0) return nullptr;
  const std::size_t i = management_next_ % (servers + nodes);
  *data_node = i >= servers;
  return i < servers ? &context_.options.management[i] : &context_.options.data_nodes[i - servers];
}

// From a data node that no catalog has named yet.
void CatalogFetcher::on_first_catalog(Time now, const env::Event& e, env::Outbox& out) {
  Bytes payload = e.data;
  wire::Message m;
  bool damaged = false;
  while (wire::next_message(payload, &m, &damaged)) {
    if (m.type == static_cast<std::uint16_t>(wire::Type::catalog)) on_catalog(now, m.body, out);
    if (m.type == static_cast<std::uint16_t>(wire::Type::refused)) {
      Reader refusal(m.body);
      refusal.u16();
      return finish_management(now, out, refusal.text());
    }
  }
  if (damaged)
    finish_management(now, out, "a data node sends malformed messages");
  else if (context_.catalog)
    finish_management(now, out, "");
}

void CatalogFetcher::adopt(std::shared_ptr<const meta::Catalog> c, Time now, env::Outbox& out) {
  refresh_wanted_ = false;
  if (context_.catalog && (c->version <= context_.catalog->version ||
                           (context_.catalog->cluster_id != 0 && c->cluster_id != context_.catalog->cluster_id))) {
    return;
  }
  context_.counts.catalogs++;
  catalog_request_ = 0;  // an answer on its way has only what is newer than the previous catalog
  context_.set_catalog(std::move(c));
  owner_.catalog_changed(now, out);
  if (context_.wanted_view > context_.catalog->view) {
    refresh_wanted_ = true;
    next_refresh_ = now + limits::kClientTick;
  }
}

void CatalogFetcher::on_management_text(Time now, Bytes text, env::Outbox& out) {
  management_text_ += text;
  text::Answer answer;
  const text::GotAnswer got = text::read_answer(&management_text_, &answer);
  if (got == text::GotAnswer::nothing) return;
  if (got == text::GotAnswer::malformed) {
    finish_management(now, out, "the management server's reply cannot be read");
    return;
  }
  if (!answer.ok()) {
    const std::string& result = answer.value("result");
    std::string why = "the management server answered: " + result;
    if (result.empty() || result.starts_with("Unknown command"))
      why = "the management server is NDB's own, or older than this program";
    if (answer.failure().error == Error::tls_failed || wire::denies_access(answer.header)) why = answer.failure().text;
    finish_management(now, out, why);
    return;
  }
  context_.counts.catalog_answers++;
  if (answer.value("Content-Length").empty()) {  // it has nothing newer
    if (context_.catalog) management_next_++;    // it may be cut off from the cluster
    refresh_wanted_ = context_.catalog == nullptr;
    finish_management(
        now, out, context_.catalog ? "" : "the cluster has no configuration yet, or its data nodes are not running");
    return;
  }
  auto c = std::make_shared<meta::Catalog>();
  Reader r(answer.bulk);
  if (!meta::decode_for_client(r, c.get())) {
    finish_management(now, out, "the management server's catalog cannot be read");
    return;
  }
  if (!context_.catalog && is_too_old(*c)) return finish_management(now, out, kClusterIsTooOld);
  adopt(std::move(c), now, out);
  finish_management(now, out, "");
}

void CatalogFetcher::finish_management(Time now, env::Outbox& out, const std::string& trouble) {
  if (management_link_ != 0) out.close(management_link_);
  management_link_ = 0;
  management_ = Management::idle;
  management_text_.clear();
  if (!trouble.empty()) {
    context_.trouble = trouble;
    management_next_++;
    next_refresh_ = now + limits::kConnectRetry;
  }
}

}  // namespace ndb::client
