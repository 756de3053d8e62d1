// A map from numbers to values whose copies share all that they have in common: a radix tree of immutable nodes. A
// catalog is copied for every entry of the metadata log, and an entry touches a few tables at most.
//
// The shape of the lowest nodes depends on the keys alone: each holds those from a multiple of kWidth on. So the
// encoded values that are cached with such a node are the same for equal maps, whatever their history.
//
// Cost: a copy is one reference; find, put and erase O(log32 of the largest key), put and erase copy as many nodes.
// differences() visits only what two maps do not share.
#pragma once
#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"

namespace ndb::meta {

template <class Value>
class SharedMap {
 public:
  using Key = std::uint32_t;
  static constexpr unsigned kBits = 5;
  static constexpr Key kWidth = 1u << kBits;

 private:
  struct Node;
  using Ref = std::shared_ptr<const Node>;
  struct Node {
    Key present = 0;            // bit i: there is an i-th child, or value
    std::vector<Ref> children;  // of those bits, in order
    std::vector<Value> values;
    mutable std::atomic<const std::string*> bytes{nullptr};

    Node() = default;
    Node(const Node& o) : present(o.present), children(o.children), values(o.values) {}
    Node& operator=(const Node&) = delete;
    ~Node() { delete bytes.load(std::memory_order_acquire); }
    bool has(Key digit) const { return present >> digit & 1; }
    std::size_t place(Key digit) const {
      return static_cast<std::size_t>(std::popcount(present & ((Key{1} << digit) - 1)));
    }
  };

 public:
  struct Entry {
    Key first;
    const Value& second;
  };

  SharedMap() = default;
  // Builds a map from entries ascending by key, without copying nodes.
  explicit SharedMap(std::vector<std::pair<Key, Value>> entries) : size_(entries.size()) {
    if (entries.empty()) return;
    while (height_ * kBits < 32 && entries.back().first >> (height_ * kBits) != 0) height_++;
    root_ = made_of(entries.data(), entries.data() + entries.size(), height_);
  }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const Value* find(Key key) const {
    const Node* n = height_ * kBits < 32 && key >> (height_ * kBits) != 0 ? nullptr : root_.get();
    for (unsigned h = height_; n != nullptr; h--) {
      const Key digit = key >> ((h - 1) * kBits) & (kWidth - 1);
      if (!n->has(digit)) return nullptr;
      if (h == 1) return &n->values[n->place(digit)];
      n = n->children[n->place(digit)].get();
    }
    return nullptr;
  }
  void put(Key key, Value value) {
    while (height_ * kBits < 32 && key >> (height_ * kBits) != 0) {
      if (root_ != nullptr) {
        auto above = std::make_shared<Node>();
        above->present = 1;
        above->children.push_back(std::move(root_));
        root_ = std::move(above);
      }
      height_++;
    }
    size_ += find(key) == nullptr ? 1 : 0;
    root_ = with(root_.get(), height_, key, std::move(value));
  }
  bool erase(Key key) {
    if (find(key) == nullptr) return false;
    size_--;
    root_ = without(*root_, height_, key);
    if (root_ == nullptr) height_ = 1;
    return true;
  }

  // Ascending. Entries hold references into the map.
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = Entry;
    using difference_type = std::ptrdiff_t;
    using pointer = const Entry*;
    using reference = Entry;
    Entry operator*() const { return {key_, path_[0].node->values[path_[0].place]}; }
    Iterator& operator++() {
      if (const Key later = path_[0].node->present >> (key_ & (kWidth - 1)) >> 1; later != 0) {
        key_ += 1 + static_cast<Key>(std::countr_zero(later));
        path_[0].place++;
        return *this;
      }
      for (unsigned h = 0; h < height_; h++) {
        Step& s = path_[h];
        if (++s.place < static_cast<std::size_t>(std::popcount(s.node->present))) {
          down(h);
          return *this;
        }
      }
      path_[0].node = nullptr;
      return *this;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) {
      return a.path_[0].node == b.path_[0].node && (a.path_[0].node == nullptr || a.key_ == b.key_);
    }

   private:
    friend class SharedMap;
    struct Step {
      const Node* node = nullptr;
      std::size_t place = 0;
    };
    void down(unsigned h) {  // to the first entry below the present place at this height
      for (; h > 0; h--) path_[h - 1] = {path_[h].node->children[path_[h].place].get(), 0};
      key_ = 0;
      for (unsigned i = height_; i-- > 0;) {
        Key rest = path_[i].node->present;
        for (std::size_t n = path_[i].place; n > 0; n--) rest &= rest - 1;
        key_ = key_ << kBits | static_cast<Key>(std::countr_zero(rest));
      }
    }
    Step path_[7];
    unsigned height_ = 0;
    Key key_ = 0;
  };
  Iterator begin() const {
    Iterator i;
    if (root_ == nullptr) return i;
    i.height_ = height_;
    i.path_[height_ - 1] = {root_.get(), 0};
    i.down(height_ - 1);
    return i;
  }
  Iterator end() const { return {}; }

  // For every key whose values are not the same object here and there: f(key, here, there), nullptr = none.
  template <class F>
  void differences(const SharedMap& there, F f) const {
    compare(*this, there, f);
  }

  // Calls f(const std::string&) for the encoded values of kWidth keys at a time, in order. The string lives as long as
  // a map that contains it. write(const std::vector<Value>&) encodes values that are not cached yet. Any thread may
  // call this.
  // It ends early, with false, when it has had to encode `most` blocks and needs another.
  template <class Write, class F>
  bool each_block(Write write, F f, std::size_t most = SIZE_MAX) const {
    return root_ == nullptr || blocks(*root_, height_, write, f, &most);
  }

 private:
  static Ref made_of(std::pair<Key, Value>* at, std::pair<Key, Value>* end, unsigned h) {
    auto n = std::make_shared<Node>();
    const unsigned shift = (h - 1) * kBits;
    while (at != end) {
      const Key digit = at->first >> shift & (kWidth - 1);
      auto* next = at;
      while (next != end && (next->first >> shift & (kWidth - 1)) == digit) ++next;
      n->present |= Key{1} << digit;
      if (h == 1)
        n->values.push_back(std::move(at->second));
      else
        n->children.push_back(made_of(at, next, h - 1));
      at = next;
    }
    return n;
  }
  static Ref with(const Node* n, unsigned h, Key key, Value&& value) {
    auto copy = n == nullptr ? std::make_shared<Node>() : std::make_shared<Node>(*n);
    const Key digit = key >> ((h - 1) * kBits) & (kWidth - 1);
    const auto place = static_cast<std::ptrdiff_t>(copy->place(digit));
    const bool has = copy->has(digit);
    copy->present |= Key{1} << digit;
    if (h == 1) {
      if (has)
        copy->values[static_cast<std::size_t>(place)] = std::move(value);
      else
        copy->values.insert(copy->values.begin() + place, std::move(value));
      return copy;
    }
    Ref child =
        with(has ? copy->children[static_cast<std::size_t>(place)].get() : nullptr, h - 1, key, std::move(value));
    if (has)
      copy->children[static_cast<std::size_t>(place)] = std::move(child);
    else
      copy->children.insert(copy->children.begin() + place, std::move(child));
    return copy;
  }
  static Ref without(const Node& n, unsigned h, Key key) {  // REQUIRES: it is there
    const Key digit = key >> ((h - 1) * kBits) & (kWidth - 1);
    NDB_CHECK((n.present >> digit & 1) != 0);
    const auto place = static_cast<std::ptrdiff_t>(n.place(digit));
    Ref child = h == 1 ? nullptr : without(*n.children[static_cast<std::size_t>(place)], h - 1, key);
    if (child == nullptr && n.present == Key{1} << digit) return nullptr;
    auto copy = std::make_shared<Node>(n);
    if (child != nullptr) {
      copy->children[static_cast<std::size_t>(place)] = std::move(child);
      return copy;
    }
    copy->present &= ~(Key{1} << digit);
    if (h == 1)
      copy->values.erase(copy->values.begin() + place);
    else
      copy->children.erase(copy->children.begin() + place);
    return copy;
  }
  template <class F>
  static void compare(const SharedMap& a, const SharedMap& b, F& f) {
    const unsigned h = std::max(a.height_, b.height_);
    Ref x = a.raised(h), y = b.raised(h);
    compare(x.get(), y.get(), h, 0, f);
  }
  // The same tree with this many levels.
  Ref raised(unsigned height) const {
    Ref r = root_;
    for (unsigned h = height_; r != nullptr && h < height; h++) {
      auto above = std::make_shared<Node>();
      above->present = 1;
      above->children.push_back(std::move(r));
      r = std::move(above);
    }
    return r;
  }
  template <class F>
  static void compare(const Node* a, const Node* b, unsigned h, Key prefix, F& f) {
    if (a == b) return;
    Key digits = (a == nullptr ? 0 : a->present) | (b == nullptr ? 0 : b->present);
    for (; digits != 0; digits &= digits - 1) {
      const auto d = static_cast<Key>(std::countr_zero(digits));
      const bool in_a = a != nullptr && a->has(d), in_b = b != nullptr && b->has(d);
      const Key key = prefix << kBits | d;
      if (h > 1) {
        compare(in_a ? a->children[a->place(d)].get() : nullptr, in_b ? b->children[b->place(d)].get() : nullptr, h - 1,
                key, f);
        continue;
      }
      const Value* x = in_a ? &a->values[a->place(d)] : nullptr;
      const Value* y = in_b ? &b->values[b->place(d)] : nullptr;
      if (x == nullptr || y == nullptr || !(*x == *y)) f(key, x, y);
    }
  }
  template <class Write, class F>
  static bool blocks(const Node& n, unsigned h, Write& write, F& f, std::size_t* most) {
    if (h == 1) {
      const std::string* bytes = n.bytes.load(std::memory_order_acquire);
      if (bytes == nullptr) {
        if ((*most)-- == 0) return false;
        const std::string* made = new std::string(write(n.values));
        if (n.bytes.compare_exchange_strong(bytes, made, std::memory_order_acq_rel)) {
          bytes = made;
        } else {
          delete made;  // another thread was faster, with the same result
        }
      }
      f(*bytes);
      return true;
    }
    return std::ranges::all_of(n.children, [&](const Ref& child) { return blocks(*child, h - 1, write, f, most); });
  }

  Ref root_;
  unsigned height_ = 1;
  std::size_t size_ = 0;
};

}  // namespace ndb::meta
