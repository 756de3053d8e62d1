// The rows of a table in the order of one index, for a statement that reads so many of its ranges that one scan costs
// less. Unlike a TableCopy, it serves any range, in order.
#pragma once
#include "handler/committed_rows.h"

namespace ndb::handler {

class IndexCopy {
 public:
  static constexpr std::size_t kBytesOfAllMax = std::size_t{512} << 20;  // in one process

  explicit IndexCopy(const store::SortOrder& order) : order_(order) {}  // it has to outlive the copy
  ~IndexCopy();
  IndexCopy(const IndexCopy&) = delete;
  IndexCopy& operator=(const IndexCopy&) = delete;

  // Takes all rows of a scan in that order. False: they do not fit, and the copy is useless.
  Result<bool> fill(client::Scan& scan, const std::function<bool()>& interrupted);
  Bytes between(store::SortPlace first, store::SortPlace last) const;  // each u32 bytes and image
  struct Rows {                                                        // by their numbers
    std::size_t begin = 0, end = 0;
  };
  Rows find(store::SortPlace first, store::SortPlace last) const;
  Bytes image(std::size_t row) const { return Reader(rows_.view().substr(offsets_[row])).bytes32(); }

 private:
  std::size_t first_behind(store::SortPlace place, std::size_t from) const;
  bool reserve(std::size_t bytes);

  const store::SortOrder& order_;
  Writer rows_;
  std::vector<std::uint64_t> heads_;    // of the sort keys
  std::vector<std::uint32_t> offsets_;  // in rows_; the last one is its end
  std::size_t reserved_ = 0;
};

}  // namespace ndb::handler
