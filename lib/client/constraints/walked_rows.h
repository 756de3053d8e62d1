// The rows that a ConstraintWalk has reached, as InnoDB's indexes would show them at its present step.
//
// A row changes one index after the other, and its cascades run in between. They see its new entries in the earlier
// indexes, none in the present one, and its old entries in the later ones.
#pragma once
#include <deque>

#include "client/constraints/key_values.h"

namespace ndb::client {

struct WalkedRow {  // empty images: there is no such row
  const TableRules* rules = nullptr;
  Bytes image{};
  Bytes next{};                        // while it changes
  std::optional<std::size_t> index{};  // that its change has reached

  Bytes entry(std::size_t in_index) const;
};

// It keeps views of all images.
class WalkedRows {
 public:
  WalkedRow& add(const TableRules& rules) { return rows_.emplace_back(WalkedRow{&rules}); }
  WalkedRow& add_stored(const TableRules& rules, const RowName& name, Bytes image);
  WalkedRow* stored_as(const RowName& name) const;  // before the request. Null: the walk has not reached it
  WalkedRow* now_at(const RowName& name) const;

  void begin_change(WalkedRow& row, Bytes next);
  void end_change(WalkedRow& row);
  // The keys that changed rows have taken, or left (null).
  const std::map<RowName, WalkedRow*>& places() const { return places_; }

  // The changed rows on one side of a foreign key that have or had these values. A row may occur twice.
  std::vector<WalkedRow*> changed_with(const Reference& ref, KeyValues::Of side, const RowName& target);

 private:
  struct Version {
    WalkedRow* row;
    Bytes image;
  };
  struct Lookup {  // is filled on demand, because most are never needed
    std::size_t versions = 0;
    std::map<RowName, std::vector<WalkedRow*>> rows;
  };

  std::deque<WalkedRow> rows_;
  std::map<RowName, WalkedRow*> stored_, places_;
  std::map<TableId, std::vector<Version>> versions_;
  std::map<std::pair<const meta::ForeignKey*, KeyValues::Of>, Lookup> lookups_;
};

}  // namespace ndb::client
