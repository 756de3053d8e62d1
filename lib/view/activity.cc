#include "view/activity.h"

#include <set>

#include "view/json_records.h"

namespace ndb::view {

std::string activity_json(const Activity& activity) { return json_of_record(activity); }
Result<Activity> parse_activity(std::string_view json) { return parse_record<Activity>(json); }

std::string host_of_address(std::string_view address) { return std::string(address.substr(0, address.rfind(':'))); }

std::string program_of(const wire::ClientName& name) {
  return name.program.empty() ? "a client" : fmt::format("{}[{}]", name.program, name.process);
}

const Activity::Transaction* Activity::transaction(PublicId id) const {
  const auto found = std::ranges::find(transactions, id, &Transaction::id);
  return found == transactions.end() ? nullptr : &*found;
}

const wire::ClientInfo* Activity::client(PublicId id) const {
  const auto found = std::ranges::find(clients, id, &wire::ClientInfo::id);
  return found == clients.end() ? nullptr : &*found;
}

std::string Activity::owner(PublicId client_id, const wire::SqlUser& user) const {
  const wire::ClientInfo* c = client(client_id);
  if (c == nullptr) return client_id == 0 ? "the cluster itself" : fmt::format("client {}", client_id);
  const std::string address = host_of_address(c->address);
  std::string text =
      program_of(c->name) + " on " + (c->name.host.empty() ? address : c->name.host + " (" + address + ")");
  if (c->node != 0) text += fmt::format(", node {}", c->node);
  if (!c->certificate.empty()) text += fmt::format(", certificate '{}'", c->certificate);
  if (user.connection != 0) text += fmt::format(", connection {}", user.connection);
  return user.account.empty() ? text : text + " of " + user.account;
}

std::vector<std::pair<std::size_t, const Activity::Wait*>> Activity::chain_behind(PublicId holder) const {
  std::vector<std::pair<std::size_t, const Wait*>> chain, stack;
  std::set<PublicId> seen{holder};
  const auto push_waiters = [&](PublicId of, std::size_t depth) {
    for (auto w = waits.rbegin(); w != waits.rend(); ++w) {
      if (w->holder == of && seen.insert(w->waiter).second) stack.emplace_back(depth, &*w);
    }
  };
  for (push_waiters(holder, 1); !stack.empty();) {
    const auto [depth, wait] = chain.emplace_back(stack.back());
    stack.pop_back();
    push_waiters(wait->waiter, depth + 1);
  }
  return chain;
}

std::vector<const Activity::Transaction*> Activity::blockers() const {
  std::set<PublicId> holders;
  for (const Wait& w : waits) holders.insert(w.holder);
  for (const Wait& w : waits) holders.erase(w.waiter);
  std::vector<const Transaction*> found;
  for (const Transaction& t : transactions) {
    if (holders.contains(t.id)) found.push_back(&t);
  }
  return found;
}

}  // namespace ndb::view
