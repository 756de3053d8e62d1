// Fetches newer catalogs: from a connected data node if there is one, otherwise from a source, which is a management
// server or, for the first catalog, a data node named in the options.
#pragma once
#include <string>

#include "client/context.h"
#include "client/links/links.h"

namespace ndb::client {

class CatalogFetcher {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual bool anything_open() const = 0;
    virtual void catalog_changed(Time now, env::Outbox& out) = 0;
  };
  CatalogFetcher(Context& context, Links& links, Owner& owner) : context_(context), links_(links), owner_(owner) {}

  // Asks if the context has a reason to.
  void flush(Time now, env::Outbox& out);
  bool busy() const { return refresh_wanted_ || management_ != Management::idle; }
  // False: the event does not concern the link to a source.
  bool on_source_event(Time now, const env::Event& e, env::Outbox& out);
  void on_catalog(Time now, Bytes body, env::Outbox& out);
  void ask_node(NodeId node, View view, Time now, env::Outbox& out);  // which has it, whereas another may be silent
  void adopt(std::shared_ptr<const meta::Catalog> c, Time now, env::Outbox& out);
  void peer_lost(const Peer& p) {
    if (catalog_from_ == p.node && p.worker_link == 0) catalog_request_ = 0;
  }

 private:
  static constexpr std::uint64_t kSourceTag = std::uint64_t{1} << 63;

  void look_for_catalog(Time now, env::Outbox& out);
  void ask_for_catalog(Time now, Writer& w);
  const Endpoint* catalog_source(bool* data_node) const;
  void on_source_up(Time now, env::LinkId link, env::Outbox& out);
  void on_first_catalog(Time now, const env::Event& e, env::Outbox& out);
  void on_management_text(Time now, Bytes text, env::Outbox& out);
  void finish_management(Time now, env::Outbox& out, const std::string& trouble);

  Context& context_;
  Links& links_;
  Owner& owner_;
  bool refresh_wanted_ = false;
  Time next_refresh_ = 0;
  std::uint32_t catalog_request_ = 0;  // 0 = none under way
  std::string catalog_pieces_;         // of the answer, so far
  Time catalog_asked_ = 0;
  NodeId catalog_from_ = 0;
  View asked_for_ = 0;  // by ask_node()
  enum class Management : std::uint8_t { idle, connecting, asking } management_ = Management::idle;
  std::size_t management_next_ = 0;
  env::LinkId management_link_ = 0;  // also to a data node that is asked for the first catalog
  Time management_since_ = 0;
  std::string management_text_;
};

}  // namespace ndb::client
