#include "config/undone.h"

#include <algorithm>

#include "base/text.h"
#include "config/image.h"

namespace ndb::config {
namespace {

bool had_result_of(const meta::StoredConfig& image, const Change& change) {
  if (change.section == Kind::system) {
    const auto value = image.system.find(change.parameter);
    return value == image.system.end() ? change.new_value.empty() : value->second == change.new_value;
  }
  const auto node = std::ranges::find(image.nodes, change.nodes.front(), &meta::ConfigNode::id);
  const bool was_there = node != image.nodes.end() && node->type == node_type(change.section);
  if (change.parameter.empty()) return was_there == (change.kind == ChangeKind::added);
  return was_there && config::value_of(*node, change.parameter) == change.new_value;
}

std::string undoing_words(const Change& change) {
  const Parameter* parameter = find_parameter(change.section, change.parameter);
  if (parameter == nullptr) return change.kind == ChangeKind::added ? "a removed node returns" : "an added node goes";
  const auto shown = [&](const std::string& value) {
    return value.empty() ? "nothing" : show_value(*parameter, value);
  };
  return fmt::format("{} returns from {} to {}", change.parameter, shown(change.old_value), shown(change.new_value));
}

}  // namespace

const meta::Generation* generation_undone(const meta::Catalog& catalog, const Change& change) {
  if (is_link(change.section) || change.parameter == "NodeGroup") return nullptr;  // these change no running node
  for (std::uint64_t number = catalog.generation; number > 1; number--) {
    const meta::Generation* before = catalog.generation_of(number - 1);
    if (before == nullptr || before->image == nullptr) break;
    if (had_result_of(*before->image, change)) return catalog.generation_of(number);
  }
  return nullptr;
}

std::vector<std::string> undone_changes(const meta::Catalog& catalog, const std::vector<Change>& changes,
                                        std::string_view message) {
  std::map<std::string, std::vector<NodeId>> concerned;
  for (const Change& change : changes) {
    const meta::Generation* undone = generation_undone(catalog, change);
    if (undone == nullptr) continue;
    if (!message.empty() && undone->message == message && !undone->source.starts_with("set ")) continue;
    auto& nodes = concerned[fmt::format("this undoes generation {} by {}: {}", undone->number, undone->who,
                                        undoing_words(change))];
    nodes.insert(nodes.end(), change.nodes.begin(), change.nodes.end());
  }
  std::vector<std::string> sentences;
  sentences.reserve(concerned.size());
  for (const auto& [sentence, nodes] : concerned)
    sentences.push_back(nodes.empty() ? sentence : fmt::format("{} ({})", sentence, node_list(nodes)));
  return sentences;
}

}  // namespace ndb::config
