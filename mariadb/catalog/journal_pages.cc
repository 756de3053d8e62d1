#include "journal_pages.h"

#include "client/links/calls.h"
#include "connections.h"
#include "meta/features.h"

namespace ndb::mariadb {
namespace {

// Without its head.
Result<std::string> journal_page(std::uint64_t event, TableId table, const meta::Catalog& catalog) {
  Writer request;
  request.u64(event);
  request.u32(table);
  request.u8(meta::kNewestLevel);
  if (!connections().in_contact()) return Error::unreachable;
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  Failure failure{Error::not_ready, {}};
  for (const auto& [id, node] : catalog.nodes) {
    if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    const auto answer = (*cluster)->call({id, 0, wire::Type::journal_read, std::string(request.view())});
    if (!answer) failure = answer.failure();
    Reader r(answer ? Bytes(*answer) : Bytes());
    if (r.get<meta::JournalPage>().version < catalog.version || r.bad()) continue;
    return std::string(Bytes(*answer).substr(sizeof(meta::JournalPage)));
  }
  return failure;
}

}  // namespace

Result<const meta::Lineage*> JournalLineage::at(const meta::Catalog& catalog) {
  if (cluster_ != catalog.cluster_id) *this = {};
  cluster_ = catalog.cluster_id;
  while (version_ < catalog.version) {
    const Result<std::string> page = journal_page(next_event_, 0, catalog);
    if (!page && is_temporary(page.error())) return page.failure();
    if (!page || page->empty()) version_ = catalog.version;
    for (Reader r(page ? Bytes(*page) : Bytes()); r.left() > 0 && version_ < catalog.version;) {
      meta::SchemaEvent e;
      decode(r, &e);
      if (r.bad() || e.version > catalog.version) {
        version_ = catalog.version;
      } else {
        lineage_.note(e);
        if (e.number > next_event_) is_cut_ = true;
        next_event_ = e.number + 1;
      }
    }
  }
  return &std::as_const(lineage_);
}

Result<std::uint64_t> TableIdentities::of(const meta::Table& t, const meta::Catalog& catalog) {
  if (known_.contains(t.id)) return known_.at(t.id);
  const Result<std::string> page = journal_page(0, t.id, catalog);
  if (!page) return page.failure();
  std::erase_if(known_, [&](const auto& entry) { return catalog.table(entry.first) == nullptr; });
  for (Reader r(*page); r.left() > 0;) {
    const TableId id = r.u32();
    meta::TableIdentity identity;
    decode(r, &identity);
    if (r.bad()) return Error::bad_message;
    known_[id] = identity.table;
  }
  return known_.try_emplace(t.id, meta::identity_by_names(t).table).first->second;
}

Result<const meta::Table*> TableIdentities::find(std::uint64_t identity, const meta::Catalog& catalog) {
  for (const auto& [id, outline] : catalog.tables.outlines()) {
    if (outline.purpose != meta::Purpose::user) continue;
    const meta::Table* t = catalog.table(id);
    const Result<std::uint64_t> own = of(*t, catalog);
    if (!own) return own.failure();
    if (*own == identity) return t;
  }
  return static_cast<const meta::Table*>(nullptr);
}

}  // namespace ndb::mariadb
