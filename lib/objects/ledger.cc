#include "objects/ledger.h"

namespace ndb::objects {
namespace {

constexpr std::string_view kSharedList = "ndb_objects", kUnsentList = "ndb_unsent_objects",
                           kTiedList = "ndb_local_objects", kExpectedList = "ndb_expected_objects";
constexpr char kUsedMark = '>';  // before a kind: the last name without it uses this one
// The kinds of what an object "uses" if it is moving (the name is its state, or empty), or given up.
constexpr const char *kStateKind = "STATE", *kDropKind = "DROP";

void put_listed(const ObjectName& name, Writer& w) {
  w.bytes32(name.kind);
  w.bytes32(name.database);
  w.bytes32(name.name);
}

ObjectUses without_uses(const ObjectNames& names) {
  ObjectUses list;
  for (const ObjectName& name : names) list.try_emplace(list.end(), name);
  return list;
}

}  // namespace

Ledger::Ledger(Home& home) : home_(home), unsent_at_s_(home.file_time_s(kUnsentList)) {
  for (const auto& [name, used] : load(kExpectedList)) {
    if (used.empty()) {
      orphans_.insert(name);
      continue;
    }
    const std::string& state = used.begin()->name;
    expect_move(name, state.empty() ? std::nullopt : std::optional(state), 0);
  }
  interrupted_ = moving_;
  std::erase_if(orphans_, [this](const ObjectName& name) { return expected_.contains(name); });
  for (const auto& [name, used] : load(kTiedList)) edit(name).ties = used;
  for (const auto& [name, used] : load(kUnsentList)) {
    edit(name).debt = Debt::push;
    edit(name).is_given_up = !used.empty();
  }
  for (const auto& [name, used] : load(kSharedList)) {
    edit(name).is_shared = true;
    owe_pull(name);
  }
  publish();
}

void Ledger::publish() {
  Bulletin::Names names{shared(), names_of(ties()), names_of(expected_)};
  names.expected.insert(orphans_.begin(), orphans_.end());
  if (names == published_) return;
  home_.bulletin().set_names(names);
  published_ = std::move(names);
}

ObjectUses Ledger::load(std::string_view file) {
  const std::string bytes = home_.read_file(file);
  Reader r(bytes);
  const std::uint64_t id = r.u64();
  ObjectUses list;
  for (ObjectNames* used = nullptr; r.left() > 0 && !r.bad();) {
    const ObjectName name{std::string(r.bytes32()), std::string(r.bytes32()), std::string(r.bytes32())};
    if (used != nullptr && name.kind.starts_with(kUsedMark)) {
      used->insert({name.kind.substr(1), name.database, name.name});
    } else {
      used = &list[name];
    }
  }
  if (r.bad() || list.empty()) return {};
  cluster_ = id;
  return saved_[file] = list;
}

Failure Ledger::save(std::string_view file, const ObjectUses& list) {
  if (list == saved_[file]) return {};
  Writer w;
  w.u64(cluster_);
  for (const auto& [name, all_used] : list) {
    put_listed(name, w);
    for (const ObjectName& used : all_used) put_listed({kUsedMark + used.kind, used.database, used.name}, w);
  }
  if (Failure failure = home_.write_file(file, w.view())) return failure;
  saved_[file] = list;
  return {};
}

// A new object is listed as shared or unsent before it stops being expected.
Failure Ledger::save() {
  std::erase_if(records_, [](const auto& object) { return object.second == Record(); });
  publish();
  if (Failure failure = save(kSharedList, without_uses(shared()))) return failure;
  ObjectUses unsent = without_uses(owing(Debt::push));
  for (const ObjectName& name : select(&Record::is_given_up)) unsent[name] = {{kDropKind, {}, {}}};
  if (Failure failure = save(kUnsentList, unsent)) return failure;
  if (Failure failure = save(kTiedList, ties())) return failure;
  ObjectUses expected = without_uses(names_of(expected_));
  expected.merge(without_uses(orphans_));
  for (const auto& [name, state] : moving_) expected[name] = {{kStateKind, {}, state.value_or("")}};
  return save(kExpectedList, expected);
}

const Ledger::Record& Ledger::of(const ObjectName& name) const {
  static const Record kLocal;
  const auto found = records_.find(name);
  return found != records_.end() ? found->second : kLocal;
}

ObjectNames Ledger::select(const std::function<bool(const Record&)>& filter) const {
  ObjectNames names;
  for (const auto& [name, record] : records_) {
    if (filter(record)) names.insert(names.end(), name);
  }
  return names;
}

ObjectNames Ledger::owing(Debt debt) const {
  return select([debt](const Record& record) { return record.debt == debt; });
}

ObjectUses Ledger::ties() const {
  ObjectUses all;
  for (const auto& [name, record] : records_) {
    if (!record.ties.empty()) all[name] = record.ties;
  }
  return all;
}

void Ledger::owe_pull(const ObjectName& name) {
  if (!is_unsent(name)) edit(name).debt = Debt::pull;
}

void Ledger::owe_push(const ObjectName& name, std::uint64_t now_s) {
  if (std::exchange(edit(name).debt, Debt::push) != Debt::push) unsent_at_s_ = now_s;
  edit(name).is_given_up = false;
}

void Ledger::owe_drop(const ObjectName& name, std::uint64_t now_s) {
  owe_push(name, now_s);
  edit(name).is_given_up = true;
  edit(name).is_shared = false;
}

void Ledger::cancel_push(const ObjectName& name) {
  if (!is_unsent(name)) return;
  edit(name).debt = Debt::none;
  edit(name).is_given_up = false;
}

void Ledger::join(std::uint64_t cluster) {
  cluster_ = cluster;
  orphans_.clear();
  for (auto& [name, record] : records_) {
    record.is_shared = false;
    cancel_push(name);
  }
}

void Ledger::expect_move(const ObjectName& name, const std::optional<std::string>& state, std::uint64_t statement) {
  expect(name, statement);
  moving_[name] = state;
}

ObjectChanges Ledger::take_interrupted_moves() { return std::exchange(interrupted_, {}); }

bool Ledger::is_expected_of_another(const ObjectName& name, std::uint64_t statement) const {
  const auto found = expected_.find(name.folded());
  return found != expected_.end() && found->second != 0 && found->second != statement;
}

void Ledger::stop_expecting(const std::function<bool(const ObjectName&)>& filter) {
  std::erase_if(expected_, [&](const auto& expected) { return filter(expected.first); });
  for (ObjectChanges* moves : {&moving_, &interrupted_})
    std::erase_if(*moves, [&](const auto& move) { return !expected_.contains(move.first.folded()); });
}

void Ledger::adopt_orphans(ObjectFamily family, const ObjectNames& present) {
  for (const ObjectName& name : present) {
    if (!orphans_.contains(name.folded())) continue;
    edit(name).is_shared = true;
    owe_pull(name);
  }
  std::erase_if(orphans_, [family](const ObjectName& name) { return name.family() == family; });
}

}  // namespace ndb::objects
