// The look-ups of many keys in one ordered index (wire/lookup.h), for the owner of a client's machine.
//
// All requests name the same view of the table's distribution, so each row is read from exactly one fragment. A
// fragment answers as many keys as a step allows, and is then asked for the rest.
#pragma once
#include "client/links/calls.h"
#include "client/constraints/directory.h"
#include "store/projection.h"
#include "store/sort_order.h"

namespace ndb::client {

class LookupRound {
 public:
  using Rows = std::optional<std::string>;  // each u32 bytes and image, in no order; nothing = unanswered
  struct Request {
    TableId table = 0;
    std::span<const std::string> keys;  // they have to outlive the round
    std::string filter{};
    std::vector<std::uint16_t> columns{};  // with those of the index; none = all
    std::uint64_t snapshot = 0;
    std::span<const std::optional<Buckets>> homes{};  // of the keys, as far as a directory has named them
  };

  LookupRound(Calls& calls, const store::RowShape& shape, const store::SortOrder& order, Request request);  // asks

  bool waits() const;
  bool has_answer() const;
  void take_answers();
  void cancel() const;
  std::vector<Rows> found() && { return std::move(found_); }

 private:
  struct Share {  // of one fragment
    Route route;
    std::vector<std::uint32_t> keys;
    std::size_t done = 0, asked = 0;  // keys; requests
    CallId call = 0;
  };
  void give_up(Share& s);
  void ask(Share& s);
  bool take(Bytes answer, Share& s);
  bool unpack(Bytes* rows);

  Calls& calls_;
  const Request request_;
  const std::uint64_t index_;
  std::shared_ptr<const Moment> moment_;
  std::string column_bits_;
  std::optional<store::Projection> projection_;
  View view_ = 0;
  std::vector<Share> shares_;
  std::vector<Rows> found_;
  std::size_t bytes_ = 0, round_trips_ = 0;
  Writer unpacked_;  // scratch
};

}  // namespace ndb::client
