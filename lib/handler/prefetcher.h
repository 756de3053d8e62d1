// Fetches the rows of one index before a statement asks for them, so that its round trips grow with its batches and not
// with its keys. RowSource puts the transaction's own writes over these rows.
//
// The owner names the keys that will probably come next. A wrong guess costs only time, and in a locking read a lock
// for which nobody has waited. Once the look-ups have cost as much as a scan would, a read without locks copies the
// index instead.
#pragma once
#include "handler/index_copy.h"
#include "handler/lookup_cache.h"
#include "handler/transaction.h"

namespace ndb::handler {

class Prefetcher {
 public:
  struct Options {
    client::Access access;
    Locking locking{};
    const store::SortOrder* order = nullptr;  // an ordered index on the same columns, if there is one
    double table_rows = 0;                    // about
    double expected_keys = 0;                 // in the whole statement; 0 = unknown
    std::size_t first_batch = 0;
  };
  // The rows of a key or a range in the order of the index, each u32 bytes and image. They last until the next call
  // that is not const. Nothing: the owner has to read them itself.
  using Rows = std::optional<Bytes>;
  using EachKey = std::function<bool(Bytes key)>;  // false: enough
  using NextKeys = std::function<void(const EachKey&)>;

  Prefetcher(Transaction& x, const client::Table& table, Options options);  // both have to outlive it

  const client::Lookups& lookups() const { return cache_.lookups(); }
  const Options& options() const { return options_; }
  Rows known(Bytes key) const;
  Result<Rows> rows_of(Bytes key, const NextKeys& next);
  Failure fetch(std::span<const std::string> keys);                    // that the statement is sure to read
  std::uint64_t take_batches() { return std::exchange(batches_, 0); }  // since the last call

  void note_request();                             // that the owner has made itself
  void note_rows(double rows) { spent_ += rows; }  // that the data nodes have read for it
  Failure copy_if_cheaper();
  const IndexCopy* copy() const { return copy_.get(); }  // or null

 private:
  Failure fetch_batch(client::Wait wait);
  void sort(std::string& rows) const;

  Transaction& x_;
  const client::Table& table_;
  const Options options_;
  LookupCache cache_;
  std::unique_ptr<IndexCopy> copy_;
  bool may_copy_;
  double spent_ = 0;  // in rows of a scan
  std::uint64_t batches_ = 0;
};

}  // namespace ndb::handler
