// A replica's state of open transactions, by transaction id. Erased entries keep the memory that they own and are
// reused: nothing is allocated in steady state. Addresses stay valid until the entry is erased.
// REQUIRES of T: reset(), which restores the initial state.
#pragma once
#include <algorithm>
#include <deque>
#include <vector>

#include "base/check.h"
#include "base/ids.h"

namespace ndb::txn {

template <class T>
class TxnMap {
 public:
  TxnMap() = default;
  TxnMap(const TxnMap&) = delete;
  TxnMap& operator=(const TxnMap&) = delete;

  T* find(const TxnId& t) {
    Entry* e = index_.empty() ? nullptr : index_[place(t)];
    return e == nullptr ? nullptr : &e->value;
  }
  const T* find(const TxnId& t) const { return const_cast<TxnMap*>(this)->find(t); }
  // The existing entry, or a new one.
  T& make(const TxnId& t) {
    if ((size_ + 1) * 2 > index_.size()) grow();
    Entry*& e = index_[place(t)];
    if (e != nullptr) return e->value;
    if (free_.empty()) free_.push_back(&entries_.emplace_back());
    e = free_.back();
    free_.pop_back();
    e->txn = t;
    e->used = true;
    size_++;
    return e->value;
  }
  bool erase(const TxnId& t) {
    if (index_.empty()) return false;
    std::size_t hole = place(t);
    Entry* e = index_[hole];
    if (e == nullptr) return false;
    e->value.reset();
    e->used = false;
    free_.push_back(e);
    size_--;
    // Backward-shift deletion.
    const std::size_t mask = index_.size() - 1;
    for (std::size_t i = (hole + 1) & mask; index_[i] != nullptr; i = (i + 1) & mask) {
      const std::size_t home = hash(index_[i]->txn) & mask;
      if (((i - home) & mask) < ((i - hole) & mask)) continue;
      index_[hole] = index_[i];
      hole = i;
    }
    index_[hole] = nullptr;
    return true;
  }
  void clear() {
    entries_.clear();
    free_.clear();
    index_.clear();
    size_ = 0;
  }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Calls f(txn, value) for each entry, by ascending id. f must not add or erase entries.
  template <class F>
  void each(F f) const {
    std::vector<const Entry*> all;
    for (const Entry& e : entries_) {
      if (e.used) all.push_back(&e);
    }
    std::sort(all.begin(), all.end(), [](const Entry* a, const Entry* b) { return a->txn < b->txn; });
    for (const Entry* e : all) f(e->txn, e->value);
  }
  // Whether f(value) holds for some entry.
  template <class F>
  bool any(F f) const {
    return std::any_of(entries_.begin(), entries_.end(), [&](const Entry& e) { return e.used && f(e.value); });
  }

 private:
  struct Entry {
    TxnId txn;
    bool used = false;
    T value;
  };
  static std::size_t hash(const TxnId& t) {
    const std::uint64_t x = (t.session ^ t.number * 0x9e3779b97f4a7c15u) * 0xff51afd7ed558ccdu;
    return static_cast<std::size_t>(x ^ x >> 32);
  }
  // The slot of `t`, or the free slot where it would go.
  std::size_t place(const TxnId& t) const {
    const std::size_t mask = index_.size() - 1;
    std::size_t i = hash(t) & mask;
    while (index_[i] != nullptr && index_[i]->txn != t) i = (i + 1) & mask;
    return i;
  }
  void grow() {
    index_.assign(std::max<std::size_t>(16, index_.size() * 2), nullptr);
    for (Entry& e : entries_) {
      if (e.used) index_[place(e.txn)] = &e;
    }
  }

  std::deque<Entry> entries_;
  std::vector<Entry*> free_;
  std::vector<Entry*> index_;  // by hash, null = free; at most half is taken
  std::size_t size_ = 0;
};

}  // namespace ndb::txn
