#include "replay/object_table.h"

#include <array>

#include "base/text.h"
#include "client/side_table.h"
#include "meta/names.h"
#include "os/files.h"
#include "replay/long_value_parts.h"
#include "store/long_value.h"

namespace ndb::restore {
namespace {

constexpr std::string_view kObjectColumns[] = {"kind",      "place",  "name",      "stamp",
                                               "statement", "server", "written_s", "state"};
constexpr std::uint16_t kObjectKind = 0, kObjectPlace = 1, kObjectName = 2, kObjectWritten = 6, kObjectState = 7;

bool has_object_columns(const meta::Table& t) {
  return std::ranges::equal(t.columns, kObjectColumns, {}, &meta::Column::name);
}

std::array<store::Value, 3> object_key(const SqlObject& o) {
  return {store::Value::of_bytes(o.kind), store::Value::of_bytes(o.database), store::Value::of_bytes(o.name)};
}

}  // namespace

bool is_object_table(const meta::Table& t, std::string_view name) {
  return t.database == "mysql" && t.name == name && has_object_columns(t);
}

SqlObject name_of_object(const store::RowShape& shape, Bytes image) {
  const auto text = [&](std::uint16_t column) { return std::string(shape.get(image, column).bytes); };
  return {text(kObjectKind), text(kObjectPlace), text(kObjectName), {}, shape.get(image, kObjectWritten).u};
}

const meta::Table* object_table_in(const feed::BackupReader& backup, std::string_view name) {
  for (const auto& [id, t] : backup.tables()) {
    if (is_object_table(t, name)) return &t;
  }
  return nullptr;
}

Result<std::vector<SqlObject>> objects_in(feed::BackupReader& backup, std::string_view table) {
  std::vector<SqlObject> objects;
  const meta::Table* t = object_table_in(backup, table);
  if (t == nullptr) return objects;
  auto parts = long_value_parts(backup, *t);
  if (!parts) return parts.failure();
  const store::RowShape shape = *store::RowShape::make(*t);
  const Failure failure = backup.each_row_once(t->id, [&](Bytes image) -> Failure {
    const store::Value state = shape.get(image, kObjectState);
    if (state.is_null()) return {};
    SqlObject object = name_of_object(shape, image);
    if (state.reference) {
      const store::LongValue value = *store::LongValue::of(state.bytes);
      auto& own = (*parts)[value.id];
      own.erase(0);  // a claim
      if (own.size() != value.parts()) own.clear();
      for (const auto& [number, part] : own) object.state += part;
    } else {
      object.state = state.bytes;
    }
    objects.push_back(std::move(object));
    return {};
  });
  if (failure) return failure;
  return objects;
}

Result<std::optional<SqlObject>> read_object(client::Cluster& cluster, client::Transaction& x,
                                             const client::Table& table, SqlObject name, client::Lock lock) {
  if (!has_object_columns(table.definition()))
    return {Error::bad_definition, fmt::format("table '{}' has other columns than the engine needs", table.name())};
  std::string image;
  const Result<bool> found = x.read(table, object_key(name), &image, lock);
  if (!found) return found.failure();
  if (!*found || table.shape().get(image, kObjectState).is_null()) return std::optional<SqlObject>();
  name.state.clear();
  name.written_s = table.shape().get(image, kObjectWritten).u;
  const auto append = [&](Bytes piece) { name.state += piece; };
  if (Failure failure = client::SideTable(cluster, table).read(table.shape().get(image, kObjectState), append))
    return failure;
  return std::optional(std::move(name));
}

Result<bool> has_object_row(client::Transaction& x, const client::Table& table, const SqlObject& name) {
  std::string image;
  return x.read(table, object_key(name), &image, client::Lock::shared);
}

// Servers notice a change by the sum of the stamps, which therefore have only 32 bits.
Failure write_object(client::Transaction& x, const client::Table& table, const SqlObject& object) {
  using store::Value;
  const auto key = object_key(object);
  const std::uint64_t stamp = (os::random_seed() >> 32) + 1;
  return x.write(table, {{key[0], key[1], key[2], Value::of_uint(stamp), Value::of_uint(0), Value::of_uint(0),
                          Value::of_uint(object.written_s), Value::of_bytes(object.state)}});
}

}  // namespace ndb::restore
