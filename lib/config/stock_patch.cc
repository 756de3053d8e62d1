#include "config/stock_patch.h"

#include <algorithm>

#include "base/text.h"
#include "config/stock_wire.h"

namespace ndb::config {
namespace binary {
namespace {

constexpr std::uint32_t kKeyActive = 13, kKeyThreads = 186, kKeyThreadConfig = 628;

std::uint64_t number_in(const Item& item, std::uint32_t key) {
  return item.entries.contains(key) ? item.entries.at(key).number : 0;
}

std::pair<std::uint64_t, std::uint64_t> ends_of(const Item& item) {
  if (is_node(item.kind)) return {number_in(item, kKeyNodeId), number_in(item, kKeyNodeId)};
  return std::minmax({number_in(item, kKeyNode1), number_in(item, kKeyNode2)});
}

// The same node or link; for a new one, the first between the same kinds of nodes.
const Item* model_for(const Item& item, const std::vector<Item>& served, const Config& next) {
  const auto kinds = [&](const Item& i) {
    std::multiset<Kind> all{i.kind};
    for (const std::uint64_t id : {ends_of(i).first, ends_of(i).second}) {
      if (const Node* n = next.find(static_cast<NodeId>(id))) all.insert(n->kind);
    }
    return all;
  };
  auto found = std::ranges::find(served, ends_of(item), ends_of);
  if (found == served.end() || found->kind != item.kind) found = std::ranges::find(served, kinds(item), kinds);
  return found == served.end() ? nullptr : &*found;
}

// `understood`: what decoding and encoding make of `served`.
void merge(const std::vector<Item>& served, const std::vector<Item>& understood, const Config& next, Item* item) {
  const Item* model = model_for(*item, served, next);
  if (model == nullptr) return;
  const Item& before = *std::ranges::find(understood, ends_of(*model), ends_of);
  const bool added = ends_of(*model) != ends_of(*item);
  Entries merged = model->entries;
  std::erase_if(merged,
                [&](const auto& e) { return before.entries.contains(e.first) && !item->entries.contains(e.first); });
  if (number_in(before, kKeyThreads) != number_in(*item, kKeyThreads)) merged.erase(kKeyThreadConfig);  // derived
  for (auto [key, value] : item->entries) {
    const bool same = before.entries.contains(key) && before.entries.at(key) == value;
    if (same && !(added && merged.contains(key))) continue;
    if (merged.contains(key) && value.number <= UINT32_MAX) value.type = merged[key].type;
    merged[key] = std::move(value);
  }
  item->entries = std::move(merged);
}

Value* active_in(Image& image, NodeId node) {
  for (Item& n : image.nodes) {
    if (ends_of(n).first == node && n.entries.contains(kKeyActive)) return &n.entries[kKeyActive];
  }
  return nullptr;
}

}  // namespace
}  // namespace binary

std::vector<Problem> check_stock_change(const std::vector<Change>& changes, std::uint64_t version) {
  static const std::map<std::string, std::uint64_t> since{
      {"TransactionMemory", 0x080013},     {"SpinMethod", 0x080014},
      {"NodeGroupTransporters", 0x080014}, {"RequireEncryptedBackup", 0x080016},
      {"AutomaticThreadConfig", 0x080017}, {"NumCPUs", 0x080017},
      {"ClassicFragmentation", 0x080017},  {"PartitionsPerNode", 0x080017},
      {"KeepAliveSendInterval", 0x08001b}, {"EncryptedFileSystem", 0x08001f}};
  std::set<std::string> refusals;
  for (const Change& c : changes) {
    const Parameter* p = find_parameter(c.section, c.parameter);
    if (p == nullptr) continue;
    if (p->key == 0 || (since.contains(c.parameter) && version < since.at(c.parameter))) {
      refusals.insert(fmt::format("{} cannot be set in NDB {}.{}.{}", c.parameter, version >> 16, version >> 8 & 255,
                                  version & 255));
    } else if (c.parameter == "RequireTls" || c.parameter == "RequireCertificate" || c.parameter == "UseShm") {
      refusals.insert("the server has to read " + c.parameter + " from its own file; use ndb_mgmd --reload");
    }
  }
  std::vector<Problem> problems;
  for (const std::string& text : refusals) problems.push_back({0, Severity::error, text});
  return problems;
}

std::string patch_config(Bytes served, const Config& next) {
  using namespace binary;
  const Image present = *read_v2(served, true), understood = make_image(*make_config(present, true), 0);
  Image wanted = make_image(next, 0);
  wanted.system = present.system;
  for (Item& node : wanted.nodes) merge(present.nodes, understood.nodes, next, &node);
  for (Item& link : wanted.links) merge(present.links, understood.links, next, &link);
  return write_v2(wanted);
}

std::optional<bool> is_active(Bytes served, NodeId node) {
  auto image = binary::read_v2(served, true);
  if (!image) return std::nullopt;
  const binary::Value* v = binary::active_in(*image, node);
  return v == nullptr ? std::nullopt : std::optional(v->number != 0);
}

std::string with_active(Bytes served, NodeId node, bool active) {
  auto image = binary::read_v2(served, true);
  binary::active_in(*image, node)->number = active;
  return binary::write_v2(*image);
}

}  // namespace ndb::config
