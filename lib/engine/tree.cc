#include "engine/tree.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/prefetch.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kNodeUnits = 4;       // of work: a node is copied, or touched for the first time
constexpr unsigned kLeastRoom = 8;            // entries
constexpr unsigned kNodesDroppedAtOnce = 64;  // 2 us
constexpr unsigned enlarged(unsigned entries) { return entries + std::max(entries / 8, kLeastRoom); }
}  // namespace

Tree::~Tree() {
  while (drop_some()) {
  }
}

// ---- searching

bool Tree::follows(const Entry& e, const Target& t) const {
  SortBuffer buffer;
  return t.place.follows(order_->sort_key(image_of(e.row), buffer));
}

template <class E>
unsigned Tree::count_before(const Node* n, const Target& t) const {
  const E* e = entries<E>(n);
  const auto below = [](const E& x, std::uint64_t head) { return x.head() < head; };
  const E* const end = e + n->count;
  constexpr unsigned kPerCacheLine = 64 / sizeof(E);
  for (unsigned i = 0; n->level == 0 && i < n->count; i += kPerCacheLine) prefetch_line(e + i);  // leaves are cold
  const E* low = e;
  for (std::size_t left = n->count; left > 0; left /= 2) {  // std::lower_bound without a branch
    low += std::size_t{below(low[left / 2], t.head)} * (left - left / 2);
  }
  if (low == end || low->head() != t.head) return static_cast<unsigned>(low - e);
  const E* high = t.head == UINT64_MAX ? end : std::lower_bound(low, end, t.head + 1, below);
  while (low < high) {
    const E* middle = low + (high - low) / 2;
    if (follows(*middle, t))
      low = middle + 1;
    else
      high = middle;
  }
  return static_cast<unsigned>(low - e);
}

// ---- nodes

RowRef Tree::new_node(unsigned level, unsigned entries) {
  const unsigned wanted = std::min(entries, most(level));
  const RowRef ref = slab_.allocate(sizeof(Node) + wanted * entry_bytes(level));
  if (ref == 0) return 0;
  work::add(kNodeUnits);
  const std::size_t room = (slab_.slot_bytes(ref) - sizeof(Node)) / entry_bytes(level);
  *node(ref) = {0, static_cast<std::uint16_t>(std::min<std::size_t>(room, most(level))),
                static_cast<std::uint16_t>(level), 0};
  bytes_ += slab_.slot_bytes(ref);
  return ref;
}

void Tree::free_node(RowRef ref) {
  std::memset(static_cast<void*>(slab_.at(ref)), 0, 16);  // no bytes that look like the mark of a free slot
  bytes_ -= slab_.slot_bytes(ref);
  slab_.free(ref);
}

// Gives the node that is named at *to another slot, for so many entries. False: there is none.
bool Tree::resize(RowRef* to, unsigned entries) {
  Node* old = node(*to);
  const RowRef ref = new_node(old->level, entries);
  if (ref == 0) return false;
  Node* n = node(ref);
  n->count = old->count;
  std::memcpy(bytes_of(n, 0), bytes_of(old, 0), old->count * entry_bytes(old->level));
  free_node(*to);
  *to = ref;
  return true;
}

// Room for one more entry.
bool Tree::grow(RowRef* to) {
  const Node* n = node(*to);
  return n->count < n->room || resize(to, enlarged(n->count));
}

// Splits the child of a link: the entries from some place on go to a new node behind it. REQUIRES: room for a link.
bool Tree::split(Node* parent, unsigned at, const Target& t) {
  Link* link = entries<Link>(parent) + at;
  Node* left = node(link->child);
  const unsigned n = left->count, place = before(left, t);
  const unsigned kept = place == n ? n - 1 : place == 0 ? 1 : n / 2;
  const RowRef ref = new_node(left->level, enlarged(n - kept));
  if (ref == 0) return false;
  Node* right = node(ref);
  right->count = static_cast<std::uint16_t>(n - kept);
  std::memcpy(bytes_of(right, 0), bytes_of(left, kept), right->count * entry_bytes(left->level));
  left->count = static_cast<std::uint16_t>(kept);
  std::memmove(link + 2, link + 1, (parent->count - at - 1) * sizeof(Link));
  parent->count++;
  static_cast<Entry&>(link[1]) = *entries(right);
  link[1].child = ref;
  if (kept <= n / 2) resize(&link->child, enlarged(kept));  // it stays large when there is no memory
  return true;
}

// ---- inserting

bool Tree::insert(Bytes key, RowRef row) {
  work::add(kEntryUnits);
  const Target t = target({key, false});
  const Entry entry{static_cast<std::uint32_t>(t.head), static_cast<std::uint32_t>(t.head >> 32), row};
  if (root_ == 0 && (root_ = new_node(0, kLeastRoom)) == 0) return false;
  if (is_full(node(root_))) {
    const RowRef top = new_node(node(root_)->level + 1u, kLeastRoom);
    if (top == 0) return false;
    node(top)->count = 1;
    Link* link = entries<Link>(node(top));
    static_cast<Entry&>(*link) = *entries(node(root_));
    link->child = root_;
    root_ = top;
    NDB_CHECK(height() <= kHeightMax);
  }
  // Full nodes are split on the way down, so that there is room for what comes from below.
  Entry* first[kHeightMax];  // links to what begins with the new row
  unsigned firsts = 0;
  RowRef* to = &root_;
  while (node(*to)->level != 0) {
    Node* n = node(*to);
    const unsigned place = count_before<Link>(n, t);
    unsigned at = place == 0 ? 0 : place - 1;
    if (is_full(node(entries<Link>(n)[at].child))) {
      if (!grow(to)) return false;
      n = node(*to);
      if (!split(n, at, t)) return false;
      const Link& right = entries<Link>(n)[at + 1];
      if (place != 0 && (right.head() < t.head || (right.head() == t.head && follows(right, t)))) at++;
    }
    if (place == 0) first[firsts++] = entries<Link>(n);
    to = &entries<Link>(n)[at].child;
  }
  if (!grow(to)) return false;
  Node* leaf = node(*to);
  const unsigned place = count_before<Entry>(leaf, t);
  Entry* e = entries(leaf) + place;
  std::memmove(static_cast<void*>(e + 1), e, (leaf->count - place) * sizeof(Entry));
  *e = entry;
  leaf->count++;
  rows_++;
  while (firsts > 0) *first[--firsts] = entry;
  return true;
}

// ---- removing

// The way to the row's entry.
std::vector<Tree::Step>& Tree::find(Bytes key, RowRef row) {
  const Target t = target({key, true});
  way_.clear();
  NDB_CHECK(root_ != 0);
  for (RowRef* to = &root_;;) {
    const Node* n = node(*to);
    const unsigned place = before(n, t);
    NDB_CHECK(place > 0);
    way_.push_back({to, place - 1});
    if (n->level == 0) {
      NDB_CHECK(entries(n)[place - 1].row == row);
      return way_;
    }
    to = &entries<Link>(n)[place - 1].child;
  }
}

// The first entry of the last node on the way is another one: the links above it say so.
void Tree::first_changed(const std::vector<Step>& way) {
  const Entry first = *entries(node(*way.back().to));
  for (std::size_t i = way.size() - 1; i-- > 0;) {
    static_cast<Entry&>(entries<Link>(node(*way[i].to))[way[i].at]) = first;
    if (way[i].at != 0) return;
  }
}

void Tree::replace(Bytes key, RowRef row, RowRef by) {
  work::add(kEntryUnits);
  const std::vector<Step>& way = find(key, row);
  entries(node(*way.back().to))[way.back().at].row = by;
  if (way.back().at == 0) first_changed(way);
}

void Tree::erase(Bytes key, RowRef row) {
  work::add(kEntryUnits);
  remove(find(key, row));
  rows_--;
}

// Removes the entry that the way leads to, and nodes that become empty.
void Tree::remove(std::vector<Step>& way) {
  const Step last = way.back();
  Node* n = node(*last.to);
  const std::size_t rest = n->count - last.at - 1u;
  std::memmove(bytes_of(n, last.at), bytes_of(n, last.at + 1), rest * entry_bytes(n->level));
  if (--n->count == 0) {
    free_node(*last.to);
    way.pop_back();
    if (way.empty())
      root_ = 0;
    else
      remove(way);
    return;
  }
  if (last.at == 0) first_changed(way);
  for (std::size_t i = way.size() - 1; i > 0; i--) {
    const Node* sparse = node(*way[i].to);
    if (sparse->count >= most(sparse->level) / 4) break;
    join(node(*way[i - 1].to), way[i - 1].at);
  }
  while (node(root_)->level != 0 && node(root_)->count == 1) {
    const RowRef only = entries<Link>(node(root_))->child;
    free_node(root_);
    root_ = only;
  }
}

// Moves the entries of a sparse node to a neighbour with room for them, or gives it a smaller slot.
void Tree::join(Node* parent, unsigned at) {
  Link* links = entries<Link>(parent);
  for (const unsigned left : {at - 1, at}) {  // at - 1 of 0 is beyond all
    if (left >= parent->count || left + 1u >= parent->count) continue;
    Node* a = node(links[left].child);
    const Node* b = node(links[left + 1].child);
    const unsigned sum = a->count + unsigned{b->count};
    if (sum > most(a->level) * 3 / 4) continue;
    if (a->room < sum && !resize(&links[left].child, enlarged(sum))) continue;
    a = node(links[left].child);
    std::memcpy(bytes_of(a, a->count), bytes_of(const_cast<Node*>(b), 0), b->count * entry_bytes(b->level));
    a->count = static_cast<std::uint16_t>(sum);
    free_node(links[left + 1].child);
    std::memmove(static_cast<void*>(links + left + 1), links + left + 2, (parent->count - left - 2u) * sizeof(Link));
    parent->count--;
    return;
  }
  const Node* n = node(links[at].child);
  if (n->room > 2 * enlarged(n->count)) resize(&links[at].child, enlarged(n->count));
}

bool Tree::drop_some() {
  for (unsigned i = 0; i < kNodesDroppedAtOnce; i++) {
    if (root_ == 0) return false;
    RowRef* to = &root_;
    Node* parent = nullptr;
    while (node(*to)->level != 0 && node(*to)->count > 0) {
      parent = node(*to);
      to = &entries<Link>(parent)[parent->count - 1].child;
    }
    free_node(*to);
    *to = 0;
    if (parent != nullptr) parent->count--;
    rows_ = 0;
  }
  work::add(kNodesDroppedAtOnce);
  return root_ != 0;
}

// ---- compaction

void Tree::compact_node(RowRef* to, const Compaction& compaction) {
  work::add(1);
  const Node* n = node(*to);
  const unsigned fitting = std::min(enlarged(n->count), most(n->level));
  const std::uint32_t bytes = Slab::rounded(sizeof(Node) + fitting * entry_bytes(n->level));
  if (compaction.may_allocate && bytes < slab_.slot_bytes(*to)) {
    resize(to, fitting);
  } else if (compaction.moves(*to)) {
    resize(to, n->room);
  }
}

bool Tree::compact_some(const Compaction& compaction, std::string* key) {
  if (root_ == 0) return false;
  const Target t = target({*key, !key->empty()});
  RowRef next = 0;  // the first row behind the leaves that this call covers
  compact_node(&root_, compaction);
  Node* n = node(root_);
  while (n->level > 1) {
    const unsigned at = std::max(count_before<Link>(n, t), 1u) - 1;
    Link* link = entries<Link>(n) + at;
    if (at + 1 < n->count) next = link[1].row;
    compact_node(&link->child, compaction);
    n = node(link->child);
  }
  if (n->level == 0) return false;
  for (unsigned at = 0; compaction.may_allocate && at < n->count; at++) {
    if (node(entries<Link>(n)[at].child)->count < most(0) / 4) join(n, at);
  }
  for (unsigned at = 0; at < n->count; at++) compact_node(&entries<Link>(n)[at].child, compaction);
  if (next == 0) return false;
  SortBuffer buffer;
  *key = order_->sort_key(image_of(next), buffer);
  return true;
}

// ---- reading

// To the first entry that is not before the place; behind the last one of a leaf when that is in the next leaf.
void Tree::seek(const Target& t, Walk* w) const {
  const Node* n = node(root_);
  w->level = n->level;
  for (unsigned level = n->level;; level--) {
    const unsigned place = before(n, t);
    w->node[level] = n;
    w->at[level] = level == 0 || place == 0 ? place : place - 1;
    if (level == 0) return;
    n = node(entries<Link>(n)[w->at[level]].child);
  }
}

bool Tree::range(const SortPlace& first, const SortPlace& last, bool descending, std::size_t wanted,
                 std::vector<RowRef>& out) const {
  if (root_ == 0) return false;
  const Target begin = target(first), end = target(last);
  Walk w;
  seek(descending ? end : begin, &w);
  while (true) {
    const Node* leaf = w.node[0];
    const Entry* e = entries(leaf);
    // The part of this leaf that is in the range: [from, to).
    unsigned from = descending ? 0 : w.at[0], to = descending ? w.at[0] : leaf->count;
    bool more = true;
    if (!descending && to > 0 && e[to - 1].head() >= end.head) {
      to = std::max(from, count_before<Entry>(leaf, end));
      more = to == leaf->count;
    } else if (descending && leaf->count > 0 && e[0].head() <= begin.head) {
      from = std::min(to, count_before<Entry>(leaf, begin));
      more = from == 0;
    }
    const auto n = static_cast<unsigned>(std::min<std::size_t>(to - from, wanted));
    for (unsigned i = 0; i < n; i++) out.push_back(e[descending ? to - 1 - i : from + i].row);
    wanted -= n;
    if (n < to - from) return true;
    if (!more) return false;
    // The next leaf.
    unsigned level = 1;
    while (level <= w.level && (descending ? w.at[level] == 0 : w.at[level] + 1u == w.node[level]->count)) level++;
    if (level > w.level) return false;
    if (wanted == 0) return true;
    w.at[level] += descending ? -1u : 1u;
    for (; level > 0; level--) {
      const Node* child = node(entries<Link>(w.node[level])[w.at[level]].child);
      w.node[level - 1] = child;
      w.at[level - 1] = !descending ? 0 : level == 1 ? child->count : child->count - 1u;
    }
  }
}

// Goes from each value to the next one, to this many at most.
std::size_t Tree::count_values(std::size_t columns, std::size_t most_values) const {
  SortBuffer buffer;
  SortPlace place;
  std::vector<RowRef> row;
  std::size_t values = 0;
  for (; values < most_values; values++) {
    row.clear();
    range(place, {{}, true}, false, 1, row);
    if (row.empty()) break;
    place = {order_->beginning(image_of(row[0]), columns, buffer), true};
  }
  return values;
}

std::vector<double> Tree::variety(std::uint64_t seed) const {
  constexpr std::size_t kValuesCounted = 32, kPlaces = 100;
  std::vector<double> of(order_->columns(), 1);
  std::vector<std::size_t> different(of.size());
  std::size_t pairs = 0;
  work::add(2 * (kPlaces + kValuesCounted * of.size()));
  const auto draw = [&](std::uint32_t below) {
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return static_cast<std::uint32_t>((seed >> 32) * below >> 32);
  };
  for (std::size_t i = 0; i < kPlaces && root_ != 0; i++) {
    const Node* n = node(root_);
    while (n->level != 0) n = node(entries<Link>(n)[draw(n->count)].child);
    if (n->count < 2) continue;
    const Entry* e = entries(n) + draw(n->count - 1u);
    const std::size_t equal = order_->equal_columns(image_of(e[0].row), image_of(e[1].row));
    for (std::size_t c = equal; c < of.size(); c++) different[c]++;
    pairs++;
  }
  for (std::size_t c = 0; c < of.size() && rows_ != 0; c++) {
    const std::size_t values = count_values(c + 1, kValuesCounted);
    of[c] = static_cast<double>(values) / static_cast<double>(rows_);
    if (values < kValuesCounted || pairs == 0) continue;
    of[c] = std::max(of[c], static_cast<double>(different[c]) / static_cast<double>(pairs));
  }
  return of;
}

}  // namespace ndb::store
