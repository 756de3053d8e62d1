// Outcomes of transactions, as far back as a client may ask: for every session the last kWindow transaction numbers
// that touched this fragment. Stream records fill it in the same order on every replica, so it survives the loss of the
// primary. A client skips the numbers whose slot (number % kWindow) it may still ask about.
#pragma once
#include <cstdint>
#include <list>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "env/limits.h"

namespace ndb::txn {

enum class Outcome : std::uint8_t { unknown = 0, committed = 1, aborted = 2 };

// An outcome_reply may also hold this value.
inline constexpr std::uint8_t kCommittedNotDurable = 3;

class Outcomes {
 public:
  static constexpr std::uint32_t kWindow = 512;
  static constexpr std::size_t kSessionsMax = 2048;

  static constexpr Time kAskedFor = 2 * limits::kClientDeadline;  // a question may be under way this long

  void put(const TxnId& t, Outcome f, Time now = 0) {
    if (t.session == 0) return;
    if (order_.empty() || order_.back().id != t.session) touch(t.session);
    order_.back().used = now;
    keep(t.number << 2 | static_cast<std::uint64_t>(f));
  }
  Outcome get(const TxnId& t) const {
    const std::uint64_t v = slot(t);
    return v >> 2 == t.number ? static_cast<Outcome>(v & 3u) : Outcome::unknown;
  }
  // Its client has reused its slot, so it is over and may not commit any more.
  bool superseded(const TxnId& t) const { return slot(t) >> 2 > t.number; }
  // Like get(), but one that is superseded counts as aborted.
  Outcome get_final(const TxnId& t) const {
    const std::uint64_t v = slot(t);
    return v >> 2 < t.number ? Outcome::unknown : v >> 2 > t.number ? Outcome::aborted : static_cast<Outcome>(v & 3u);
  }
  // So many clients write that this one may have been evicted while it waited for an answer.
  bool may_have_forgotten(const TxnId& t, Time began) const {
    // Outcomes arrive without the times of evictions. If there has been any, no room is left.
    if (arrived_ != 0 && began < arrived_ && order_.size() == kSessionsMax) return true;
    const auto i = sessions_.find(t.session);
    return shortly_after(i == sessions_.end() ? evicted_ : i->second->evicted_before, began);
  }
  bool evicted_lately(Time now) const { return shortly_after(evicted_, now); }
  // Writes the outcomes of sessions with ids above `session` (0 = from the first): as many as fit `bytes_max`, but at
  // least one. Returns the last session written, UINT64_MAX at the end. merge() adds such outcomes to this object; of
  // two transaction numbers that share a slot the newer one stays.
  std::uint64_t encode_after(std::uint64_t session, std::size_t bytes_max, Writer& w) const;
  bool merge(Reader& r, Time now);
  // Not a transaction: its outcome arrives in a new fragment after all those of an old one, in the view of cleaning.
  static TxnId end_of_move(FragmentId from, FragmentId to, View view) {
    constexpr std::uint64_t kSessions = std::uint64_t{0x6d6f7665} << 32;  // no likelier for a client than any others
    return {kSessions | std::uint64_t{from} << 16 | to, view};
  }
  // Everything, for a replica that is being filled.
  void encode(Writer& w) const;
  // The same in parts, for merge(). encode_some() takes at least one of these sessions off their end.
  std::vector<std::uint64_t> sessions_newest_first() const;
  void encode_some(std::vector<std::uint64_t>* sessions, std::size_t bytes_max, Writer& w) const;
  std::size_t bytes() const;     // of that, at most
  void note_eviction(Time now);  // by the sender; before decode() or merge()
  bool decode(Reader& r, Time now);
  void clear();

 private:
  // A value is a number and its outcome, or 0. Most clients write little, so the slots double only as they collide.
  struct Window {
    std::vector<std::uint64_t> slots = std::vector<std::uint64_t>(2);
    std::uint64_t at(std::uint64_t number) const {
      const std::uint64_t v = slots[number & (slots.size() - 1)];
      return ((v >> 2) - number) % kWindow == 0 ? v : 0;
    }
    void keep(std::uint64_t value) {
      if (slots.size() < kWindow) make_room(value >> 2);
      if (std::uint64_t& here = slots[value >> 2 & (slots.size() - 1)]; value >> 2 > here >> 2 || here == 0)
        here = value;
    }
    void make_room(std::uint64_t number);
  };
  struct Session {
    std::uint64_t id = 0;
    Time evicted_before = 0;  // evicted_, when this entry was made
    Time used = 0;
    Window window{};
  };
  static bool shortly_after(Time evicted, Time t) { return evicted != 0 && t - evicted < kAskedFor; }
  bool take(Reader& r, Time used);
  void touch(std::uint64_t session);  // makes it the last of order_
  void keep(std::uint64_t value) { order_.back().window.keep(value); }
  std::uint64_t slot(const TxnId& t) const {
    if (asked_ == nullptr || asked_->id != t.session) {
      const auto i = sessions_.find(t.session);
      if (i == sessions_.end()) return 0;
      asked_ = &*i->second;
    }
    return asked_->window.at(t.number);
  }
  void encode_session(std::uint64_t session, Writer& w) const;

  std::list<Session> order_;  // the least recently used one is first, and is evicted
  std::unordered_map<std::uint64_t, std::list<Session>::iterator> sessions_;
  mutable const Session* asked_ = nullptr;  // for the last outcome; a frame brings many requests of one session
  Time evicted_ = 0;                        // the latest use of an evicted session
  Time arrived_ = 0;                        // when outcomes last came from a file, a peer or another fragment
};

}  // namespace ndb::txn
