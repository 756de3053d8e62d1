#include "client/constraints/write_plan.h"

#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "client/constraints/plan_flags.h"
#include "wire/operation_list.h"
#include "store/long_value.h"
#include "wire/short_rows.h"

namespace ndb::client {

using wire::Op;

namespace {
constexpr std::size_t kReadsTogether = 1024;
constexpr std::size_t kPartsWantedMax = 256;  // about; the others follow when these have been looked at

// A job keeps only the beginning of its failure, which a long key must leave to the reason.
std::string shortened(std::string key) {
  constexpr std::size_t kShownBytes = 200;
  if (key.size() <= kShownBytes) return key;
  std::size_t end = kShownBytes;
  while (end > 0 && (key[end] & 0xc0) == 0x80) end--;
  return key.erase(end) + "..)";
}

bool has_collated_key(const meta::Table& t) {
  return std::ranges::any_of(t.primary_key,
                             [&](std::uint16_t c) { return t.columns[c].collation != meta::Collation::none; });
}

// The entries of `rows`: first those that the request names, in its order. Index rows and parents are locked in this
// order, too, so a batch waits for them as its rows would one after the other.
template <class Rows, class Operations>
auto in_request_order(Rows& rows, const Operations& requested) {
  std::vector<typename Rows::pointer> ordered;
  std::set<typename Rows::pointer> named;
  ordered.reserve(rows.size());
  if (requested.size() > 1) {
    for (const auto& op : requested) {
      const auto row = rows.find(op.name());
      if (row != rows.end() && named.insert(&*row).second) ordered.push_back(&*row);
    }
  }
  for (auto& row : rows) {
    if (!named.contains(&row)) ordered.push_back(&row);
  }
  return ordered;
}
}  // namespace

WritePlan::WritePlan(std::shared_ptr<Rules> rules, Intent intent, Bytes operations)
    : rules_(std::move(rules)), intent_(intent), operations_(operations) {
  for (Reader r(operations_); r.left() > 0;) {
    const auto head = r.get<wire::Operation>();
    Requested& op = requested_.emplace_back(Requested{head, r.raw(head.key_bytes), r.raw(head.payload_bytes)});
    const meta::Table* t = rules_->catalog().table(+head.table);
    if (t == nullptr || !has_collated_key(*t)) continue;
    if (const store::RowShape& shape = rules_->of(t->id).shape; shape.valid_key(op.key))
      op.identity = shape.identity(op.key);
  }
}

void WritePlan::recompute() {
  rows_.clear();
  cascade_ = {};
  removes_.clear();
  inserts_.clear();
  spilled_.clear();
  request_.clear();
  request_operations_ = 0;
  findings_ = {};
  words_.inserts.clear();
  words_.count = 0;
  findings_.refusal = only_inserts() ? plan_inserts() : needs_no_row() ? plan_blind_write() : compute();
  findings_.exceeded = exceeded_;
  if (!findings_.refusal && !waits()) derive_words();
}

WritePlan::Need WritePlan::advance() {
  if (wanted_.empty()) {
    // The levels may have come in another order than from the start, so only the whole plan can refuse.
    if (!cascade_.parents.empty()) (void)follow_parents();
    if (!waits()) recompute();
    if (findings_.refusal) return Need::nothing;
    if (wanted_.empty()) return open_searches_.empty() ? Need::nothing : Need::search;
    words_ = {};
    // The first operation names the transaction's anchor, which must not be in a table that an alteration drops.
    if (rules_->catalog().table(wanted_.front().table)->owner != 0)
      wanted_.insert(wanted_.begin(), rows_.begin()->first);
  }
  request_.clear();
  request_operations_ = 0;
  const bool expects_short_rows = wanted_.size() > wire::kLongRowsTogether && intent_ < Intent::fill;
  for (std::size_t i = 0; i < std::min(wanted_.size(), kReadsTogether); i++) {
    const RowName& name = wanted_[i];
    const bool skips = intent_ >= Intent::fill && requested_.size() > 1 && rows_.contains(name);
    const Read& read = reads_[name];
    std::uint8_t flags = skips ? wire::kNoWait : wire::kPlanned;
    if (expects_short_rows && !read.is_long) flags |= wire::kShortRow;
    add(read.lock, name, {}, flags);
  }
  return Need::rows;
}

std::uint32_t WritePlan::write_request(Writer& request) const {
  request.raw(request_.view());
  request.raw(words_.inserts.view());
  return static_cast<std::uint32_t>(request_operations_ + words_.count);
}

void WritePlan::take_rows(Bytes results) {
  Reader r(results);
  for (std::size_t i = 0; i < request_operations_; i++) {
    const auto head = r.get<wire::OpResult>();
    const Bytes image = r.raw(head.bytes);
    Read& read = reads_[wanted_[i]];
    if (!read.answered && wire::is_withheld(head.error, image)) {
      read.is_long = true;
      wanted_.push_back(RowName(wanted_[i]));
      continue;
    }
    if (std::exchange(read.answered, true)) continue;
    read.busy = head.error == Error::lock_timeout;
    read.image = image;
  }
  wanted_.erase(wanted_.begin(), wanted_.begin() + static_cast<std::ptrdiff_t>(request_operations_));
}

void WritePlan::add(Op op, const RowName& name, Bytes payload, std::uint8_t flags) {
  if (op >= Op::insert) flags &= static_cast<std::uint8_t>(~kRowByRow);
  request_.put(wire::Operation{op, flags, static_cast<std::uint16_t>(name.key.size()),
                               static_cast<std::uint32_t>(payload.size()), name.table, name.hash});
  request_.raw(name.key);
  request_.raw(payload);
  request_operations_++;
  if (op == Op::remove && locked_parents_ != nullptr) std::exchange(locked_parents_, nullptr)->clear();
  if (op >= Op::insert) view_ = std::max(view_, rules_->catalog().table(name.table)->rules_view);
}

// Only those that the request writes: the owner may unlock the others.
void WritePlan::offer_locked_rows(Bytes reads) {
  std::map<std::pair<TableId, Bytes>, Bytes> images;
  for (wire::ListedOperation op; wire::take_operation(&reads, &op);) images[{+op.head.table, op.key}] = op.payload;
  for (const Requested& op : requested_) {
    const auto image = images.find({+op.head.table, op.key});
    if (op.head.kind <= Op::insert || image == images.end()) continue;
    NDB_PROBE("client.plan_knows_locked_row");
    reads_[op.name()] = {Op::read_exclusive, true, false, std::string(image->second)};
  }
}

const WritePlan::Read* WritePlan::read(const RowName& name, Op lock) {
  Read& r = reads_[name];
  if (r.lock < lock) {
    r = {lock};
    wanted_.push_back(name);
  }
  return r.answered ? &r : nullptr;
}

WritePlan::Row& WritePlan::row(const RowName& name) {
  return rows_.try_emplace(name, Row{&rules_->of(name.table)}).first->second;
}

// False: it has to be read first.
bool WritePlan::load(const RowName& name) {
  Row& r = row(name);
  if (const Read* found = r.known ? nullptr : read(name, Op::read_exclusive)) {
    r.known = true;
    r.before = r.requested = r.now = found->image;
  }
  return r.known;
}

// Whether the request inserts rows into one table, and they depend on no other row.
bool WritePlan::only_inserts() const {
  if (requested_.size() < 2 || requested_[0].head.kind != Op::insert) return false;
  const TableRules& t = rules_->of(requested_[0].head.table);
  if (!t.table.has_rules() || t.table.alteration.target || (intent_ == Intent::write && !t.parents.empty()))
    return false;
  const bool long_values = t.table.has_long_values();
  return std::ranges::all_of(requested_, [&](const Requested& op) {
    return op.head.kind == Op::insert && op.head.table == t.table.id &&
           !(long_values && op.payload.find(store::kReferenceMark) != Bytes::npos);
  });
}

// The common case of imports, at a tenth of the cost of compute(). The data nodes find keys that occur twice.
Failure WritePlan::plan_inserts() {
  const TableRules& t = *row(requested_[0].name()).rules;
  NDB_PROBE("client.plain_inserts");
  Derivation derived;
  request_.raw(operations_);
  std::size_t at = 0;
  for (Requested op : requested_) {
    if (!t.shape.valid_key(op.key) || !t.shape.valid_image(op.payload) || !t.shape.key_equals(op.payload, op.key))
      return {Error::bad_row_image, {}};
    if (Failure f = tests_checks() ? t.check(op.payload) : Failure{}) return f;
    op.head.flags = static_cast<std::uint8_t>((op.head.flags | wire::kPlanned) & ~kRowByRow);
    request_.patch(at, op.head);
    at += sizeof op.head + op.key.size() + op.payload.size();
    t.derive(op.payload, derived);
    for (const WordRows& index : t.words) index.change(t.shape, {}, op.payload, {}, words_);
  }
  request_.raw(derived.inserts.view());
  request_operations_ = requested_.size() + derived.count;
  view_ = std::max(view_, t.table.rules_view);
  return {};
}

// Whether the request replaces or removes one row, and only a rebuild follows from that.
bool WritePlan::needs_no_row() const {
  if (requested_.size() != 1) return false;
  const Requested& op = requested_[0];
  const bool whole = op.head.kind == Op::remove ? op.payload.empty() : op.head.kind >= Op::replace;
  return whole && !rules_->of(op.head.table).needs_old_row();
}

// The row is still locked before its counterpart, as by every other plan.
Failure WritePlan::plan_blind_write() {
  const Requested& op = requested_[0];
  const TableRules& t = *row(op.name()).rules;
  const bool removes = op.head.kind == Op::remove;
  NDB_PROBE("client.blind_write");
  if (!t.shape.valid_key(op.key) ||
      !(removes || (t.shape.valid_image(op.payload) && t.shape.key_equals(op.payload, op.key))))
    return {Error::bad_row_image, {}};
  if (Failure f = tests_checks() && !removes ? t.check(op.payload) : Failure{}) return f;
  add(op.head.kind, op.name(), op.payload, op.head.flags | wire::kPlanned);
  return mirror(t, op.key, op.payload, wire::kPlanned | wire::kFollows);
}

Failure WritePlan::compute() {
  std::vector<decltype(rows_)::pointer> ordered_rows;
  std::vector<decltype(inserts_)::node_type> ordered_inserts;
  const auto take_inserts = [&] {
    while (!inserts_.empty()) ordered_inserts.push_back(inserts_.extract(inserts_.begin()));
  };
  if (intent_ >= Intent::fill) {
    for (const Requested& op : requested_) {
      const RowName name = op.name();
      const TableRules& t = *row(name).rules;
      const Read* found = read(name, Op::read_shared);
      if (found == nullptr) continue;
      if (found->busy) findings_.locked.push_back(name.key);
      const bool is_outgrown = intent_ == Intent::fill && outgrows(t, found->image);
      if (Failure f = is_outgrown ? fill_outgrown(name) : inspect(name, found->image))
        findings_.misfits.push_back(
            {f.error, fmt::format("row {}: {}", shortened(t.key_text(name.key)), f.sentence())});
    }
    take_inserts();
  } else {
    if (Failure f = load_requested(); f || !wanted_.empty()) return f;
    for (const Requested& op : requested_) {
      const Error e = follow(op);
      if (e == Error::ok) continue;
      if (e != Error::row_exists || !goes_row_by_row()) return {e, {}};
      if (Failure earlier = follow_foreign_keys(); earlier || waits()) return earlier;
      return {e, {}};
    }
    if (Failure f = follow_foreign_keys(); f || waits()) return f;
    bool lacks_heads = false;
    ordered_rows = in_request_order(rows_, requested_);
    for (auto* entry : ordered_rows) {
      auto& [name, r] = *entry;
      const Result<bool> ready = fit_long_values(r);
      if (Failure f = ready && *ready ? derive(name, r) : ready.failure()) return f;
      take_inserts();
      lacks_heads = lacks_heads || !*ready;
      if (r.now == r.requested) continue;
      add(r.now.empty() ? Op::remove : r.requested.empty() ? Op::insert : Op::replace, name, r.now);
      findings_.cascaded.push_back({name, r.now});
    }
    if (lacks_heads) return {};
  }
  for (const RowName& name : removes_) add(Op::remove, name);
  for (const auto& [name, image] : spilled_) add(Op::insert, name, image);
  const bool hurries = intent_ == Intent::fill && requested_.size() > 1;
  for (auto& insert : ordered_inserts) {
    const auto& [name, image] = *inserts_.insert(std::move(insert));  // check_parent() looks for it there
    add(insertion_into(*rules_->catalog().table(name.table)), name, image,
        hurries ? wire::kPlanned | wire::kNoWait : wire::kPlanned);
  }
  if (intent_ == Intent::unchecked || intent_ == Intent::restore) return follow_long_values();
  if (!tests_checks()) return {};
  const bool tests_parents = intent_ == Intent::write && !goes_row_by_row();
  for (const auto* entry : ordered_rows) {
    const Row& r = entry->second;
    if (Failure f = r.now.empty() ? Failure{} : r.rules->check(r.now)) return f;
    if (!tests_parents) continue;
    for (const Reference& ref : r.rules->parents) {
      if (Failure f = check_parent(ref, *r.rules, r.before, r.now)) return f;
    }
  }
  return follow_long_values();
}

Failure WritePlan::load_requested() {
  bool may_cascade = false;
  for (const Requested& op : requested_) {
    if (op.head.kind < Op::insert || !rules_->catalog().table(+op.head.table)->has_rules()) continue;
    const RowName name = op.name();
    const bool first = !rows_.contains(name);
    Row& r = row(name);
    const store::RowShape& shape = r.rules->shape;
    const bool removes = op.head.kind == Op::remove;
    const bool has_image = removes ? !op.payload.empty() : op.head.kind != Op::update;
    if (!shape.valid_key(op.key) ||
        (has_image && !(shape.valid_image(op.payload) && (removes || shape.key_equals(op.payload, op.key)))))
      return {Error::bad_row_image, {}};
    if (first && op.head.kind == Op::insert) r.known = true;
    if (op.head.kind == Op::update && !r.rules->touches(op.payload)) continue;
    load(name);
    may_cascade = may_cascade || (op.head.kind != Op::insert && !r.rules->children.empty());
  }
  // A cascade has to find a row as the request's own patches leave it.
  for (const auto& [name, r] : rows_) {
    if (may_cascade && !r.rules->parents.empty()) load(name);
  }
  return {};
}

// Adds an operation of the owner, and notes its effect on its row.
Error WritePlan::follow(Requested op) {
  const RowName name = op.name();
  const auto found = op.head.kind < Op::insert ? rows_.end() : rows_.find(name);
  if (found != rows_.end()) op.head.flags |= wire::kPlanned;
  if (found != rows_.end() && found->second.known) {
    Row& r = found->second;
    if (op.head.kind == Op::write && r.now.empty()) {
      op.head.kind = Op::insert;
      raced_ = raced_ || r.before.empty();
    }
    if ((op.head.kind == Op::insert) != r.now.empty()) return r.now.empty() ? Error::no_such_row : Error::row_exists;
    if (op.head.kind == Op::remove) {
      r.now.clear();
      r.moved = op.payload;
    } else if (op.head.kind == Op::update) {
      Writer changed;
      if (const Error e = r.rules->shape.apply_update(r.now, op.payload, changed); e != Error::ok) return e;
      r.now = changed.view();
    } else {
      r.now = op.payload;
    }
    r.requested = r.now;
  }
  add(op.head.kind, name, op.head.kind == Op::remove ? Bytes() : op.payload, op.head.flags);
  return Error::ok;
}

// The rows that this one gets in the tables that are being filled.
Result<std::vector<DerivedRow>> WritePlan::next_rows(const TableRules& t, Bytes image) {
  auto rows = t.derive_next(t.table.alteration.phase >= meta::Phase::doubling ? image : Bytes(), true, texts_);
  if (rows) return rows;
  return {rows.error(),
          "the table is being altered, and the row does not fit its next definition: " + rows.failure().sentence()};
}

Failure WritePlan::mirror(const TableRules& t, Bytes key, Bytes image, std::uint8_t flags) {
  const auto rows = next_rows(t, image);
  if (!rows) return rows.failure();
  rows->empty() ? add(Op::remove, t.mirror_of(key), {}, flags | wire::kIfExists)
                : add(Op::write, rows->front().name, rows->front().image, flags);
  return {};
}

// In the tables that are being filled, a row has all its derived rows or none. The first one tells which.
Failure WritePlan::derive(const RowName& name, const Row& r) {
  if (r.before == r.now) return {};
  differ(r.rules->derive(r.before), r.rules->derive(r.now));
  if (r.rules->table.alteration.phase == meta::Phase::none) return {};
  if (r.rules->mirrored()) return mirror(*r.rules, name.key, r.now, wire::kPlanned);
  auto derived = r.rules->derive_next(r.before, false, texts_);
  std::vector<DerivedRow> before;  // an old row that does not fit the next definition has none
  if (derived) before = std::move(*derived);
  auto now = next_rows(*r.rules, r.now);
  if (!now) return now.failure();
  if (before == *now) return {};  // if they are not there yet, the pass will bring them
  const Read* first = before.empty() ? nullptr : read(before.front().name, Op::read_exclusive);
  if (first == nullptr || first->image != before.front().image) before.clear();
  differ(std::move(before), std::move(*now));
  return {};
}

// It first asks for all long texts, so that it reads each of them once.
void WritePlan::derive_words() {
  std::vector<std::pair<const Row*, const WordRows*>> changed;
  for (const auto& [name, r] : rows_) {
    for (const WordRows& index : r.rules->words) {
      if (!index.differ(r.rules->shape, r.before, r.now)) continue;
      changed.emplace_back(&r, &index);
      for (const std::uint16_t column : r.rules->table.side == 0 ? std::vector<std::uint16_t>() : index.columns()) {
        for (const std::string* image : {&r.before, &r.now}) {
          const store::Value v = image->empty() ? store::Value() : r.rules->shape.get(*image, column);
          if (v.reference) texts_.whole(r.rules->table.side, v.bytes);
        }
      }
    }
  }
  if (!wanted_.empty()) return;
  for (const auto& [r, index] : changed) {
    const auto whole = [&, side = r->rules->table.side](Bytes reference) -> Bytes {
      return *texts_.whole(side, reference);
    };
    index->change(r->rules->shape, r->before, r->now, whole, words_);
  }
}

void WritePlan::differ(std::vector<DerivedRow> before, std::vector<DerivedRow> now) {
  for (DerivedRow& old : before) {
    if (std::erase(now, old) == 0) removes_.insert(std::move(old.name));
  }
  for (DerivedRow& fresh : now) inserts_.emplace(std::move(fresh.name), std::move(fresh.image));
}

// A row that gets a long value takes its claim away. A value that no row keeps loses its parts.
Failure WritePlan::follow_long_values() {
  std::map<std::pair<TableId, Bytes>, int> uses;  // by side table and reference
  for (const auto& [name, r] : rows_) {
    const meta::Table& t = r.rules->table;
    for (std::uint16_t c = 0; t.side != 0 && c < t.columns.size(); c++) {
      for (const std::string* image : {&r.before, &r.now}) {
        const store::Value v =
            image->empty() || !is_long(t.columns[c].type) ? store::Value() : r.rules->shape.get(*image, c);
        if (v.reference) uses[{t.side, store::without_head(v.bytes)}] += image == &r.now ? 1 : -1;
      }
    }
  }
  for (const auto& [which, more] : uses) {
    if (more > 0 && intent_ == Intent::restore) continue;  // its parts have come without a claim
    const store::LongValue value = *store::LongValue::of(which.second);
    if (more > 1) return {Error::bad_row_image, "two rows cannot share a long value"};
    const std::string first_part = store::side_key(value.id, 1);
    if (spilled_.contains({which.first, first_part, key_hash(first_part)})) continue;
    if (more > 0) findings_.adopted.push_back(value.id);
    for (std::uint64_t part = more > 0 ? 0 : 1; part <= (more < 0 ? value.parts() : 0); part++) {
      const std::string key = store::side_key(value.id, part);
      add(Op::remove, {which.first, key, key_hash(key)}, {}, part == 0 ? wire::kPlanned : wire::kIfExists);
    }
  }
  return {};
}

// For texts_. A replay may bring parts in the same request as their row.
std::optional<std::string> WritePlan::parts(TableId side, std::uint64_t id, std::uint64_t first, std::uint64_t last) {
  constexpr std::uint16_t kData = 2;
  if (wanted_.size() >= kPartsWantedMax) return {};
  const store::RowShape& shape = rules_->of(side).shape;
  std::vector<RowName> names;
  std::string data;
  bool complete = true;
  for (std::uint64_t part = first; part <= last; part++) {
    const RowName& name = names.emplace_back(RowName::of(side, shape, store::side_key(id, part)));
    if (const auto own = spilled_.find(name); own != spilled_.end()) {
      data += shape.stored(own->second, kData);
      continue;
    }
    const auto brought = std::ranges::find_if(requested_, [&](const Requested& op) {
      return op.head.table == side && op.key == name.key && op.head.kind != Op::remove && shape.valid_image(op.payload);
    });
    const Read* found = brought == requested_.end() ? read(name, Op::read_shared) : nullptr;
    const Bytes image = brought != requested_.end() ? brought->payload : found != nullptr ? found->image : Bytes();
    complete = complete && (brought != requested_.end() || found != nullptr);
    if (!image.empty()) data += shape.stored(image, kData);
  }
  if (!complete) return {};
  for (const RowName& name : std::span(names).subspan(first == 1)) {
    if (!spilled_.contains(name)) reads_.erase(name);  // only the first is needed again
  }
  return data;
}

Failure WritePlan::inspect(const RowName& name, Bytes image) {
  const TableRules& t = rules_->of(name.table);
  for (const Reference& ref : t.parents) {
    if (Failure f = ref.pending && !ref.key->to_index && intent_ == Intent::verify ? check_parent(ref, t, {}, image)
                                                                                   : Failure{})
      return f;
  }
  auto rows = t.derive_next(image, true, texts_);
  if (!rows) return rows.failure();
  std::size_t missing = 0;
  for (const DerivedRow& derived : *rows) {
    const Read* there = read(derived.name, Op::read_shared);
    const auto rival = inserts_.find(derived.name);
    const Bytes other = rival != inserts_.end() ? Bytes(rival->second)
                        : there != nullptr      ? Bytes(there->image)
                                                : Bytes();
    missing += there != nullptr && other.empty();
    if (other.empty() || other == derived.image) continue;
    const std::string origin = t.origin_text(derived.name.table, other);
    if (origin == t.key_text(name.key)) return {Error::verify_failed, "its copy differs"};
    return {Error::unique_violation, fmt::format("row {} has the same value", shortened(origin))};
  }
  if (missing == 0) return {};
  if (intent_ == Intent::verify || missing < rows->size()) return {Error::verify_failed, "its copy is missing"};
  differ({}, std::move(*rows));
  return {};
}

}  // namespace ndb::client
