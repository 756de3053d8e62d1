#include "engine/tree.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <set>

#include "base/check.h"
#include "base/prefetch.h"
#include "base/prng.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kNodeUnits = 4;        // of work: a leaf is copied, or touched for the first time
constexpr unsigned kLeastRoom = 8;             // entries
constexpr unsigned kLeavesDroppedAtOnce = 64;  // 4 us
constexpr unsigned kSparseEntries = Leaf::most(0) / 4;
constexpr unsigned enlarged(unsigned entries) { return entries + std::max(entries / 8, kLeastRoom); }

// The entries for which a leaf should have room if it holds so many.
unsigned fitting(unsigned entries, Bytes prefix) {
  return std::max(entries, std::min(enlarged(entries), Leaf::most(prefix.size())));
}

unsigned first_child(const InnerNode&) { return 0; }
unsigned last_child(const InnerNode& node) { return node.size() - 1; }
}  // namespace

Tree::~Tree() {
  while (drop_some()) {
  }
}

unsigned Tree::height() const noexcept { return rows_ == 0 ? 0 : path_to({}).depth + 1; }

// ---- searching

template <class Choose>
void Tree::Path::descend(Subtree* from, Choose choose) {
  while (InnerNode* node = from->inner.get()) {
    steps[depth] = {node, choose(*node)};
    from = &node->child(steps[depth++].at);
  }
  leaf = &from->leaf;
}

bool Tree::Path::advance(bool descending) {
  while (depth > 0 && last().at == (descending ? 0 : last_child(*last().node))) depth--;
  if (depth == 0) return false;
  Step& step = steps[depth - 1];
  step.at = descending ? step.at - 1 : step.at + 1;
  descend(&step.node->child(step.at), descending ? last_child : first_child);
  return true;
}

inline Tree::Path Tree::path_to(const SortPlace& place) const {
  Path path;
  path.descend(&root_, [&](const InnerNode& node) { return node.find(place); });
  leaf(*path.leaf).prefetch();  // leaves are cold
  return path;
}

// Where the row of an entry is now.
RowRef Tree::current(RowRef row) const noexcept {
  while (slab_.at(row)->moved()) row = slab_.at(row)->lock;
  return row;
}

inline unsigned Tree::count_before(const Leaf& in, const SortPlace& place) const {
  const Leaf::Span ties = in.find(place);
  if (ties.from == ties.to) return ties.from;
  const auto comes_before = [&](const Entry& e) {
    SortBuffer buffer;
    rows_read_++;
    return place.follows(key_of(e.row, buffer));
  };
  const Entry* entries = in.entries();
  return static_cast<unsigned>(std::partition_point(entries + ties.from, entries + ties.to, comes_before) - entries);
}

unsigned Tree::find(const Leaf& in, Bytes key, RowRef row) const {
  const Leaf::Span ties = in.find(in.head_of(key));
  for (unsigned at = ties.from; at < ties.to; at++) {
    if (in.entries()[at].row == row) return at;
  }
  NDB_CHECK(may_be_stale_);
  unsigned at = ties.from;
  while (at < ties.to && current(in.entries()[at].row) != row) at++;
  NDB_CHECK(at < ties.to);
  return at;
}

// ---- leaves

RowRef Tree::new_leaf(unsigned entries, Bytes prefix) {
  const RowRef ref = slab_.allocate(Leaf::bytes_for(entries, prefix.size()));
  if (ref == 0) return 0;
  work::add(kNodeUnits);
  new (slab_.at(ref)) Leaf(slab_.slot_bytes(ref), prefix);
  bytes_ += slab_.slot_bytes(ref);
  return ref;
}

void Tree::free_leaf(RowRef ref) {
  std::memset(static_cast<void*>(slab_.at(ref)), 0, 16);  // no bytes that look like the mark of a free slot
  bytes_ -= slab_.slot_bytes(ref);
  slab_.free(ref);
}

// Gives the leaf another slot, for so many entries. False: there is none.
bool Tree::resize(RowRef* ref, unsigned entries) {
  const Leaf& old = leaf(*ref);
  const RowRef moved = new_leaf(entries, old.prefix());
  if (moved == 0) return false;
  leaf(moved).append(old, {0, old.count()});
  free_leaf(std::exchange(*ref, moved));
  return true;
}

// To all that its keys share, which takes a look at each row. It stays as it is when there is no memory.
void Tree::lengthen_prefix(RowRef* ref) {
  const Leaf& old = leaf(*ref);
  const std::span entries(old.entries(), old.count());
  SortBuffer first, other;
  const Bytes prefix = Leaf::prefix_for(key_of(entries.front().row, first), key_of(entries.back().row, other));
  if (prefix.size() <= old.prefix().size()) return;
  const RowRef made = new_leaf(fitting(old.count(), prefix), prefix);
  if (made == 0) return;
  work::add(entries.size());
  rows_read_ += entries.size();
  for (const Entry& e : entries) slab_.prefetch(e.row);
  for (const Entry& e : entries) leaf(made).append(Entry::of(leaf(made).head_of(key_of(e.row, other)), e.row));
  free_leaf(std::exchange(*ref, made));
}

// The shortest key that is above the entry before this one, and not above this one.
std::string Tree::separator_before(const Leaf& in, unsigned at) const {
  const Entry &left = in.entries()[at - 1], &right = in.entries()[at];
  if (left.head() == right.head()) {
    SortBuffer a, b;
    const Bytes key = key_of(right.row, a);
    return std::string(key.substr(0, common_bytes(key, key_of(left.row, b)) + 1));
  }
  const std::uint64_t head = __builtin_bswap64(right.head());
  const auto bytes = static_cast<std::size_t>(std::countl_zero(left.head() ^ right.head())) / 8 + 1;
  return std::string(in.prefix()).append(reinterpret_cast<const char*>(&head), bytes);
}

// Makes room for an entry at this place of a full leaf. False: there is no memory.
bool Tree::split(Path& path, unsigned place) {
  Leaf& full = leaf(*path.leaf);
  const unsigned n = full.count();
  const unsigned kept = place == n ? n - 1 : place == 0 ? 1 : n / 2;
  const bool has_ties = full.ties() > n / 8;
  RowRef right = new_leaf(fitting(n - kept, full.prefix()), full.prefix());
  if (right == 0) return false;
  leaf(right).append(full, {kept, n});
  std::string separator = separator_before(full, kept);
  full.truncate(kept);
  if (kept <= n / 2) resize(path.leaf, fitting(kept, full.prefix()));  // it stays large when there is no memory
  if (has_ties || kept == 1) lengthen_prefix(path.leaf);
  if (has_ties || kept == n - 1) lengthen_prefix(&right);
  link_behind(path, std::move(separator), right);
  return true;
}

// ---- inner nodes

// The leaf becomes the next one after that of the path.
void Tree::link_behind(Path& path, std::string separator, RowRef ref) {
  NDB_CHECK(path.depth + 1 < kHeightMax);
  Subtree added{ref};
  for (; path.depth > 0; path.depth--) {
    const auto [node, at] = path.last();
    node->insert(at + 1, std::move(separator), std::move(added));
    if (node->size() <= InnerNode::kChildrenMax) return;
    const bool ascends = at + 1 == last_child(*node);
    added = {0, node->split(ascends ? at + 1 : node->size() / 2, &separator)};
  }
  root_ = {0, std::make_unique<InnerNode>(std::move(root_))};
  root_.inner->insert(1, std::move(separator), std::move(added));
}

// Frees the leaf of the path, and the inner nodes that have no other.
void Tree::unlink(Path& path) {
  free_leaf(std::exchange(*path.leaf, 0));
  while (path.depth > 0 && path.last().node->size() == 1) path.depth--;
  if (path.depth == 0) {
    root_ = {};
    return;
  }
  path.last().node->erase(path.last().at);
  lower_root();
}

void Tree::lower_root() {
  while (root_.inner != nullptr && root_.inner->size() == 1) {
    Subtree only = std::move(root_.inner->child(0));
    root_ = std::move(only);
  }
}

// Makes one leaf of this one and the next, if that leaves room.
bool Tree::join(InnerNode& parent, unsigned left) {
  RowRef& ref = parent.child(left).leaf;
  const RowRef next = parent.child(left + 1).leaf;
  const Leaf &a = leaf(ref), &b = leaf(next);
  const unsigned sum = a.count() + b.count();
  if (sum > Leaf::most(0) * 3 / 4) return false;
  const Bytes prefix = a.prefix().substr(0, common_bytes(a.prefix(), b.prefix()));
  const RowRef joined = new_leaf(fitting(sum, prefix), prefix);
  if (joined == 0) return false;
  leaf(joined).append(a, {0, a.count()});
  leaf(joined).append(b, {0, b.count()});
  free_leaf(std::exchange(ref, joined));
  free_leaf(next);
  if (leaf(ref).ties() > sum / 8) lengthen_prefix(&ref);
  parent.erase(left + 1);
  lower_root();
  return true;
}

// True: the path is invalid.
bool Tree::join_neighbour(const Path& path) {
  if (path.depth == 0) return false;
  const auto [parent, at] = path.last();
  if (at > 0 && join(*parent, at - 1)) return true;
  return at < last_child(*parent) && join(*parent, at);
}

// ---- inserting

// A removed row may have left an entry with the same key at this place. The new row takes it over.
bool Tree::revive(Leaf& in, unsigned at, Bytes key, RowRef row) {
  if (at == in.count() || !key.starts_with(in.prefix())) return false;
  Entry& e = in.entries()[at];
  if (e.head() != in.head_of(key) || !slab_.at(current(e.row))->removed()) return false;
  SortBuffer buffer;
  if (key_of(e.row, buffer) != key) return false;
  e.row = row;
  return true;
}

bool Tree::insert(Bytes key, RowRef row) {
  work::add(kEntryUnits);
  changes_++;
  if (rows_ == 0 && (root_.leaf = new_leaf(kLeastRoom, Leaf::prefix_for(key, key))) == 0) return false;
  Path path = path_to({key, true});
  Leaf* in = &leaf(*path.leaf);
  const unsigned place = count_before(*in, {key, false});
  if (may_be_stale_ && revive(*in, place, key, row)) return true;
  if (in->is_full()) return split(path, place) && insert(key, row);
  if (in->count() == in->room()) {
    if (!resize(path.leaf, fitting(in->count(), in->prefix()))) return false;
    in = &leaf(*path.leaf);
  }
  in->admit(key);
  in->insert(place, Entry::of(in->head_of(key), row));
  rows_++;
  return true;
}

std::size_t Tree::append(std::span<const KeyedRow> rows, Bytes after) {
  rows = rows.first(std::min<std::size_t>(rows.size(), Leaf::most(0)));
  const Bytes first = rows.front().key, prefix = Leaf::prefix_for(first, rows.back().key);
  NDB_CHECK(after < first);
  rows = rows.first(std::min<std::size_t>(rows.size(), Leaf::most(prefix.size())));
  const RowRef ref = new_leaf(static_cast<unsigned>(rows.size()), prefix);
  if (ref == 0) return 0;
  Leaf& made = leaf(ref);
  for (const KeyedRow& r : rows) made.append(Entry::of(made.head_of(r.key), r.row));
  if (rows_ == 0) {
    root_.leaf = ref;
  } else {
    Path path;
    path.descend(&root_, last_child);
    link_behind(path, std::string(first.substr(0, common_bytes(first, after) + 1)), ref);
  }
  rows_ += rows.size();
  return rows.size();
}

// ---- removing

void Tree::replace(Bytes key, RowRef row, RowRef by) {
  work::add(kEntryUnits);
  NDB_CHECK(rows_ != 0);
  Leaf& in = leaf(*path_to({key, true}).leaf);
  in.entries()[find(in, key, row)].row = by;
}

void Tree::erase(Bytes key, RowRef row) {
  work::add(kEntryUnits);
  changes_++;
  NDB_CHECK(rows_ != 0);
  Path path = path_to({key, true});
  Leaf& in = leaf(*path.leaf);
  in.erase(find(in, key, row));
  rows_--;
  if (in.count() == 0) return unlink(path);
  if (in.count() >= kSparseEntries || path.depth == 0 || join_neighbour(path)) return;
  if (in.room() > 2 * enlarged(in.count())) resize(path.leaf, enlarged(in.count()));
}

bool Tree::drop_some() {
  rows_ = 0;
  for (unsigned i = 0; i < kLeavesDroppedAtOnce; i++) {
    if (bytes_ == 0) return false;
    Path path;
    path.descend(&root_, last_child);
    unlink(path);
  }
  work::add(kLeavesDroppedAtOnce);
  return bytes_ != 0;
}

// ---- compaction

void Tree::correct_stale(Leaf& in) {
  constexpr unsigned kAhead = 24;  // rows whose cache misses overlap
  Entry* entries = in.entries();
  const unsigned count = in.count();
  const auto fetch = [&](unsigned i) { prefetch_line(&slab_.at(entries[i].row)->flags); };
  for (unsigned i = 0; i < std::min(kAhead, count); i++) fetch(i);
  unsigned kept = 0;
  for (unsigned i = 0; i < count; i++) {
    if (i + kAhead < count) fetch(i + kAhead);
    entries[kept] = entries[i];
    entries[kept].row = current(entries[i].row);
    kept += slab_.at(entries[kept].row)->removed() ? 0u : 1u;
  }
  work::add(count / 4);
  in.truncate(kept);
  rows_ -= count - kept;
}

// The leaf of this key. The key becomes that of the next leaf, or empty behind the last one.
Tree::Path Tree::take_next_leaf(std::string* key) const {
  key->push_back('\0');  // behind a separator that equals it, but before the longer ones that begin with it
  const Path path = path_to({*key, false});
  key->clear();
  for (const auto& [node, at] : std::span(path.steps).first(path.depth)) {
    if (at < last_child(*node)) *key = node->separator(at + 1);
  }
  return path;
}

// False: it is full, or there is no memory.
bool Tree::fill_from_next(InnerNode& parent, unsigned left) {
  RowRef& ref = parent.child(left).leaf;
  const RowRef next = parent.child(left + 1).leaf;
  const Leaf &a = leaf(ref), &b = leaf(next);
  const Bytes prefix = a.prefix().substr(0, common_bytes(a.prefix(), b.prefix()));
  if (a.count() >= Leaf::most(a.prefix().size())) return false;
  const unsigned taken = std::min(Leaf::most(a.prefix().size()) - a.count(), b.count());
  const RowRef filled = new_leaf(a.count() + taken, prefix);
  if (filled == 0) return false;
  const RowRef rest = taken == b.count() ? 0 : new_leaf(b.count() - taken, b.prefix());
  if (rest == 0 && taken < b.count()) {
    free_leaf(filled);
    return false;
  }
  leaf(filled).append(a, {0, a.count()});
  leaf(filled).append(b, {0, taken});
  free_leaf(std::exchange(ref, filled));
  if (leaf(ref).ties() > leaf(ref).count() / 8) lengthen_prefix(&ref);
  parent.erase(left + 1);
  if (rest != 0) {
    leaf(rest).append(b, {taken, b.count()});
    parent.insert(left + 1, separator_before(b, taken), {rest});
  }
  free_leaf(next);
  return true;
}

bool Tree::pack_some(std::string* key) {
  if (rows_ == 0) return false;
  work::add(kNodeUnits);
  std::string next = *key;
  const Path path = take_next_leaf(&next);
  if (path.depth > 0 && path.last().at < last_child(*path.last().node) &&
      fill_from_next(*path.last().node, path.last().at)) {
    lower_root();
    return true;
  }
  *key = std::move(next);
  return !key->empty();
}

bool Tree::compact_some(const Compaction& compaction, std::string* key) {
  if (rows_ == 0) return false;
  work::add(2);
  Path path = take_next_leaf(key);
  Leaf& in = leaf(*path.leaf);
  if (may_be_stale_) correct_stale(in);
  const unsigned entries = fitting(in.count(), in.prefix());
  const bool shrinks = Slab::rounded(Leaf::bytes_for(entries, in.prefix().size())) < slab_.slot_bytes(*path.leaf);
  if (in.count() == 0) {
    unlink(path);
  } else if (compaction.may_allocate && in.count() < kSparseEntries && join_neighbour(path)) {
    work::add(kNodeUnits);
  } else if (compaction.may_allocate && shrinks) {
    resize(path.leaf, entries);
  } else if (compaction.moves(*path.leaf)) {
    resize(path.leaf, in.room());
  }
  return !key->empty();
}

// ---- reading

bool Tree::range(const SortPlace& first, const SortPlace& last, bool descending, std::size_t wanted,
                 std::vector<RowRef>& out) const {
  if (rows_ == 0) return false;
  Path path = path_to(descending ? last : first);
  for (bool is_first = true;; is_first = false) {
    // The part of this leaf that is in the range: [from, to).
    const Leaf& in = leaf(*path.leaf);
    const unsigned from = is_first || descending ? count_before(in, first) : 0;
    const unsigned to = is_first || !descending ? count_before(in, last) : in.count();
    const unsigned found = to - std::min(from, to);
    const auto n = static_cast<unsigned>(std::min<std::size_t>(found, wanted));
    for (unsigned i = 0; i < n; i++) out.push_back(in.entries()[descending ? to - 1 - i : from + i].row);
    if (may_be_stale_) {
      for (RowRef& row : std::span(out).last(n)) row = current(row);
    }
    wanted -= n;
    if (n < found) return true;
    const bool ends_here = descending ? from > 0 : to < in.count();
    if (ends_here || !path.advance(descending)) return false;
    if (wanted == 0) return true;
    leaf(*path.leaf).prefetch();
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
  constexpr std::size_t kValuesCounted = 32, kPlaces = 100, kTellingPairs = 15;
  std::vector<double> of(order_->columns(), 1);
  std::vector<std::size_t> different(of.size());
  std::vector<RowRef> drawn;
  work::add(2 * (kPlaces + kValuesCounted * of.size()));
  const auto draw = [&](std::uint32_t below) {
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return static_cast<std::uint32_t>((seed >> 32) * below >> 32);
  };
  for (std::size_t i = 0; i < kPlaces && rows_ != 0; i++) {
    Path path;
    path.descend(&root_, [&](const InnerNode& node) { return draw(node.size()); });
    const Leaf& in = leaf(*path.leaf);
    if (in.count() < 2) continue;
    const Entry* e = in.entries() + draw(in.count() - 1);
    const std::size_t equal = order_->equal_columns(image_of(e[0].row), image_of(e[1].row));
    for (std::size_t c = equal; c < of.size(); c++) different[c]++;
    drawn.push_back(e->row);
  }
  // The mean of 1 / n, for the n rows that share a drawn row's value. It serves where few neighbours differ.
  const auto by_runs = [&](std::size_t columns) {
    constexpr std::size_t kRuns = 16, kRunRowsMax = 2048;
    const auto starts = std::span(drawn).first(std::min(drawn.size(), kRuns));
    double sum = 0;
    SortBuffer buffer;
    std::vector<RowRef> run;
    for (const RowRef start : starts) {
      const Bytes value = order_->beginning(image_of(start), columns, buffer);
      run.clear();
      range({value, false}, {value, true}, false, kRunRowsMax, run);
      work::add(2 + run.size() / 64);
      if (!run.empty() && run.size() < kRunRowsMax) sum += 1 / static_cast<double>(run.size());
    }
    return sum / static_cast<double>(starts.size());
  };
  for (std::size_t c = 0; c < of.size() && rows_ != 0; c++) {
    const std::size_t values = count_values(c + 1, kValuesCounted);
    of[c] = static_cast<double>(values) / static_cast<double>(rows_);
    if (values < kValuesCounted || drawn.empty()) continue;
    const double by_pairs = static_cast<double>(different[c]) / static_cast<double>(drawn.size());
    of[c] = std::max(of[c], different[c] >= kTellingPairs ? by_pairs : by_runs(c + 1));
  }
  return of;
}

// A row that is drawn twice counts once, and a value that is drawn once counts as rare.
double Tree::largest_share(std::uint64_t seed) const {
  constexpr std::size_t kPlaces = 64;
  work::add(2 * kPlaces);
  Prng prng(seed);
  std::set<RowRef> drawn;
  std::map<std::string, std::size_t> repeats;
  std::size_t most = 0;
  SortBuffer buffer;
  for (std::size_t i = 0; i < kPlaces && rows_ != 0; i++) {
    Path path;
    path.descend(&root_, [&](const InnerNode& node) { return static_cast<unsigned>(prng.below(node.size())); });
    const Leaf& in = leaf(*path.leaf);
    if (in.count() == 0) continue;
    const RowRef row = in.entries()[prng.below(in.count())].row;
    if (!drawn.insert(row).second) continue;
    const Bytes value = order_->beginning(image_of(row), 1, buffer);
    if (order_->nullable(0) && value.size() == 1) continue;
    most = std::max(most, repeats[std::string(value)]++);
  }
  return most == 0 ? 0 : static_cast<double>(most) / static_cast<double>(drawn.size());
}

}  // namespace ndb::store
