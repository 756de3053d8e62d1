// A large request goes to its node in portions, one after the other and within one transaction, so that a node
// reads and answers about a megabyte in a step (I11). Only the last portion commits. The owner sees one answer.
#pragma once
#include "base/errors.h"
#include "client/links/routing.h"

namespace ndb::client {

class Portion {
 public:
  // The operations to send next, out of all `count` of the request. They and the rows that they may read have at most
  // `most` bytes, unless it is a single one.
  Bytes cut(Bytes operations, std::uint32_t count, const Routing& routing, std::size_t most);
  std::uint16_t operations() const { return operations_; }                        // of the last cut()
  Bytes of(Bytes operations) const { return operations.substr(begin_, bytes_); }  // the same
  bool first() const { return done_ == 0; }
  bool last() const { return last_; }

  // The node has executed it. `e`: of the first operation that failed without ending the transaction.
  void advance(Error e);
  std::uint32_t done() const { return done_; }  // operations of earlier portions
  Error error() const { return error_; }        // their first

 private:
  std::size_t begin_ = 0, bytes_ = 0;
  std::uint32_t done_ = 0;
  std::uint16_t operations_ = 0;
  Error error_ = Error::ok;
  bool last_ = true;
};

}  // namespace ndb::client
