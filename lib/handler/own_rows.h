// What the open transaction has changed in one table. Its statements read these rows in place of the cluster's.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "client/cluster.h"
#include "handler/key_numbers.h"
#include "store/sort_order.h"

namespace ndb::handler {

class OwnRows {
 public:
  using Row = std::optional<std::string>;  // the image, or nothing for a removed row
  struct Rows {                            // in the order of their first changes
    KeyNumbers identities;                 // store::RowShape::identity
    std::deque<Row> images;
  };

  // The keys of the rows that had been changed at some moment. It outlives the transaction.
  class Keys {
   public:
    Keys() = default;
    explicit Keys(std::shared_ptr<const Rows> rows) : rows_(std::move(rows)), count_(rows_->images.size()) {}
    bool empty() const { return count_ == 0; }
    bool contains(const store::RowShape& shape, Bytes key) const;

   private:
    std::shared_ptr<const Rows> rows_;
    std::size_t count_ = 0;
  };

  struct BySortKey {
    using is_transparent = void;
    bool operator()(const std::string& a, const std::string& b) const { return a < b; }
    bool operator()(const std::string& key, const store::SortPlace& place) const { return place.follows(key); }
  };
  using Sorted = std::map<std::string, std::uint32_t, BySortKey>;  // the numbers of rows

  // Walks over the rows that were in a range when it was opened, in their order at that time. So it meets no row twice,
  // whatever changes meanwhile. It outlives the transaction.
  class Cursor {
   public:
    bool at_end() const { return sorted_ == nullptr; }
    // These three REQUIRE: !at_end().
    Bytes sort_key() const { return entry().first; }
    const Row& row() const { return rows_->images[entry().second]; }  // it may have changed since
    void next();

   private:
    friend class OwnRows;
    const Sorted::value_type& entry() const;
    std::shared_ptr<const Rows> rows_;
    std::shared_ptr<const Sorted> sorted_;
    Sorted::const_iterator begin_, end_;  // of those that are left
    bool descending_ = false;
  };

  explicit OwnRows(client::Table table) : table_(std::move(table)) {}

  void set(Bytes key, Row row, bool undoable);
  void set_for_good(Bytes key, Bytes image);  // the same if it is not undoable; no image: the row is removed
  void undo();  // the last set() that was undoable. REQUIRES: there is one, and none of the other kind has followed
  void forget_undo() { undo_.clear(); }

  const Row* find(Bytes key) const;  // null: not changed
  const std::deque<Row>& all() const { return rows().images; }
  Keys keys() const;
  // In the order of all(). REQUIRES: the primary key has no collation, or no row is removed.
  std::vector<std::string> primary_keys() const;
  // The rows between two places of an ordered index; without an index, in the order of their identities. It takes
  // logarithmic time for itself, and for each change since the last call.
  Cursor scan(const store::SortOrder* order, store::SortPlace first, store::SortPlace last, bool descending);
  // For shadowed_prefix.h, by the description of a scan. A rollback begins a new map.
  struct Prefix {
    std::string last;  // sort key
    std::uint64_t rows = 0;
  };
  using ShadowedPrefixes = std::map<std::string, Prefix>;
  std::shared_ptr<ShadowedPrefixes> shadowed_prefixes();
  // The primary keys of those that have this key in a unique index. Several only while a violation is undetected.
  std::set<std::string> with(const client::Table& table, std::size_t index, Bytes key);

 private:
  struct Index {
    std::size_t seen = 0;                                            // so much of history_
    std::unordered_map<std::string, std::set<std::string>> had_key;  // at some time
  };
  struct Ordered {
    std::size_t seen = 0;                                         // so much of history_
    std::shared_ptr<Sorted> sorted = std::make_shared<Sorted>();  // copied on write while a Cursor has it
    std::vector<std::string> sort_keys;  // by the number of the row; empty if it is not in `sorted`
  };
  struct Undo {
    std::uint32_t number = 0;
    std::optional<Row> before;  // nothing: the row had not been changed
  };
  const Rows& rows() const;  // with those of unread_
  void catch_up(Ordered& index, const store::SortOrder* order) const;
  std::uint32_t enter(Bytes key) const;
  const std::string* image_of(const std::string& identity) const;  // null: not changed, or removed

  client::Table table_;
  std::shared_ptr<Rows> rows_ = std::make_shared<Rows>();
  // Changes that cannot be undone wait here until somebody looks: a statement often commits without reading them.
  mutable Writer unread_;  // u16 bytes and key; u32 bytes and image, which is empty for a removed row
  mutable std::vector<std::uint32_t>
      history_;  // the number of the row, for each set() and undo(); it may be gone since
  std::vector<Undo> undo_;
  std::map<std::uint64_t, Ordered> ordered_;  // by their ids; 0: by identity
  std::shared_ptr<ShadowedPrefixes> shadowed_prefixes_;
  std::map<TableId, Index> indexes_;  // by their hidden tables; each follows history_ when it is asked
};

}  // namespace ndb::handler
