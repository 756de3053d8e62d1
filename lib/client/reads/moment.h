// A snapshot, and where its rows are read.
#pragma once
#include <bitset>

#include "base/bytes.h"
#include "client/links/routing.h"

namespace ndb::client {

using NodeSet = std::bitset<limits::kNodeIdMax + 1>;

struct Moment {
  Epoch epoch = 0;
  std::shared_ptr<const Routing> routing;  // of its view: rows are read where they were then
  bool is_proposed = false;  // its round is under way (own_rounds.h), and reads have to follow that on its links
  NodeSet local{};           // the data nodes on the client's host
  mutable bool uses_backups = true;  // until a node has refused a read, or has failed
  mutable NodeId first_node = 0;     // to which route() has sent a read

  // Requests to several fragments that go *together* share a frame for each node group. Long reads are faster apart.
  enum class Company : std::uint8_t { apart, together };
  static Company company_of(std::size_t keys) { return keys > 1 && keys <= 256 ? Company::together : Company::apart; }
  // In the snapshot's view: a member on the client's host, if there is one; else one member for all that go together,
  // or the primary. Later: the present primary if that has been in sync ever since, or else another such member.
  // Route::lost: there is none. REQUIRES: routing->knows(table).
  Route route(const meta::Catalog& now, TableId table, FragmentId fragment, Company company = Company::apart) const;
  View view() const { return routing->catalog().view; }
  void put_name(Writer& request) const;  // at its end

 private:
  Route choose_replica(TableId table, FragmentId fragment, Company company) const;
};

}  // namespace ndb::client
