// Numbered objects that are reused with the memory they own: nothing is allocated in steady state. Number 0 is never
// used. Addresses stay valid.
//
//   for (std::uint32_t id : branches) ..   // the numbers in use, ascending; the body may give any of them back
#pragma once
#include <cstdint>
#include <memory>
#include <vector>

#include "base/check.h"

namespace ndb::txn {

template <class T>
class Pool {
 public:
  explicit Pool(std::uint32_t limit) : limit_(limit) {}
  std::uint32_t take() {  // 0 = full
    if (free_.empty()) {
      if (made_ >= limit_) return 0;
      if (made_ % kChunk == 0) chunks_.push_back(std::make_unique<T[]>(kChunk));
      used_.push_back(1);
      in_use_++;
      return ++made_;
    }
    std::uint32_t i = free_.back();
    free_.pop_back();
    used_[i - 1] = 1;
    in_use_++;
    return i;
  }
  void give(std::uint32_t i) {
    NDB_CHECK(used(i));
    used_[i - 1] = 0;
    in_use_--;
    free_.push_back(i);
  }
  T& operator[](std::uint32_t i) {
    NDB_CHECK(i != 0 && i <= made_);
    return chunks_[(i - 1) / kChunk][(i - 1) % kChunk];
  }
  const T& operator[](std::uint32_t i) const { return const_cast<Pool&>(*this)[i]; }
  bool used(std::uint32_t i) const { return i != 0 && i <= made_ && used_[i - 1] != 0; }
  std::uint32_t in_use() const { return in_use_; }

  struct End {};
  class Numbers {
   public:
    explicit Numbers(const Pool& pool) : pool_(pool) { skip(); }
    std::uint32_t operator*() const { return at_; }
    Numbers& operator++() {
      at_++;
      skip();
      return *this;
    }
    bool operator!=(End) const { return at_ <= pool_.made_; }

   private:
    void skip() {
      while (at_ <= pool_.made_ && pool_.used_[at_ - 1] == 0) at_++;
    }
    const Pool& pool_;
    std::uint32_t at_ = 1;
  };
  Numbers begin() const { return Numbers(*this); }
  End end() const { return {}; }

 private:
  static constexpr std::uint32_t kChunk = 256;
  std::uint32_t limit_;
  std::uint32_t made_ = 0;
  std::uint32_t in_use_ = 0;
  std::vector<std::unique_ptr<T[]>> chunks_;
  std::vector<std::uint32_t> free_;
  std::vector<std::uint8_t> used_;
};

}  // namespace ndb::txn
