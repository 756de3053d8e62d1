// The epochs of the snapshots that are open at a worker. A snapshot of epoch e sees the changes of epochs up to e, so
// it needs what the first later change of a row replaces. While a snapshot is *opening*, only a lower bound of its
// epoch is known.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/ids.h"

namespace ndb::store {

class OpenSnapshots {
 public:
  class Holder {
   public:
    virtual void evict() = 0;  // its versions are being discarded, and it has to leave

   protected:
    ~Holder() = default;
  };
  struct Registration {
    Holder* holder;
    std::uint64_t ticket;  // from the same sequence as those of cursors
    bool fixed;
    mutable std::uint64_t more_bytes = 0;  // of versions than the fixed one before it needs, modulo 2^64
  };
  using Handle = std::multimap<Epoch, Registration>::iterator;

  Handle join(Holder& holder, std::uint64_t ticket, Epoch least) {
    generation_++;
    size_++;
    return opening_.emplace(least, Registration{&holder, ticket, false});
  }
  // REQUIRES: it is opening, and the epoch is not below its bound.
  Handle fix(Handle handle, Epoch epoch) {
    Registration fixed{handle->second.holder, handle->second.ticket, true};
    if (!fixed_.contains(epoch)) fixed.more_bytes = std::exchange(more_bytes_at(fixed_.lower_bound(epoch)), 0);
    opening_.erase(handle);
    return fixed_.emplace(epoch, fixed);
  }
  void leave(Handle handle) {
    size_--;
    if (handle->second.fixed) more_bytes_at(std::next(handle)) += handle->second.more_bytes;
    (handle->second.fixed ? fixed_ : opening_).erase(handle);
  }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  std::uint64_t generation() const { return generation_; }  // changes when one joins

  // Whether a snapshot may have an epoch in [from, to).
  bool any_in(Epoch from, Epoch to) const {
    const auto next = fixed_.lower_bound(from);
    return (next != fixed_.end() && next->first < to) || std::max(from, first_of(opening_)) < to;
  }
  // The same among those whose epochs are known: the highest one.
  std::optional<Epoch> newest_in(Epoch from, Epoch to) const {
    const auto behind = fixed_.lower_bound(to);
    if (behind == fixed_.begin() || std::prev(behind)->first < from) return std::nullopt;
    return std::prev(behind)->first;
  }
  Epoch lowest_opening() const { return first_of(opening_); }
  // Bounds of all their epochs. REQUIRES for highest() and oldest(): !empty().
  Epoch lowest() const { return std::min(first_of(fixed_), first_of(opening_)); }
  Epoch highest() const { return opening_.empty() ? fixed_.rbegin()->first : UINT64_MAX; }
  const Registration& oldest() const { return (first_of(fixed_) == lowest() ? fixed_ : opening_).begin()->second; }

  // For operators: the snapshots of the epochs [from, to) need a new version of this size.
  void note_need(Epoch from, Epoch to, std::uint64_t bytes) const {
    more_bytes_at(fixed_.lower_bound(from)) += bytes;
    more_bytes_at(fixed_.lower_bound(to)) -= bytes;
  }
  // Calls each(epoch, bytes) for so many of the oldest epochs.
  template <class Each>
  void each_need(std::size_t most, Each each) const {
    std::uint64_t bytes = 0;
    for (auto at = fixed_.begin(); at != fixed_.end() && most-- > 0; at = fixed_.upper_bound(at->first))
      each(at->first, bytes += at->second.more_bytes);
  }

 private:
  using ByEpoch = std::multimap<Epoch, Registration>;
  static Epoch first_of(const ByEpoch& all) { return all.empty() ? UINT64_MAX : all.begin()->first; }
  std::uint64_t& more_bytes_at(ByEpoch::const_iterator at) const {
    return at == fixed_.end() ? more_bytes_at_end_ : at->second.more_bytes;
  }

  ByEpoch opening_, fixed_;
  mutable std::uint64_t more_bytes_at_end_ = 0;
  std::size_t size_ = 0;
  std::uint64_t generation_ = 0;
};

}  // namespace ndb::store
