// Ordered indexes: the order itself, the tree at the sizes where it changes its shape, and a fragment that keeps them
// up.
#include <catch2/catch.hpp>
#include <map>
#include <numeric>
#include <set>

#include "base/prng.h"
#include "engine/fragment.h"
#include "unit/store/store_tables.h"

using namespace ndb;
using namespace ndb::store;
using namespace ndb::store::testing;

namespace {

meta::OrderedIndex index_on(std::vector<meta::OrderedIndex::Part> parts, std::uint64_t id = 64) {
  meta::OrderedIndex i;
  i.name = "i" + std::to_string(id);
  i.parts = std::move(parts);
  i.id = id;
  return i;
}

meta::Table numbers() {
  meta::Table t;
  t.columns = {column("id", Type::uinteger), column("n", Type::bigint, true), column("s", Type::varchar, true, 40)};
  t.primary_key = {0};
  return t;
}

struct World {
  Memory memory{std::uint64_t{256} << 20};
  Slab slab{memory};
  RowShape shape = shape_of(numbers());

  std::string image(std::uint64_t id, const Value& n, const Value& s = Value::null()) const {
    Writer w;
    REQUIRE(shape.encode(std::vector<Value>{Value::of_uint(id), n, s}, w) == Error::ok);
    return std::string(w.view());
  }
  RowRef row(const std::string& image) {
    const RowRef ref = slab.allocate(sizeof(Row) + image.size());
    REQUIRE(ref != 0);
    *slab.at(ref) = Row{1, 0, static_cast<std::uint16_t>(image.size()), 0};
    std::memcpy(slab.at(ref)->image(), image.data(), image.size());
    return ref;
  }
};

// A tree and what must be in it.
struct Modelled {
  World w;
  std::shared_ptr<const SortOrder> order;
  Tree tree;
  std::map<std::string, RowRef> model;  // by sort key
  std::uint64_t next_id = 0;

  explicit Modelled(std::vector<meta::OrderedIndex::Part> parts)
      : order(std::make_shared<SortOrder>(index_on(std::move(parts)), w.shape)), tree(w.slab, order) {}

  void insert(const Value& n, const Value& s = Value::null()) {
    const RowRef ref = w.row(w.image(next_id++, n, s));
    SortBuffer buffer;
    const std::string key(order->sort_key(w.slab.at(ref)->view(), buffer));
    REQUIRE(tree.insert(key, ref));
    REQUIRE(model.emplace(key, ref).second);
  }
  void erase(std::map<std::string, RowRef>::iterator i) {
    tree.erase(i->first, i->second);
    w.slab.free(i->second);
    model.erase(i);
  }
  std::vector<RowRef> read(const SortPlace& first, const SortPlace& last, bool back, std::size_t at_once) const {
    std::vector<RowRef> rows, found;
    std::string place(back ? last.key : first.key);
    bool behind = back ? last.behind : first.behind;
    for (bool more = true; more;) {
      found.clear();
      const SortPlace here{place, behind};
      more = tree.range(back ? first : here, back ? here : last, back, at_once, found);
      REQUIRE(found.size() <= at_once);
      if (found.empty()) break;
      rows.insert(rows.end(), found.begin(), found.end());
      SortBuffer buffer;
      place = order->sort_key(w.slab.at(found.back())->view(), buffer);
      behind = !back;
    }
    return rows;
  }
  std::vector<RowRef> expected(const SortPlace& first, const SortPlace& last, bool back) const {
    std::vector<RowRef> rows;
    for (const auto& [key, ref] : model) {
      if (!first.follows(key) && last.follows(key)) rows.push_back(ref);
    }
    if (back) std::reverse(rows.begin(), rows.end());
    return rows;
  }
  void check(Prng& random) const {
    REQUIRE(tree.rows() == model.size());
    for (const bool back : {false, true}) {
      const std::size_t at_once = 1 + random.below(400);
      REQUIRE(read({"", false}, {"", true}, back, at_once) == expected({"", false}, {"", true}, back));
    }
    for (int i = 0; i < 20 && !model.empty(); i++) {  // between two places, each a key or a beginning of one
      std::string key[2];
      for (std::string& k : key) {
        k = std::next(model.begin(), static_cast<std::ptrdiff_t>(random.below(model.size())))->first;
        if (random.chance(0.5)) k.resize(random.below(k.size() + 1));
      }
      const SortPlace first{key[0], random.chance(0.5)}, last{key[1], random.chance(0.5)};
      const bool back = random.chance(0.5);
      INFO("from " << first.behind << " to " << last.behind << " back " << back);
      REQUIRE(read(first, last, back, 1 + random.below(300)) == expected(first, last, back));
    }
  }
};

}  // namespace

TEST_CASE("a sort key compares as the values do") {
  World w;
  const SortOrder up(index_on({{1, false}, {2, true}}), w.shape), down(index_on({{1, true}, {2, false}}), w.shape);
  const auto n = [](std::int64_t v) { return Value::of_int(v); };
  const auto s = [](Bytes v) { return Value::of_bytes(v); };
  // In the order of (n, s DESC).
  const std::vector<std::string> rows{
      w.image(1, Value::null(), s("b")),
      w.image(2, Value::null(), s("a")),
      w.image(3, Value::null(), Value::null()),
      w.image(4, n(INT64_MIN), s("x")),
      w.image(5, n(-256), s("x")),
      w.image(6, n(-1), s("x")),
      w.image(7, n(0), s(Bytes("a\0b", 3))),
      w.image(8, n(0), s(Bytes("a\0", 2))),
      w.image(9, n(0), s("a")),
      w.image(10, n(0), s("")),
      w.image(11, n(0), Value::null()),
      w.image(12, n(1), s("x")),
      w.image(13, n(INT64_MAX), s("x")),
  };
  for (std::size_t a = 0; a < rows.size(); a++) {
    for (std::size_t b = 0; b < rows.size(); b++) {
      INFO(a << " and " << b);
      SortBuffer x, y;
      const Bytes left = up.sort_key(rows[a], x), right = up.sort_key(rows[b], y);
      REQUIRE((left < right) == (a < b));
      if (a < b) REQUIRE(up.head({left, false}) <= up.head({right, false}));
      REQUIRE((down.sort_key(rows[a], x) < down.sort_key(rows[b], y)) == (a > b));
    }
  }
  CHECK(up.equal_columns(rows[0], rows[1]) == 1);
  CHECK(up.equal_columns(rows[2], rows[3]) == 0);
  CHECK(up.same(rows[3], rows[3]));
}

TEST_CASE("every type has its order") {
  const meta::Table t = every_table();
  const RowShape shape = shape_of(t);
  Prng random(5);
  for (std::uint16_t c = 0; c < t.columns.size(); c++) {
    const meta::Column& column = t.columns[c];
    if (column.type == Type::text || column.type == Type::blob) continue;
    INFO(column.name);
    const SortOrder order(index_on({{c, false}}), shape);
    std::vector<std::string> stored;
    const std::uint32_t bytes = std::min<std::uint32_t>(stored_bytes(column), 20);
    while (stored.size() < 60) {  // whatever bytes are a value
      std::string s(is_variable(column.type) ? random.below(4) : bytes, 0);
      for (char& x : s) x = static_cast<char>(random.chance(0.3) ? random.below(3) : random.below(256));
      if (random.chance(0.5) && s.size() > 2) s.back() = s[s.size() - 2] = 0;  // small numbers
      if (valid_stored(column, s)) stored.push_back(s);
    }
    const auto less = [&](const std::string& a, const std::string& b) {
      const Value x = from_stored(column, a), y = from_stored(column, b);
      switch (x.kind) {
        case Value::Kind::int64:
          return x.i < y.i;
        case Value::Kind::uint64:
          return x.u < y.u;
        case Value::Kind::float64:
          return x.d < y.d;
        default:
          return x.bytes < y.bytes;
      }
    };
    for (const std::string& a : stored) {
      for (const std::string& b : stored) {
        std::string x, y;
        REQUIRE(order.append(0, from_stored(column, a), &x) == Error::ok);
        REQUIRE(order.append(0, from_stored(column, b), &y) == Error::ok);
        REQUIRE((x < y) == less(a, b));
      }
    }
  }
}

TEST_CASE("a tree agrees with a sorted model at every size and in every order of insertion") {
  enum class Way { up, down, ends, random, equal };
  for (const Way way : {Way::up, Way::down, Way::ends, Way::random, Way::equal}) {
    INFO("way " << static_cast<int>(way));
    Modelled m({{1, way == Way::down}});
    Prng random(static_cast<std::uint64_t>(way) + 1);
    // A leaf holds 170 entries, an inner node 128 children.
    const std::set<std::uint64_t> looked_at{1, 8, 9, 17, 169, 170, 171, 172, 255, 340, 341, 10795, 21590, 21591, 30000};
    for (std::uint64_t i = 1; i <= *looked_at.rbegin(); i++) {
      const auto n = static_cast<std::int64_t>(i);
      m.insert(way == Way::random
                   ? (random.chance(0.1) ? Value::null() : Value::of_int(static_cast<std::int64_t>(random.next())))
               : way == Way::ends  ? Value::of_int(i % 2 == 0 ? n : -n)
               : way == Way::equal ? Value::of_int(n % 3)
                                   : Value::of_int(n));
      if (looked_at.count(i) != 0) m.check(random);
    }
    CHECK(m.tree.height() == 3);
    const double bytes = static_cast<double>(m.tree.bytes()) / static_cast<double>(m.tree.rows());
    CHECK(bytes < 14.5);
    // Down again: from one end, then at random.
    while (m.model.size() > 20000) m.erase(way == Way::up ? m.model.begin() : std::prev(m.model.end()));
    m.check(random);
    while (!m.model.empty()) {
      m.erase(std::next(m.model.begin(),
                        static_cast<std::ptrdiff_t>(random.below(std::min<std::size_t>(m.model.size(), 500)))));
      if (looked_at.count(m.model.size()) != 0) m.check(random);
    }
    CHECK(m.tree.bytes() == 0);
    CHECK(m.tree.height() == 0);
  }
}

TEST_CASE("a tree is told of rows that move, and can be dropped in pieces") {
  Modelled m({{2, false}, {1, false}});
  Prng random(3);
  for (int i = 0; i < 5000; i++) {
    const std::string text = "text " + std::to_string(random.below(50));
    m.insert(Value::of_int(static_cast<std::int64_t>(random.below(10))), Value::of_bytes(text));
  }
  for (auto& [key, ref] : m.model) {
    if (random.chance(0.5)) continue;
    const RowRef moved = m.w.row(std::string(m.w.slab.at(ref)->view()));
    m.tree.replace(key, ref, moved);
    m.w.slab.free(ref);
    ref = moved;
  }
  m.check(random);
  while (m.tree.drop_some()) continue;
  CHECK(m.tree.bytes() == 0);
  CHECK(m.tree.rows() == 0);
}

TEST_CASE("the variety of few values is exact, of many an estimate") {
  Modelled m({{1, false}, {2, false}});
  for (int i = 0; i < 20000; i++) {
    m.insert(Value::of_int(i % 4), Value::of_bytes("value " + std::to_string(i % 5000)));
  }
  const std::vector<double> variety = m.tree.variety(7);
  REQUIRE(variety.size() == 2);
  CHECK(variety[0] == Approx(4.0 / 20000));
  CHECK(variety[1] > 0.1);
  CHECK(variety[1] < 0.5);
}

TEST_CASE("the variety of values with hundreds of rows each is near the truth") {
  Modelled m({{1, false}});
  for (int i = 0; i < 30000; i++) m.insert(Value::of_int(i % 100), Value::of_bytes("same"));
  for (std::uint64_t seed = 1; seed <= 20; seed++) CHECK(m.tree.variety(seed)[0] == Approx(100.0 / 30000).epsilon(0.1));
}

namespace {

// The rows of a fragment against those of its indexes.
void compare(const Fragment& f, const OrderedIndexes::Orders& orders,
             const std::map<std::string, std::string>& committed) {
  for (const auto& order : orders) {
    const Tree* tree = f.ordered().find(order->id());
    REQUIRE(tree != nullptr);
    std::map<std::string, std::string> sorted;
    SortBuffer buffer;
    for (const auto& [key, image] : committed) sorted.emplace(order->sort_key(image, buffer), image);
    std::vector<RowRef> rows;
    tree->range({"", false}, {"", true}, false, SIZE_MAX, rows);
    REQUIRE(rows.size() == sorted.size());
    std::size_t i = 0;
    for (const auto& [key, image] : sorted) REQUIRE(f.image(rows[i++]) == image);
  }
}

}  // namespace

TEST_CASE("a fragment keeps its ordered indexes up, also while they are being built") {
  World w;
  OrderedIndexes::Orders orders;
  orders.push_back(std::make_shared<SortOrder>(index_on({{1, false}}, 100), w.shape));
  std::vector<std::unique_ptr<Tree>> dropped;
  Fragment f(w.slab, w.memory, w.shape);
  f.define_ordered(orders, &dropped);
  std::map<std::string, std::string> committed, open;  // by key
  Prng random(17);
  bool building = false;
  for (int round = 1; round <= 60000; round++) {
    const std::string text(random.chance(0.9) ? random.below(40) : 0, static_cast<char>('a' + random.below(26)));
    const Value n =
        random.chance(0.2) ? Value::null() : Value::of_int(static_cast<std::int64_t>(random.below(300)) - 150);
    const std::string image =
        w.image(random.below(6000), n, random.chance(0.1) ? Value::null() : Value::of_bytes(text));
    KeyBuffer buffer;
    const std::string key(w.shape.key_of(image, buffer));
    const std::uint64_t hash = w.shape.hash(key);
    RowRef ref = f.find(key, hash);
    if (ref == 0 && random.chance(0.3)) {
      REQUIRE(f.add_uncommitted(hash, image) != 0);
      open[key] = image;
    } else if (ref != 0 && open.count(key) != 0) {
      if (random.chance(0.7))
        f.commit_insert(ref, hash), committed[key] = open[key];
      else
        f.remove_ref(ref, hash);
      open.erase(key);
    } else if (ref != 0 && random.chance(0.4)) {
      REQUIRE(f.remove(key, hash));
      committed.erase(key);
    } else {
      REQUIRE(f.put(key, hash, image, 1) == Error::ok);
      committed[key] = image;
    }
    if (building) building = f.build_some(1 + random.below(20));
    if (round % 10000 == 0) {
      while (f.build_some(1000)) {
      }
      compare(f, orders, committed);
      // Another index, and at times the first one goes.
      if (orders.size() > 2) orders.erase(orders.begin());
      const bool down = random.chance(0.5);
      orders.push_back(std::make_shared<SortOrder>(
          index_on({{2, down}, {1, false}}, 1000u + static_cast<unsigned>(round)), w.shape));
      f.define_ordered(orders, &dropped);
      CHECK(f.ordered().find(orders.back()->id()) == nullptr);
      building = true;
    }
  }
  CHECK(dropped.size() == 4);
  auto all = f.take_all();
  CHECK(f.ordered().complete());
  CHECK(f.rows() == 0);
  REQUIRE(f.put(committed.begin()->first, w.shape.hash(committed.begin()->first), committed.begin()->second, 1) ==
          Error::ok);
  compare(f, orders, {*committed.begin()});
  while (all->drop_some()) {
  }
  CHECK(all->bytes() < 100);
}

TEST_CASE("an index without memory is emptied and built again, and the write succeeds") {
  Memory memory(4u << 20);
  Slab slab(memory);
  const RowShape shape = shape_of(numbers());
  OrderedIndexes::Orders orders{std::make_shared<SortOrder>(index_on({{1, false}}, 100), shape)};
  std::vector<std::unique_ptr<Tree>> dropped;
  Fragment f(slab, memory, shape);
  f.define_ordered(orders, &dropped);
  std::uint64_t rows = 0;
  KeyBuffer buffer;
  for (;; rows++) {
    Writer w;
    REQUIRE(shape.encode(std::vector<Value>{Value::of_uint(rows),
                                            Value::of_int(static_cast<std::int64_t>(rows * 77 % 5000)), Value::null()},
                         w) == Error::ok);
    const Bytes key = shape.key_of(w.view(), buffer);
    if (f.put(key, shape.hash(key), w.view(), 1) != Error::ok) break;
  }
  CHECK(f.rows() == rows);
  CHECK_FALSE(f.ordered().complete());
  memory.set_budget(64u << 20);
  while (f.build_some(1000)) {
  }
  std::vector<RowRef> all;
  REQUIRE(f.ordered().find(100) != nullptr);
  f.ordered().find(100)->range({"", false}, {"", true}, false, SIZE_MAX, all);
  CHECK(all.size() == rows);
}
