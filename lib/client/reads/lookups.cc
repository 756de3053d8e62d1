#include "client/reads/lookups.h"

#include <algorithm>

#include "client/core.h"
#include "client/reads/lookup_round.h"
#include "client/reads/snapshot.h"
#include "client/constraints/unique_key.h"
#include "wire/lookup.h"

namespace ndb::client {

namespace {

std::string as_rows(Bytes image) {
  if (image.empty()) return {};
  const auto bytes = static_cast<std::uint32_t>(image.size());
  return std::string(reinterpret_cast<const char*>(&bytes), sizeof bytes).append(image);
}

}  // namespace

bool Lookups::encode(Values values, std::string* key) const {
  key->clear();
  if (access_.way == Access::ordered) {
    for (std::size_t i = 0; i < values.size(); i++) {
      if (table_.orders()[access_.index]->append(i, values[i], key) != Error::ok) return false;
    }
    return key->size() <= limits::kSortKeyBytesMax;
  }
  if (std::ranges::any_of(values, &Value::is_null)) return false;
  Writer w;
  const Error e = access_.way == Access::primary ? table_.shape().encode_key(values, w)
                                                 : encode_unique_key(table_, access_.index, values, w);
  key->assign(w.view());
  return e == Error::ok;
}

Result<std::vector<Lookups::Rows>> Lookups::find(std::span<const std::string> keys, Snapshot* snapshot) const {
  if (access_.way == Access::ordered) {
    const auto look_up = [&] { return by_ordered_index(keys, snapshot); };
    return snapshot != nullptr && snapshot->open() ? snapshot->read_early(look_up) : look_up();
  }
  if (access_.way == Access::unique) return by_unique_index(keys, snapshot);
  const auto images = read(table_, keys, snapshot);
  if (!images) return images.failure();
  std::vector<Rows> found(keys.size());
  std::ranges::transform(*images, found.begin(), as_rows);
  return found;
}

// An image for each key; empty if there is no such row.
Result<std::vector<std::string>> Lookups::read(const Table& t, std::span<const std::string> keys,
                                               Snapshot* snapshot) const {
  const std::size_t most = wire::kLookupKeysMax;  // both ways of reading divide larger answers themselves
  std::vector<std::string> images;
  while (images.size() < keys.size()) {
    const auto some = keys.subspan(images.size(), std::min(most, keys.size() - images.size()));
    auto more = snapshot != nullptr ? snapshot->read_keys(t, some) : cluster_->read_keys(t, some);
    if (!more) return more.failure();
    if (more->size() != some.size()) return Error::node_failure;  // the answer was lost
    std::ranges::move(*more, std::back_inserter(images));
  }
  return images;
}

Result<std::vector<Lookups::Rows>> Lookups::by_unique_index(std::span<const std::string> keys,
                                                            Snapshot* snapshot) const {
  const Table& hidden = table_.unique()[access_.index];
  const auto index_rows = read(hidden, keys, snapshot);
  if (!index_rows) return index_rows.failure();
  std::vector<std::string> row_keys;
  for (const std::string& row : *index_rows) {
    if (row.empty()) continue;
    Writer key;
    if (const Error e = key_in(table_, access_.index, row, &key); e != Error::ok) return e;
    row_keys.emplace_back(key.view());
  }
  const auto images = read(table_, row_keys, snapshot);
  if (!images) return images.failure();
  std::vector<Rows> found(keys.size(), std::string());
  auto image = images->begin();
  for (std::size_t k = 0; k < keys.size(); k++) {
    if ((*index_rows)[k].empty()) continue;
    // Another client may have passed the value on between the two reads.
    const auto its = image->empty() ? std::nullopt : unique_key(table_, access_.index, *image);
    found[k] = its && hidden.shape().same_key(*its, keys[k]) ? Rows(as_rows(*image)) : std::nullopt;
    ++image;
  }
  return found;
}

Result<std::vector<Lookups::Rows>> Lookups::by_ordered_index(std::span<const std::string> keys,
                                                             const Snapshot* snapshot) const {
  if (snapshot != nullptr && !snapshot->open()) return std::vector<Rows>(keys.size());
  const Result<Homes> homes = locate(keys, snapshot);
  if (!homes) return homes.failure();
  detail::Core& core = *cluster_->core_;
  LookupRound::Request request{
      table_.id(), keys, access_.filter, access_.columns, snapshot != nullptr ? snapshot->number_ : 0, *homes};
  for (const auto& part : table_.definition().ordered[access_.index].parts) {
    if (!request.columns.empty()) request.columns.push_back(part.column);
  }
  std::unique_ptr<LookupRound> round;
  core.with([&](ClientMachine& m) {
    round =
        std::make_unique<LookupRound>(m.calls(), table_.shape(), *table_.orders()[access_.index], std::move(request));
  });
  while (round->waits()) {
    const bool answered = core.exchange([](ClientMachine&) {}, true, [&] { return round->has_answer(); });
    core.with([&](ClientMachine&) { answered ? round->take_answers() : round->cancel(); });
    if (!answered) return Failure{Error::cancelled, "interrupted"};
  }
  return std::move(*round).found();
}

}  // namespace ndb::client
