// A look at where all tables lie, within one step. Thousands of tables are in no cache, so the next ones are fetched
// ahead.
#pragma once
#include <vector>

#include "base/prefetch.h"
#include "meta/tables.h"

namespace ndb::meta {

// Calls f(const Table&) for each, ascending by id.
template <class F>
void walk_tables(const Tables& tables, F f) {
  constexpr std::size_t kAhead = 8;
  std::vector<const Table*> all;
  all.reserve(tables.size());
  for (const auto& [id, t] : tables) all.push_back(t.get());
  for (std::size_t i = 0; i < all.size(); i++) {
    const Table& far = *all[std::min(i + 2 * kAhead, all.size() - 1)];
    for (const void* part : std::initializer_list<const void*>{
             &far.id, &far.distribution.groups, &far.distribution.phase, &far.purpose, &far.fully_replicated})
      prefetch_line(part);
    prefetch_line(all[std::min(i + kAhead, all.size() - 1)]->distribution.groups.data());
    f(*all[i]);
  }
}

}  // namespace ndb::meta
