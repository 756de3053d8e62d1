#include "replay/local_writes.h"

#include "store/collator.h"
#include "store/row_converter.h"
#include "store/text.h"

namespace ndb::apply {

namespace {

// The same for all spellings of a key, and after a rebuild has widened its columns.
std::string name_across_versions(const meta::Table& t, const store::RowShape& shape, Bytes key) {
  if (!shape.key_is_collated()) return store::key_text(t, shape, key);
  Writer name;
  for (const std::uint16_t c : t.primary_key) {
    std::string text, comparable;
    store::value_to_text(t.columns[c], shape.next_of_key(key, c), &text);
    store::append_comparable(t.columns[c], text, &comparable);
    name.bytes32(comparable);
  }
  return std::string(name.view());
}

}  // namespace

Failure LocalWrites::catch_up() {
  client::FeedReader& reader = feed_.reader();
  reader.find_head();
  while (reader.head() == 0 || reader.position() < reader.head()) {
    const auto next = feed_.next(client::FeedReader::kPoll);
    if (!next) return {next.error(), "the target's own changes: " + next.failure().sentence()};
    if (*next == nullptr) continue;
    const feed::Batch& batch = **next;
    store::KeyBuffer buffer;
    for (const feed::Change& c : batch.changes) {
      const meta::Table& t = *c.table->definition;
      const TableId first = first_version(t);
      if (c.applied || c.operation >= feed::Operation::define) continue;
      if (const auto until = restored_.find(t.id); until != restored_.end() && c.epoch <= until->second) continue;
      written_[{first, name_across_versions(t, c.table->shape, c.key(buffer))}] = batch.time_ms;
    }
    epochs_.emplace_back(batch.epoch, batch.time_ms);
    time_ms_ = std::max(time_ms_, batch.time_ms);
  }
  return {};
}

TableId LocalWrites::first_version(const meta::Table& t) {
  if (const auto known = first_versions_.find(t.id); known != first_versions_.end()) return known->second;
  return first_versions_[t.id] = t.former ? first_version(*t.former) : t.id;
}

bool LocalWrites::beats(const client::Table& table, Bytes key, std::uint64_t time_ms) {
  const meta::Table& t = table.definition();
  const auto local = written_.find({first_version(t), name_across_versions(t, table.shape(), key)});
  return local != written_.end() && (local->second > time_ms || (local->second == time_ms && wins_ties_));
}

void LocalWrites::forget(std::uint64_t time_ms) {
  std::erase_if(written_, [&](const auto& w) { return w.second < time_ms; });
  for (; !epochs_.empty() && epochs_.front().second < time_ms; epochs_.pop_front()) forgotten_ = epochs_.front().first;
}

}  // namespace ndb::apply
