#include "view/activity_tables.h"

#include <set>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {

std::string show_ms(std::uint64_t ms) { return show_seconds(static_cast<double>(ms) / 1000); }

std::string place_of(const Activity::Wait& wait) {
  return "table '" + wait.table + "'" + (wait.key.empty() ? "" : " (" + wait.key + ")");
}

bool has_hot_row(const Load::Fragment& f) { return f.key_percent > 50 && 2 * f.per_s.scanned_rows < f.per_s.load(); }

TextRows open_rows(const Activity& a, bool exact) {
  const auto shown = [&](std::uint64_t n, std::string (*show)(std::uint64_t)) {
    return exact ? std::to_string(n) : show(n);
  };
  TextRows rows;
  for (const Activity::Transaction& t : a.transactions) {
    std::set<PublicId> holders;
    for (const Activity::Wait& w : a.waits) {
      if (w.waiter == t.id) holders.insert(w.holder);
    }
    rows.push_back({std::to_string(t.id), "transaction", t.state, t.node == 0 ? "" : shown(t.age_ms, show_ms),
                    shown(t.locks, show_count), shown(t.bytes, show_bytes), fmt::to_string(fmt::join(holders, ",")),
                    fmt::to_string(fmt::join(t.tables, ",")), a.owner(t.client, t.user)});
  }
  for (const Activity::Snapshot& s : a.snapshots) {
    rows.push_back({std::to_string(s.id), "snapshot", "open", shown(s.age_ms, show_ms), "", shown(s.bytes, show_bytes),
                    "", "", a.owner(s.client, s.user)});
  }
  for (const Activity::Lock& l : a.locks) {
    const bool is_named = l.mode == "named";
    rows.push_back({std::to_string(l.id), is_named ? "named lock" : "table lock", is_named ? "held" : l.mode, "", "",
                    "", "", l.name, a.owner(l.client, l.user)});
  }
  return rows;
}

std::vector<std::pair<std::size_t, std::string>> chain_lines(const Activity& a) {
  std::vector<std::pair<std::size_t, std::string>> lines;
  for (const Activity::Transaction* blocker : a.blockers()) {
    lines.emplace_back(0, fmt::format("{} is {}: {}", blocker->id, blocker->state.empty() ? "open" : blocker->state,
                                      a.owner(blocker->client, blocker->user)));
    for (const auto& [depth, wait] : a.chain_behind(blocker->id)) {
      const Activity::Transaction* t = a.transaction(wait->waiter);
      lines.emplace_back(depth, t == nullptr
                                    ? "a transaction has just given up waiting for it on " + place_of(*wait)
                                    : fmt::format("{} has waited {} for it on {}: {}", t->id, show_ms(wait->waited_ms),
                                                  place_of(*wait), a.owner(t->client, t->user)));
    }
  }
  return lines;
}

std::string deadlock_sentence(const Activity& a, const Activity::Deadlock& deadlock) {
  std::string text;
  for (const Activity::Deadlock::Member& m : deadlock.members) {
    text += fmt::format("{}{} of {} waited on table '{}'{}", text.empty() ? "" : "; ", m.transaction, a.owner(m.client),
                        m.table, text.empty() ? " and was aborted" : "");
  }
  return text;
}

}  // namespace ndb::view
