#include "handler/parent_locks.h"

#include "client/constraints/key_values.h"
#include "client/reads/index_range.h"
#include "handler/directory_locks.h"

namespace ndb::handler {
namespace {

Failure lock_parent_key(Transaction& x, const client::Table& parent, const client::RowName& name) {
  const auto index = std::ranges::find(parent.unique(), name.table, &client::Table::id);
  if (index == parent.unique().end() && name.table != parent.id()) return {Error::stale_view, {}};
  const LockSet::Key key{index == parent.unique().end() ? &parent : &*index, name.key, client::Lock::shared};
  return x.locks().lock({&key, 1}, {}, [](std::size_t, Bytes) {});
}

Failure lock_parent_range(Transaction& x, const client::Table& parent, const meta::ForeignKey& key,
                          client::Values values) {
  const meta::OrderedIndex* index = referenced_index(parent.definition(), key);
  std::optional<client::RangeOptions> range;
  if (index != nullptr && index->ready) {
    const Error e = set_range(store::SortOrder(*index, parent.shape()), values, {}, {}, &range.emplace());
    if (e != Error::ok) return {};  // no row can have these values
  }
  const Result<LockSet::RowsOfRange> rows = lock_value(x, parent, range, {.lock = client::Lock::shared});
  if (!rows || *rows) return rows.failure();
  return x.locks().lock_range(parent, range, {.lock = client::Lock::shared}).failure();
}

}  // namespace

Failure lock_parents(Transaction& x, const client::Table& child, Bytes image) {
  NDB_CHECK(x.locks_ranges());
  client::Rules rules(x.cluster().catalog());  // those of the transaction do not outlast a request
  if (rules.catalog().table(child.id()) == nullptr) return {Error::no_such_table, {}};
  const client::TableRules& own = rules.of(child.id());
  for (const client::Reference& reference : own.parents) {
    const std::optional<client::RowName> name = reference.parent_of(own.shape, image);
    if (!name || name->key.empty()) continue;
    const Result<client::Table> parent = x.cluster().known_table(reference.key->parent);
    if (!parent) return parent.failure();
    const client::KeyValues named(reference, client::KeyValues::Of::child, own.shape, image);
    Failure failure = reference.keyed != 0 ? lock_parent_key(x, *parent, *name)
                                           : lock_parent_range(x, *parent, *reference.key, named.values());
    if (failure) return failure;
  }
  return {};
}

}  // namespace ndb::handler
