#include "replay/keyless_twins.h"

#include <unordered_set>

#include "base/hash.h"
#include "base/text.h"
#include "meta/declared.h"
#include "store/text.h"

namespace ndb::restore {
namespace {

// The hashes of a row's hidden key and of its short values.
class RowMarks {
 public:
  RowMarks(const meta::Table& t, const std::vector<std::string>& columns)
      : table_(t), shape_(*store::RowShape::make(t)) {
    for (const std::string& name : columns) columns_.push_back(static_cast<std::uint16_t>(t.column(name)));
  }
  std::uint64_t key(Bytes image) const {
    return block_hash(shape_.get(image, static_cast<std::uint16_t>(table_.hidden_key())).bytes);
  }
  std::uint64_t values(Bytes image) const {
    Writer all;
    for (const std::uint16_t column : columns_) {
      std::string text;
      const store::Value value = shape_.get(image, column);
      if (!value.is_null() && !value.reference) store::value_to_text(table_.columns[column], value, &text);
      all.bytes32(text);
    }
    return block_hash(all.view());
  }

 private:
  const meta::Table& table_;
  store::RowShape shape_;
  std::vector<std::uint16_t> columns_;
};

}  // namespace

Failure check_is_no_twin(feed::BackupReader& backup, TableId id, client::Cluster& cluster, const std::string& name) {
  const meta::Table& then = backup.tables().at(id);
  if (then.hidden_key() < 0) return {};
  const auto live = cluster.table(name);
  if (!live || live->definition().hidden_key() < 0) return live.failure();
  std::vector<std::string> common;
  for (const meta::Column& c : then.columns) {
    if (!c.hidden && !is_dropped(c) && live->column(c.name) >= 0) common.push_back(c.name);
  }
  const RowMarks here(live->definition(), common), there(then, common);
  std::unordered_set<std::uint64_t> keys;
  std::unordered_multiset<std::uint64_t> rows;
  auto scan = cluster.scan(*live);
  for (Bytes image;;) {
    const Result<bool> more = scan ? scan->next(&image) : scan.failure();
    if (!more) return more.failure();
    if (!*more) break;
    keys.insert(here.key(image));
    rows.insert(here.values(image));
  }
  std::uint64_t all = 0, twins = 0, same_keys = 0;
  const auto compare = [&](Bytes image) {
    all++;
    same_keys += keys.count(there.key(image));
    if (rows.extract(there.values(image))) twins++;
    return Failure{};
  };
  if (Failure failure = keys.empty() ? Failure{} : backup.each_row_once(id, compare)) return failure;
  if (same_keys != 0 || 2 * twins <= all) return {};
  return {
      Error::row_exists,
      fmt::format("table '{}' has no primary key, and was copied since the backup, so {} of its rows would be there "
                  "twice; empty it first, or restore it with --rename",
                  name, twins)};
}

}  // namespace ndb::restore
