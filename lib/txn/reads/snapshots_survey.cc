// Snapshots for operators: listing them, and ending them.
#include "base/first.h"
#include "txn/reads/snapshots.h"

namespace ndb::txn {

std::vector<Snapshots::Use> Snapshots::uses() const {
  std::vector<Use> uses;
  keeper_.each_use([&](env::LinkId link, Epoch epoch) { uses.push_back({{link, wire::kKeptSnapshot}, epoch}); });
  holds_.each_use([&](env::LinkId link, Epoch epoch) { uses.push_back({{link, wire::kKeptSnapshot}, epoch, true}); });
  for (const auto& [name, held] : all_) {
    if (held.state == State::open && !held.evicted()) uses.push_back({name, held.epoch()});
  }
  work::add(uses.size() / 8);
  return uses;
}

std::size_t Snapshots::list(std::size_t most, std::vector<wire::OpenSnapshot>* listed) const {
  std::vector<Use> oldest = uses();
  const std::size_t left_out = keep_first(oldest, most, [](const Use& use) { return use.epoch; });
  for (const auto& [name, epoch, is_own] : oldest) {
    listed->push_back({clients_.find(name.link)->id, keeper_.user_of(name.link, epoch)});
    if (!name.is_kept())
      listed->back().item.age_ms = static_cast<std::uint64_t>((context_.now - all_.at(name).begun_at) / kMillisecond);
  }
  return left_out;
}

std::vector<Epoch> Snapshots::kill(const wire::Kill& order) {
  std::vector<Epoch> ended;
  for (const auto& [name, epoch, is_own] : uses()) {
    const wire::PublicId client = clients_.find(name.link)->id;
    if (client != order.id && wire::id_of_snapshot(client, epoch) != order.id) continue;
    if (ended.size() < wire::kRecordItemsMax) ended.push_back(epoch);
    if (order.dry_run) continue;
    if (is_own) {
      holds_.revoke(name.link, epoch);
    } else if (name.is_kept()) {
      keeper_.revoke(name.link, epoch);
    } else {
      all_.erase(name);
    }
  }
  return ended;
}

}  // namespace ndb::txn
