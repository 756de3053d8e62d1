#include "follow/local_writes.h"

#include "store/collator.h"
#include "store/row_converter.h"
#include "store/text.h"

namespace ndb::follow {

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

Result<bool> LocalWrites::catch_up(Time now, client::ClientMachine& m) {
  while (reader_.head() == 0 || reader_.position() < reader_.head()) {
    const feed::Batch* next = reader_.step(now, m);
    if (const Failure& f = reader_.failure()) return {f.error, "the target's own changes: " + f.sentence()};
    if (next == nullptr) return reader_.head() != 0 && reader_.position() >= reader_.head();
    const feed::Batch& batch = *next;
    store::KeyBuffer buffer;
    for (const feed::Change& c : batch.changes) {
      const meta::Table& t = *c.table->definition;
      const TableId first = first_versions_[t.id] = first_version(t);
      if (c.applied || c.operation >= feed::Operation::define) continue;
      if (const auto until = restored_.find(t.id); until != restored_.end() && c.epoch <= until->second) continue;
      written_[{first, name_across_versions(t, c.table->shape, c.key(buffer))}] = batch.time_ms;
    }
    epochs_.emplace_back(batch.epoch, batch.time_ms);
    time_ms_ = std::max(time_ms_, batch.time_ms);
  }
  return true;
}

TableId LocalWrites::first_version(const meta::Table& t) const {
  if (const auto known = first_versions_.find(t.id); known != first_versions_.end()) return known->second;
  return t.former ? first_version(*t.former) : t.id;
}

bool LocalWrites::beats(const meta::Table& t, const store::RowShape& shape, Bytes key, std::uint64_t time_ms) const {
  const auto local = written_.find({first_version(t), name_across_versions(t, shape, key)});
  return local != written_.end() && (local->second > time_ms || (local->second == time_ms && wins_ties_));
}

void LocalWrites::forget(std::uint64_t time_ms) {
  std::erase_if(written_, [&](const auto& w) { return w.second < time_ms; });
  for (; !epochs_.empty() && epochs_.front().second < time_ms; epochs_.pop_front()) forgotten_ = epochs_.front().first;
}

}  // namespace ndb::follow
