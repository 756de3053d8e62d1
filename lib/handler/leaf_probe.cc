#include "handler/leaf_probe.h"

#include "client/context.h"
#include "meta/names.h"

namespace ndb::handler {

// A child's commit may release its parent before the child is visible. A new snapshot has the whole commit.
void LeafProbe::look_up(std::span<const std::string> images) {
  const meta::Table& definition = table_.definition();
  client::Snapshot snapshot = x_.cluster().snapshot_on_demand();
  store::KeyBuffer buffer;
  known_.clear();
  for (const meta::ForeignKey& key : definition.foreign) {
    if (!same_name(key.parent, definition.name)) continue;
    const meta::OrderedIndex* index = supporting_index(definition, key);
    if (index == nullptr || !index->ready) return known_.clear();
    const auto number = static_cast<std::size_t>(index - definition.ordered.data());
    const client::Lookups lookups(x_.cluster(), table_, {client::Access::ordered, number, {}, definition.primary_key});
    std::vector<std::string> places;
    for (const std::string& image : images) {
      std::vector<store::Value> values(definition.primary_key.size());
      std::ranges::transform(definition.primary_key, values.begin(),
                             [&](std::uint16_t column) { return table_.shape().get(image, column); });
      if (!lookups.encode(values, &places.emplace_back())) return known_.clear();
    }
    auto found = lookups.find(places, &snapshot);
    if (!found) found = std::vector<client::Lookups::Rows>(places.size());  // the deletes will report any trouble
    for (std::size_t i = 0; i < images.size(); i++) {
      const std::string parent(table_.shape().key_of(images[i], buffer));
      known_[parent].push_back({table_.orders()[number].get(), std::move(places[i]), std::move((*found)[i])});
    }
  }
}

bool LeafProbe::are_gone(const Children& children) const {
  if (!children.committed) return false;
  store::KeyBuffer buffer;
  for (Reader rows(*children.committed); rows.left() > 0;) {
    if (x_.writes().own(table_.id(), table_.shape().key_of(rows.bytes32(), buffer)) == nullptr) return false;
  }
  OwnRows* own = x_.writes().changed(table_.id());
  return own == nullptr || own->scan(children.order, {children.place, false}, {children.place, true}, false).at_end();
}

bool LeafProbe::is_leaf(Bytes image, const NextImages& next) {
  constexpr std::size_t kRowsTogether = 512;
  if (!x_.options().lock_wait) return false;  // the cluster may have no snapshots
  if (txn_ != x_.client().id()) known_.clear();
  txn_ = x_.client().id();
  store::KeyBuffer buffer;
  const Bytes key = table_.shape().key_of(image, buffer);
  if (!known_.contains(key)) {
    std::vector<std::string> images{std::string(image)};
    next([&](Bytes later) {
      images.emplace_back(later);
      return images.size() < kRowsTogether;
    });
    if (images.size() > 1) look_up(images);
  }
  const auto found = known_.find(key);
  return found != known_.end() && std::ranges::all_of(found->second, std::bind_front(&LeafProbe::are_gone, this));
}

}  // namespace ndb::handler
