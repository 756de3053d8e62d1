#include "txn/reads/inheritance.h"

#include "base/probe.h"
#include "txn/reads/deferred_reads.h"

namespace ndb::txn {
namespace {

constexpr Time kAskedAgainSoon = 5 * kMillisecond, kAskedAgainUnanswered = kSecond;
constexpr Time kKeepersAwaited = 2 * kSecond;
constexpr std::size_t kVersionsAtOnce = 512;

void put_epochs(Writer& w, const std::vector<Epoch>& epochs) {
  w.u32(static_cast<std::uint32_t>(epochs.size()));
  for (const Epoch epoch : epochs) w.u64(epoch);
}

std::vector<Epoch> get_epochs(Reader& in) {
  std::vector<Epoch> epochs;
  for (std::uint32_t left = in.u32(); left > 0 && !in.bad(); left--) epochs.push_back(in.u64());
  return epochs;
}

bool is_seen_by_any(const store::OldVersions::Portable& version, const std::vector<Epoch>& epochs) {
  const auto first = std::ranges::lower_bound(epochs, version.since);
  return first != epochs.end() && *first < version.epoch;
}

}  // namespace

// ---- as the heir

void Inheritance::view_changed() {
  const meta::Catalog& c = *context_.catalog;
  if (std::exchange(member_since_, holds_.member_since()) == holds_.member_since()) {
    if (is_under_way()) ask_at_ = context_.now;
    return;
  }
  peers_.clear();
  epochs_.clear();
  ask_at_ = kNever;
  const meta::Group* group = member_since_ != UINT64_MAX ? c.group(c.node(context_.node)->group) : nullptr;
  if (group == nullptr || group->restarted == group->view) return;
  for (const NodeId id : group->members) {
    if (id != context_.node && context_.in_sync(id)) peers_.push_back(id);
  }
  began_ = context_.now;
  if (is_under_way()) ask_at_ = context_.now;
}

void Inheritance::on_time() {
  holds_.keep_inheriting();
  if (!context_.in_sync(peers_.back())) return next_peer(false);
  if (context_.roles_settled) return ask();
  ask_at_ = context_.now + kAskedAgainSoon;
}

void Inheritance::ask() {
  const NodeId peer = peers_.back();
  while (!epochs_.empty() && !fragments_.empty() && replicas_.find(fragments_.back()) == nullptr) {
    fragments_.pop_back();
    next_key_.clear();
  }
  if (!epochs_.empty() && fragments_.empty()) return next_peer(true);
  ask_at_ = context_.now + (context_.can_reach(peer) ? kAskedAgainUnanswered : kAskedAgainSoon);
  if (!context_.can_reach(peer)) return;
  const FragmentRef ref = epochs_.empty() ? FragmentRef{} : fragments_.back();
  const bool is_patient = context_.now - began_ < kKeepersAwaited;
  std::vector<Epoch> listed = epochs_;
  for (const auto& [view, known] : holds_.views()) {
    if (epochs_.empty() && view < member_since_)
      std::ranges::copy(holds_.readable_in(view), std::back_inserter(listed));
  }
  const meta::Catalog& c = *context_.catalog;
  Writer& w = context_.writer_to(peer);
  const std::size_t at = wire::begin_message(w, kHeirAsks, c.worker(*c.node(peer), ref.fragment), context_.worker);
  w.put(Question{++number_, c.view, member_since_, ref.table, ref.fragment, is_patient, held_since_});
  put_epochs(w, listed);
  w.raw(next_key_);
  wire::end_message(w, at);
}

void Inheritance::on_answer(Bytes body, NodeId from) {
  Reader in(body);
  const std::uint64_t number = in.u64();
  const auto verdict = in.get<Verdict>();
  if (in.bad() || !is_under_way() || from != peers_.back() || number != number_) return;
  number_++;
  ask_at_ = context_.now + (verdict == Verdict::later ? kAskedAgainSoon : Context::kPause);
  if (verdict == Verdict::later) return;
  if (epochs_.empty() && verdict == Verdict::more) peers_.push_back(from);  // it has further catalogs for a second turn
  const bool goes_on = epochs_.empty() ? take_snapshots(in) : take_versions(in, verdict);
  if (!goes_on) next_peer(false);
}

// False: there are none.
bool Inheritance::take_snapshots(Reader& in) {
  while (in.left() > 0) {
    Holds::KnownView known{nullptr, in.u64(), in.u64()};
    const std::vector<Epoch> epochs = get_epochs(in);
    Reader encoded(in.bytes32());
    work::add_bytes(2 * encoded.left());
    auto catalog = std::make_shared<meta::Catalog>();
    if (in.bad() || !decode(encoded, catalog.get())) return false;
    known.catalog = catalog;
    holds_.begin_inheriting(catalog->view, known, epochs);
    epochs_.insert(epochs_.end(), epochs.begin(), epochs.end());
  }
  std::ranges::sort(epochs_);
  held_since_ = std::max(context_.epoch, context_.top);
  fragments_.clear();
  next_key_.clear();
  if (epochs_.empty()) return false;
  for (const Replica& r : replicas_) fragments_.push_back(r.ref);
  return true;
}

// False: no snapshot is left.
bool Inheritance::take_versions(Reader& in, Verdict verdict) {
  epochs_ = get_epochs(in);  // those that the peer still holds
  const View made = in.u64();
  const Epoch complete_since = in.u64();
  next_key_ = in.bytes32();
  Replica* r = replicas_.find(fragments_.back());
  while (r != nullptr && in.left() > 0) {
    const store::OldVersions::Portable version{in.bytes32(), in.u64(), in.u64()};
    const Bytes image = in.bytes32();
    if (in.bad() || (!image.empty() && !r->table.shape.valid_image(image))) return false;
    r->rows.inherit_version(replicas_.versions(), version, image);
  }
  if (verdict == Verdict::done && r != nullptr) {
    r->made = std::min(r->made, made);
    complete_.note_complete_since(*r->table.table, complete_since);
    fragments_.pop_back();
  }
  return !in.bad() && !epochs_.empty();
}

void Inheritance::next_peer(bool has_all) {
  if (has_all) NDB_PROBE("txn.snapshots_are_inherited");
  holds_.end_inheriting(has_all ? epochs_ : std::vector<Epoch>());
  epochs_.clear();
  next_key_.clear();
  has_all ? peers_.pop_back() : void(std::erase(peers_, NodeId{peers_.back()}));
  ask_at_ = is_under_way() ? context_.now : kNever;
}

// ---- as the peer

// In one view, both have the same fragments and definitions.
void Inheritance::on_question(const wire::Message& m, env::LinkId link, NodeId from) {
  Reader in(m.body);
  const auto q = in.get<Question>();
  std::vector<Epoch> epochs = get_epochs(in);
  if (in.bad() || !context_.can_reach(from)) return;
  Writer answer;
  Verdict verdict = Verdict::later;
  bool missed = false;
  const bool is_heir_itself = is_under_way() && member_since_ < q.member_since;
  if (q.view == context_.catalog->view && context_.roles_settled && !is_heir_itself) {
    verdict = q.table == 0 ? write_snapshots(q, epochs, answer)
                           : write_versions(q, std::move(epochs), in.raw(in.left()), answer, &missed);
  }
  if (missed && context_.deferred->defer(m, {link, from}) == Error::ok) return;
  if (missed) {  // a row is unreadable, so no snapshot is complete
    answer.clear();
    put_epochs(answer, {});
  }
  Writer& w = context_.writer_to(from);
  const std::size_t at = wire::begin_message(w, kHeirIsAnswered, m.from, context_.worker);
  w.u64(q.number);
  w.put(verdict);
  w.raw(answer.view());
  wire::end_message(w, at);
}

Inheritance::Verdict Inheritance::write_snapshots(const Question& q, const std::vector<Epoch>& known, Writer& w) {
  if (q.is_patient != 0 && holds_.may_grant_more_before(q.member_since)) return Verdict::later;
  for (const auto& [view, bounds] : holds_.views()) {
    if (view >= q.member_since) break;
    std::vector<Epoch> epochs = holds_.readable_in(view);
    std::erase_if(epochs, [&](Epoch epoch) { return std::ranges::count(known, epoch) != 0; });
    if (epochs.empty()) continue;
    if (w.size() >= kFillBatchBytes) return Verdict::more;
    Writer catalog;
    encode(catalog, *bounds.catalog);
    work::add_bytes(2 * catalog.size());
    if (catalog.size() > limits::kFrameBytesMax / 2) continue;
    w.u64(bounds.first);
    w.u64(bounds.last);
    put_epochs(w, epochs);
    w.bytes32(catalog.view());
  }
  return Verdict::done;
}

// All replicas have applied the changes of a durable epoch.
Inheritance::Verdict Inheritance::write_versions(const Question& q, std::vector<Epoch> epochs, Bytes from_key,
                                                 Writer& w, bool* missed) {
  if (context_.catalog->durable_epoch < q.held_since) {
    clients_.want_durable(std::min(Epoch{q.held_since}, context_.epoch));
    return Verdict::later;
  }
  const Replica* r = replicas_.find({q.table, q.fragment});
  std::erase_if(epochs, [&](Epoch epoch) { return r == nullptr || !holds_.is_readable(epoch); });
  Writer versions;
  std::string next_key, last_key;
  std::size_t visited = 0;
  const auto put_version = [&](const store::OldVersions::Portable& version, const store::OldImage& old) {
    const bool is_full = visited++ >= kVersionsAtOnce || versions.size() >= kFillBatchBytes;
    if (is_full && version.key != last_key) return next_key = version.key, false;
    last_key = version.key;
    if (!is_seen_by_any(version, epochs)) return true;
    const Bytes image = old.whole != nullptr ? old.whole->fetch(store::Demand::by_key) : Bytes(old.image);
    if (old.whole != nullptr && image.empty()) {
      *missed = true;
      versions.extend(old.whole->bytes());  // so that the next attempt wants the same rows
    }
    versions.bytes32(version.key);
    versions.u64(version.since);
    versions.u64(version.epoch);
    versions.bytes32(image);
    return true;
  };
  context_.deferred->begin();
  if (r != nullptr && r->rows.old_versions() != nullptr) r->rows.old_versions()->each_from(from_key, put_version);
  put_epochs(w, epochs);
  w.u64(r != nullptr ? r->made : 0);
  w.u64(r != nullptr ? complete_.complete_since(*r->table.table) : 0);
  w.bytes32(next_key);
  w.raw(versions.view());
  return next_key.empty() ? Verdict::done : Verdict::more;
}

}  // namespace ndb::txn
