// The activity of clients in rows and sentences, as the tools and the status page show it.
#pragma once
#include "view/activity.h"

namespace ndb::view {

using TextRows = std::vector<std::vector<std::string>>;

std::string show_ms(std::uint64_t ms);
std::string place_of(const Activity::Wait& wait);  // "table 't' (id=7)"
bool has_hot_row(const Load::Fragment& fragment);

// Transactions, snapshots and locks: id, kind, state, age, locks, memory, waits for, tables or name, client.
// `exact`: milliseconds and bytes as plain numbers.
TextRows open_rows(const Activity& activity, bool exact);
// Each blocker at depth 0, followed by those that wait behind it.
std::vector<std::pair<std::size_t, std::string>> chain_lines(const Activity& activity);
std::string deadlock_sentence(const Activity& activity, const Activity::Deadlock& deadlock);

}  // namespace ndb::view
