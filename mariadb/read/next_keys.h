// The keys that a join or a subquery will look up next in one index.
//
// MariaDB's plan has an expression for each part of the key. This evaluates them for the rows that the other tables
// will deliver next (next_records.h), whatever they compute.
#pragma once
#include "server.h"

#include "binding.h"
#include "constants.h"

namespace ndb::mariadb {

class NextKeys {
 public:
  using Each = std::function<bool(client::Values key)>;  // false: enough

  // Nothing: an expression could have effects, or the index does not hold its values. Both must outlive the result.
  static std::optional<NextKeys> of(const Binding& binding, const TABLE_REF& ref);

  int index() const { return index_; }
  std::span<Field* const> columns() const { return plain_.columns(); }  // none: the expressions are constant

  // Each is called during a look-up. `show_rows` calls its argument with the next values in the records of columns(),
  // and then restores them.
  using ShowRows = std::function<void(const std::function<bool()>& each_row)>;
  void compute(const ShowRows& show_rows, const Each& each) const;
  [[nodiscard]] bool preview(const Each& each) const;  // as preview_records()

 private:
  struct Part {
    const Binding::BoundField* target;
    Item* expression;  // null: it is the same as in the present key
  };
  NextKeys(const Binding& binding, const TABLE_REF& ref) : binding_(&binding), ref_(&ref), index_(ref.key) {}
  void heed_conditions();
  void heed(Item* condition);

  const Binding* binding_;
  const TABLE_REF* ref_;
  int index_;
  std::vector<Part> parts_;
  std::vector<Item*> conditions_;
  PlainExpressions plain_;  // of the parts and the conditions
};

}  // namespace ndb::mariadb
