#include "handler/rivals.h"

#include "client/unique_key.h"
#include "handler/row_source.h"

namespace ndb::handler {

Failure find_rivals(Transaction& x, const client::Table& table, std::size_t index, Bytes image, client::Lock lock,
                    std::set<std::string>* rivals) {
  const store::RowShape& shape = table.shape();
  const auto values = unique_values(table, index, image);
  if (!values) return {};
  std::set<std::string> found;
  OwnRows* own = x.changed(table.id());
  if (const auto wanted = unique_key(table, index, image); wanted && own != nullptr)
    found = own->with(table, index, *wanted);
  RowSource there(x, table, {.lock = lock, .newest = true});
  if (Failure f = there.by_unique_unchanged(index, *values)) return f;
  store::KeyBuffer buffer;
  if (!there.at_end()) found.emplace(shape.key_of(there.image(), buffer));
  const Bytes key = shape.key_of(image, buffer);
  std::erase_if(found, [&](const std::string& other) { return shape.same_key(other, key); });
  rivals->merge(found);
  return {};
}

std::optional<std::size_t> violated_index(Transaction& x, const client::Table& table, Bytes image) {
  for (std::size_t i = 0; i < table.unique().size(); i++) {
    std::set<std::string> rivals;
    if (!find_rivals(x, table, i, image, client::Lock::none, &rivals) && !rivals.empty()) return i;
  }
  return {};
}

Failure with_index(Transaction& x, const client::Table& table, Failure f, Bytes image) {
  constexpr int kRowsTried = 100;
  if (f.error != Error::unique_violation) return f;
  auto index = image.empty() ? std::nullopt : violated_index(x, table, image);
  if (const OwnRows* own = x.changed(table.id())) {
    int tried = 0;
    for (auto i = own->all().begin(); !index && i != own->all().end() && tried < kRowsTried; ++i, tried++) {
      if (*i) index = violated_index(x, table, **i);
    }
  }
  if (index)
    f.text = f.sentence() + ": '" + table.definition().unique[*index].name + "' of table '" + table.name() + "'";
  return f;
}

}  // namespace ndb::handler
