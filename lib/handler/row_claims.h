// Keeps the sessions of one process from racing for the same row with FOR UPDATE SKIP LOCKED.
//
// Scans that run at the same time all find the same first free row, and all but one would waste a round trip on it. So
// a scan *claims* each row before it asks for the lock. If another scan has held a claim on the row since this one
// began, the row was locked or gone at some moment of this statement, which may therefore pass over it.
//
// Claims are only hints: one may displace another, and the lock in the data node decides.
#pragma once
#include <cstdint>
#include <vector>

namespace ndb::handler {

class RowClaims {
 public:
  using Tick = std::uint32_t;
  static Tick now();

  explicit RowClaims(Tick scan_began) : began_(scan_began) {}
  ~RowClaims();  // the answers about its rows have come
  RowClaims(const RowClaims&) = delete;
  RowClaims& operator=(const RowClaims&) = delete;

  bool claim(std::uint64_t row);  // a hash of its cluster, table and key. False: another scan was first

 private:
  const Tick began_;
  std::vector<std::uint64_t> rows_;
};

}  // namespace ndb::handler
