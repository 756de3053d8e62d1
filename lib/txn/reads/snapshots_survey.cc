// Snapshots for operators: listing them, and ending them.
#include "base/first.h"
#include "txn/reads/snapshots.h"

namespace ndb::txn {

std::vector<Snapshots::Use> Snapshots::uses() const {
  std::vector<Use> uses;
  keeper_.each_use([&](env::LinkId link, Epoch epoch) { uses.push_back({link, epoch}); });
  holds_.each_use([&](env::LinkId link, Epoch epoch) { uses.push_back({link, epoch, Use::Holder::client}); });
  named_.each_use([&](env::LinkId link, Epoch epoch) { uses.push_back({link, epoch, Use::Holder::namer}); });
  work::add(uses.size() / 8);
  return uses;
}

std::size_t Snapshots::list(std::size_t most, std::vector<wire::OpenSnapshot>* listed) const {
  std::vector<Use> oldest = uses();
  const std::size_t left_out = keep_first(oldest, most, [](const Use& use) { return use.epoch; });
  for (const Use& use : oldest) listed->push_back({clients_.find(use.link)->id, keeper_.user_of(use.link, use.epoch)});
  return left_out;
}

std::vector<Epoch> Snapshots::kill(const wire::Kill& order) {
  std::vector<Epoch> ended;
  for (const auto& [link, epoch, holder] : uses()) {
    const wire::PublicId client = clients_.find(link)->id;
    if (client != order.id && wire::id_of_snapshot(client, epoch) != order.id) continue;
    if (ended.size() < wire::kRecordItemsMax) ended.push_back(epoch);
    if (order.dry_run) continue;
    if (holder == Use::Holder::keeper) keeper_.revoke(link, epoch);
    if (holder == Use::Holder::client) holds_.revoke(link, epoch);
    if (holder == Use::Holder::namer) named_.revoke(link, epoch);
  }
  return ended;
}

}  // namespace ndb::txn
