#include "client/lookups.h"

#include <algorithm>

#include "client/core.h"
#include "client/snapshot.h"
#include "client/unique_key.h"
#include "wire/columns.h"
#include "wire/lookup.h"

namespace ndb::client {

namespace {

constexpr std::size_t kLookupRequestBytes = 64u << 10;  // of keys, about
constexpr std::size_t kLookupBytesMax = 64u << 20;      // of rows; the keys that follow stay unanswered

std::string as_rows(Bytes image) {
  if (image.empty()) return {};
  const auto bytes = static_cast<std::uint32_t>(image.size());
  return std::string(reinterpret_cast<const char*>(&bytes), sizeof bytes).append(image);
}

}  // namespace

// One find() in an ordered index. All requests name the same view of the table's distribution, so each row is read from
// exactly one fragment. A fragment answers as many keys as a step allows, and is then asked for the rest.
class Lookups::Round {
 public:
  Round(const Lookups& owner, std::span<const std::string> keys, std::uint64_t snapshot)
      : owner_(owner), order_(*owner.table_.orders()[owner.access_.index]), keys_(keys), snapshot_(snapshot) {
    std::vector<std::uint16_t> columns = owner.access_.columns;
    if (columns.empty()) return;
    for (const auto& part : owner.table_.definition().ordered[owner.access_.index].parts)
      columns.push_back(part.column);
    column_bits_ = store::Projection::bits_of(columns);
    if (projection_.emplace(owner.table_.shape(), column_bits_).keeps_all()) projection_.reset();
  }

  void start(ClientMachine& m, const Homes& homes) {
    const TableId table = owner_.table_.id();
    moment_ = m.snapshots().moment(snapshot_);
    const Routing& routing = moment_ != nullptr ? *moment_->routing : m.routing();
    found_.resize(keys_.size());
    if (!routing.knows(table) || !m.routing().knows(table) ||
        m.catalog()->table(table)->purpose == meta::Purpose::retired)
      return;
    view_ = routing.view(table);
    shares_.resize(routing.fragments(table));
    for (std::uint32_t k = 0; k < keys_.size(); k++) {
      found_[k].emplace();
      if (const auto hash = order_.home(keys_[k], keys_[k])) {
        shares_[routing.read_places(table)[meta::bucket_of(*hash)]].keys.push_back(k);
      } else if (const auto* buckets = homes.empty() ? nullptr : &homes[k]; buckets != nullptr && *buckets) {
        for (const FragmentId f : fragments_with(routing, table, **buckets)) shares_[f].keys.push_back(k);
      } else {
        for (const FragmentId f : routing.scanned(table)) shares_[f].keys.push_back(k);
      }
    }
    for (std::size_t f = 0; f < shares_.size(); f++) {
      shares_[f].route = moment_ != nullptr ? moment_->route(*m.catalog(), table, static_cast<FragmentId>(f))
                                            : routing.fragment(table, static_cast<FragmentId>(f));
      shares_[f].route.fragment = static_cast<FragmentId>(f);
      ask(m, shares_[f]);
    }
  }

  bool waits() const {
    return std::ranges::any_of(shares_, [](const Share& s) { return s.call != 0; });
  }
  bool has_answer(ClientMachine& m) const {
    return std::ranges::any_of(shares_, [&](const Share& s) { return s.call != 0 && m.calls().answered(s.call); });
  }

  void take_answers(ClientMachine& m) {
    for (Share& s : shares_) {
      if (s.call == 0 || !m.calls().answered(s.call)) continue;
      const Result<std::string> answer = m.calls().take(std::exchange(s.call, 0));
      if (!answer) m.refresh();
      answer&& take(*answer, s) ? ask(m, s) : give_up(s);
    }
  }

  void cancel(ClientMachine& m) const {
    for (const Share& s : shares_) m.calls().cancel(s.call);
  }
  std::vector<Rows> found() && { return std::move(found_); }

 private:
  struct Share {  // of one fragment
    Route route;
    std::vector<std::uint32_t> keys;
    std::size_t done = 0;
    CallId call = 0;
  };

  void give_up(Share& s) {
    for (; s.done < s.keys.size(); s.done++) found_[s.keys[s.done]].reset();
  }

  void ask(ClientMachine& m, Share& s) {
    if (s.done == s.keys.size() || s.route.node == 0 || bytes_ > kLookupBytesMax) return give_up(s);
    const std::string& filter = owner_.access_.filter;
    wire::LookupRequest q{};
    q.table = owner_.table_.id();
    q.fragment = s.route.fragment;
    q.view = view_;
    q.index = order_.id();
    q.filter_bytes = static_cast<std::uint32_t>(filter.size());
    if (projection_) q.flags |= wire::kWithColumns;
    if (snapshot_ != 0) q.flags |= wire::kLookupInSnapshot;
    Writer w;
    w.put(q);
    w.raw(filter);
    for (; s.done + q.keys < s.keys.size() && q.keys < wire::kLookupKeysMax && w.size() < kLookupRequestBytes; q.keys++)
      w.bytes16(keys_[s.keys[s.done + q.keys]]);
    w.patch(0, q);
    if (projection_) wire::put_columns(w, column_bits_);
    if (snapshot_ != 0) moment_ != nullptr ? moment_->put_name(w) : w.u64(snapshot_);
    s.call =
        m.calls().start({s.route.node, s.route.worker, wire::Type::lookup, std::string(w.view()), kLookupPatience});
  }

  // False: the answer is malformed.
  bool take(Bytes answer, Share& s) {
    for (Reader r(answer); r.left() > 0; s.done++) {
      const std::uint32_t bytes = r.u32();
      Bytes rows = bytes == wire::kTooManyRows ? Bytes() : r.raw(bytes);
      if (r.bad() || s.done == s.keys.size() || !unpack(&rows)) return false;
      Rows& found = found_[s.keys[s.done]];
      if (bytes == wire::kTooManyRows) found.reset();
      if (found) found->append(rows);
      bytes_ += rows.size();
    }
    return !answer.empty();
  }

  bool unpack(Bytes* rows) {
    const bool packed = projection_ && !projection_->packs_images();
    unpacked_.clear();
    for (Reader r(*rows); r.left() > 0;) {
      const Bytes row = r.bytes32();
      if (r.bad() || (packed && !projection_->unpack(row, unpacked_))) return false;
    }
    if (packed) *rows = unpacked_.view();
    return true;
  }

  const Lookups& owner_;
  const store::SortOrder& order_;
  const std::span<const std::string> keys_;
  const std::uint64_t snapshot_;
  std::shared_ptr<const Moment> moment_;
  std::string column_bits_;
  std::optional<store::Projection> projection_;
  View view_ = 0;
  std::vector<Share> shares_;
  std::vector<Rows> found_;
  std::size_t bytes_ = 0;
  Writer unpacked_;  // scratch
};

bool Lookups::possible(const meta::Catalog& catalog, Access::Way way) {
  return way != Access::ordered || catalog.feature_level >= wire::kLevelWithLookups;
}

bool Lookups::encode(Values values, std::string* key) const {
  key->clear();
  if (access_.way == Access::ordered) {
    for (std::size_t i = 0; i < values.size(); i++) {
      if (table_.orders()[access_.index]->append(i, values[i], key) != Error::ok) return false;
    }
    return key->size() <= limits::kSortKeyBytesMax;
  }
  if (std::ranges::any_of(values, &Value::is_null)) return false;
  Writer w;
  const Error e = access_.way == Access::primary ? table_.shape().encode_key(values, w)
                                                 : encode_unique_key(table_, access_.index, values, w);
  key->assign(w.view());
  return e == Error::ok;
}

Result<std::vector<Lookups::Rows>> Lookups::find(std::span<const std::string> keys, Snapshot* snapshot) const {
  if (Failure f = snapshot != nullptr && snapshot->open() ? snapshot->fix() : Failure{}) return f;
  if (access_.way == Access::ordered) return by_ordered_index(keys, snapshot);
  if (access_.way == Access::unique) return by_unique_index(keys, snapshot);
  const auto images = read(table_, keys, snapshot);
  if (!images) return images.failure();
  std::vector<Rows> found(keys.size());
  std::ranges::transform(*images, found.begin(), as_rows);
  return found;
}

// An image for each key; empty if there is no such row.
Result<std::vector<std::string>> Lookups::read(const Table& t, std::span<const std::string> keys,
                                               Snapshot* snapshot) const {
  const std::size_t most =
      std::clamp<std::size_t>(limits::kReadBytesMax / t.shape().image_bytes_max(), 1, wire::kLookupKeysMax);
  std::vector<std::string> images;
  while (images.size() < keys.size()) {
    const auto some = keys.subspan(images.size(), std::min(most, keys.size() - images.size()));
    auto more = snapshot != nullptr ? snapshot->read_keys(t, some) : cluster_->read_keys(t, some);
    if (!more) return more.failure();
    if (more->size() != some.size()) return Error::node_failure;  // the answer was lost
    std::ranges::move(*more, std::back_inserter(images));
  }
  return images;
}

Result<std::vector<Lookups::Rows>> Lookups::by_unique_index(std::span<const std::string> keys,
                                                            Snapshot* snapshot) const {
  const Table& hidden = table_.unique()[access_.index];
  const auto index_rows = read(hidden, keys, snapshot);
  if (!index_rows) return index_rows.failure();
  std::vector<std::string> row_keys;
  for (const std::string& row : *index_rows) {
    if (row.empty()) continue;
    Writer key;
    if (const Error e = key_in(table_, access_.index, row, &key); e != Error::ok) return e;
    row_keys.emplace_back(key.view());
  }
  const auto images = read(table_, row_keys, snapshot);
  if (!images) return images.failure();
  std::vector<Rows> found(keys.size(), std::string());
  auto image = images->begin();
  for (std::size_t k = 0; k < keys.size(); k++) {
    if ((*index_rows)[k].empty()) continue;
    // Another client may have passed the value on between the two reads.
    const auto its = image->empty() ? std::nullopt : unique_key(table_, access_.index, *image);
    found[k] = its && hidden.shape().same_key(*its, keys[k]) ? Rows(as_rows(*image)) : std::nullopt;
    ++image;
  }
  return found;
}

Result<std::vector<Lookups::Rows>> Lookups::by_ordered_index(std::span<const std::string> keys,
                                                             const Snapshot* snapshot) const {
  if (!possible(*cluster_->catalog(), Access::ordered) || (snapshot != nullptr && !snapshot->open()))
    return std::vector<Rows>(keys.size());
  const Result<Homes> homes = locate(keys, snapshot);
  if (!homes) return homes.failure();
  detail::Core& core = *cluster_->core_;
  Round round(*this, keys, snapshot != nullptr ? snapshot->number_ : 0);
  core.with([&](ClientMachine& m) { round.start(m, *homes); });
  while (round.waits()) {
    const bool answered = core.exchange([](ClientMachine&) {}, true, [&] { return round.has_answer(core.machine()); });
    core.with([&](ClientMachine& m) { answered ? round.take_answers(m) : round.cancel(m); });
    if (!answered) return Failure{Error::cancelled, "interrupted"};
  }
  return std::move(round).found();
}

}  // namespace ndb::client
