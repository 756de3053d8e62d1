// A fragment with an ordered index, and a model of its rows.
#pragma once
#include <catch2/catch.hpp>
#include <map>

#include "engine/cursor.h"
#include "unit/store/store_tables.h"

namespace ndb::store::testing {

// (id, v, data), with an index on v.
struct IndexedRows {
  static meta::Table table() {
    meta::Table t;
    t.columns = {column("id", Type::uinteger), column("v", Type::uinteger),
                 column("data", Type::varbinary, false, 20000)};
    t.primary_key = {0};
    return t;
  }
  explicit IndexedRows(std::uint64_t versions_bytes = 64u << 20) : pool(versions_bytes) {
    std::vector<std::unique_ptr<Tree>> dropped;
    fragment.define_ordered({order}, &dropped);
  }

  const Tree& tree() const { return *fragment.ordered().find(order->id()); }
  std::string key(std::uint64_t id) const {
    Writer w;
    NDB_CHECK(shape.encode_key(std::vector{Value::of_uint(id)}, w) == Error::ok);
    return std::string(w.view());
  }
  RowRef find(std::uint64_t id) const { return fragment.find(key(id), shape.hash(key(id))); }
  void put(std::uint64_t id, std::uint64_t v, std::size_t width = 0) {
    const std::string data(width, 'x');
    Writer w;
    NDB_CHECK(shape.encode(std::vector{Value::of_uint(id), Value::of_uint(v), Value::of_bytes(data)}, w) == Error::ok);
    NDB_CHECK(fragment.put(key(id), shape.hash(key(id)), w.view(), ++sequence) == Error::ok);
    model[id] = w.view();
  }
  void remove(std::uint64_t id) { NDB_CHECK(fragment.remove(key(id), shape.hash(key(id))) == (model.erase(id) == 1)); }
  // The images of the model between two places, in the order of the index.
  std::vector<std::string> sorted(const SortPlace& first = {}, const SortPlace& last = {{}, true}) const {
    std::map<std::string, std::string> by_key;
    SortBuffer buffer;
    for (const auto& [id, image] : model) {
      const Bytes sort_key = order->sort_key(image, buffer);
      if (!first.follows(sort_key) && last.follows(sort_key)) by_key.emplace(sort_key, image);
    }
    std::vector<std::string> images;
    images.reserve(by_key.size());
    for (auto& [sort_key, image] : by_key) images.push_back(std::move(image));
    return images;
  }

  Memory memory{256u << 20};
  Slab slab{memory};
  VersionPool pool;
  RowShape shape = shape_of(table());
  std::shared_ptr<const SortOrder> order = std::make_shared<SortOrder>(meta::OrderedIndex{"by_v", {{1, false}}}, shape);
  Fragment fragment{slab, memory, shape};
  std::map<std::uint64_t, std::string> model;
  Sequence sequence = 0;
};

}  // namespace ndb::store::testing
