// Sends catalogs to clients that ask for one (wire::Type::get_catalog): only the parts that a client lacks, encoded
// once for all equal requests, in pieces, as fast as each link takes them. So neither many tables nor a slow client
// makes a step long or fills memory.
//
// Use: note() every catalog that was applied; ask() for each request; pump() at the end of every step of the owner.
#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "control/encoded_catalog.h"
#include "env/machine.h"
#include "meta/catalog.h"

namespace ndb::control {

class CatalogFeed {
 public:
  // If one is left out, clients receive more than they need.
  void note(const meta::Catalog& applied);
  // `to`: the worker number that the request came from. Another request on the same link replaces the first.
  void ask(env::LinkId link, WorkerId to, std::uint32_t request, Version have, const meta::Catalog& now);
  void forget(env::LinkId link);
  void pump(Time now, env::Outbox& out);  // requests its next call with wake_at()
  // The whole catalog, for a client that has none.
  std::shared_ptr<EncodedCatalog> whole(const meta::Catalog& now) { return encoded(0, now); }

 private:
  struct Asker {
    env::LinkId link = 0;
    WorkerId to = 0;
    std::uint32_t request = 0;
    Version version = 0;
    std::shared_ptr<EncodedCatalog> bytes;  // null: nothing is newer
    std::size_t sent = 0;
  };
  struct Past {  // the tables from version `view` to `until`, both seen here
    View view = 0;
    Version until = 0;
    meta::Tables tables;
  };
  struct Encoded {
    View from = 0;  // 0 = whole
    Version version = 0;
    std::shared_ptr<EncodedCatalog> bytes;
  };
  static bool send_piece(Asker& a, Writer& w);
  std::shared_ptr<EncodedCatalog> encoded(Version have, const meta::Catalog& now);

  std::vector<Asker> askers_;
  std::deque<Past> past_;
  bool encoded_ahead_ = true;  // the tables of the last one
  std::deque<Encoded> encoded_;
};

}  // namespace ndb::control
