// The locks and writes of one transaction that the data nodes have acknowledged, as they went over the wire: with the
// rows of hidden tables and the cascades that their plans have added. A replay repeats them (replays.h).
#pragma once
#include <memory>
#include <optional>
#include <vector>

#include "client/links/routing.h"
#include "wire/steps.h"

namespace ndb::client {

class TransactionLog {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{4} << 20;  // of operations, with 20 bytes for the head of each

  // `first`: the transaction's first operation, which names its anchor.
  void begin(std::shared_ptr<const Routing> routing, Bytes first);
  void clear();
  bool has_room(std::size_t bytes) const { return operations_.size() + bytes <= kBytesMax; }
  // The operations of one message, as far as `results` answers them.
  void add(Bytes operations, Bytes results, wire::Steps steps, View rules_view, const meta::Catalog& now);

  // ---- the view in which the transaction is known to have had its locks
  View held_in() const { return held_->catalog().view; }
  void confirm(std::shared_ptr<const Routing> routing) { held_ = std::move(routing); }
  enum class Damage : std::uint8_t {
    none,
    possible,  // a node group has changed, and its primaries may have been others meanwhile
    certain,   // a row is locked in another place now
  };
  Damage damage_by(const Routing& now) const;

  // ---- replaying
  const char* obstacle_in(const meta::Catalog& now) const;  // null: none
  std::vector<GroupId> groups_in(const meta::Catalog& now) const;
  struct Batch {  // operations that no rollback can separate
    std::uint32_t step = 0;
    View rules_view = 0;
    std::string operations{};
    std::vector<std::optional<std::uint64_t>> digests{};  // of their results; nothing: any row will do, or none
  };
  // The first operation of the first one names the anchor. None: no table is left. REQUIRES: there is no obstacle.
  std::vector<Batch> batches(const meta::Catalog& now, std::uint32_t first_undoable_step) const;
  static std::uint64_t digest_of(Error result, Bytes image);

 private:
  struct Entry {
    std::uint32_t at = 0;  // in operations_
    std::uint32_t step = 0;
    std::uint64_t digest = 0;
  };
  struct Rollback {
    std::size_t entries = 0;  // that preceded it
    std::uint32_t from_step = 0;
  };
  struct UsedTable {
    std::shared_ptr<const meta::Table> first_used, first_written;
  };
  enum class Fate : std::uint8_t { compared, only_locked, dropped };

  void note_table(TableId id, bool is_written, View rules_view, const meta::Catalog& now);
  const UsedTable* find(TableId id) const;
  wire::Operation head_of(const Entry& entry) const { return load<wire::Operation>(operations_.data() + entry.at); }
  std::vector<bool> find_undone() const;
  std::vector<Fate> fates(const meta::Catalog& now) const;
  bool has_same_rows(TableId id, const meta::Catalog& now) const;

  std::shared_ptr<const Routing> held_;
  Writer anchor_;  // an operation without any effect
  Writer operations_;
  std::vector<Entry> entries_;
  std::vector<Rollback> rollbacks_;
  std::vector<UsedTable> tables_;
};

}  // namespace ndb::client
