#include "objects/table_triggers.h"

#include "base/text.h"
#include "client/reads/snapshot.h"
#include "client/retry.h"
#include "client/table_lock.h"
#include "compat/mariadb_tokens.h"
#include "compat/object_state.h"
#include "meta/names.h"
#include "objects/store.h"
#include "objects/table_identity.h"

namespace ndb::objects {
namespace {

constexpr Time kNotePatience = 5 * kSecond;

meta::TriggerEvents event_called(std::string_view word) {
  if (same_name(word, "INSERT")) return meta::kOnInsert;
  if (same_name(word, "UPDATE")) return meta::kOnUpdate;
  return same_name(word, "DELETE") ? meta::kOnDelete : meta::TriggerEvents{0};
}

// The answer is the version of a catalog that has it.
Result<Version> propose_note(client::Cluster& cluster, const meta::NoteTriggers& note) {
  Writer body;
  encode(body, note);
  const Result<std::string> answer = ask_any_node(cluster, kControl, wire::Type::note_triggers, body.view());
  if (!answer) return answer.failure();
  return Reader(*answer).u64();
}

enum class Subject : std::uint8_t { sure, possible, other };

// Whether the table that a trigger's row names is still its own.
Result<Subject> judge_subject(client::Cluster& cluster, const meta::Catalog& catalog, const meta::Table* named,
                              std::uint64_t identity) {
  if (named == nullptr) return Subject::other;
  if (identity == 0 || is_time(identity)) return Subject::sure;
  const Result<KnownIdentity> own = identity_of(cluster, catalog, *named);
  if (!own) return own.failure();
  if (own->table == identity) return Subject::sure;
  return own->is_journal_cut && lacks_claim_to(identity, *named, catalog) ? Subject::other : Subject::possible;
}

Failure enforce_note(client::Cluster& cluster, const meta::NoteTriggers& note) {
  Version version = 0;
  return client::Retry(cluster, kNotePatience).also(client::Remedy::wait_for_cluster).run([&]() -> Failure {
    const Result<Version> noted = version != 0 ? Result<Version>(version) : propose_note(cluster, note);
    if (noted) version = *noted;
    if (noted && client::TableLocker(cluster).all_workers_know(version)) return {};
    cluster.refresh();  // a node may have left
    return noted ? Failure{Error::not_ready, "a data node has not heard of the trigger"} : noted.failure();
  });
}

Result<TableEvents> read_stored_triggers(client::Cluster& cluster, const meta::Catalog& catalog) {
  TableEvents tables;
  const auto table = cluster.known_table(ObjectStore::definition(ObjectStore::Of::objects).name);
  if (!table) return table.failure();
  if (!ObjectStore::is_in(ObjectStore::Of::objects, table->definition())) return tables;
  auto snapshot = cluster.snapshot();
  auto rows = snapshot ? snapshot->scan(*table) : snapshot.failure();
  for (Bytes image;;) {
    const Result<bool> more = rows ? rows->next(&image) : rows.failure();
    if (!more) return more.failure();
    if (!*more) return tables;
    const auto [name, value] = ObjectStore::object_in(table->shape(), image);
    if (name.family() != kTriggers || value.is_null()) continue;
    std::string state;
    if (Failure failure = snapshot->read_value(*table, value, [&](Bytes piece) { state += piece; })) return failure;
    const meta::Table* named = catalog.table(subject_of(name, state).table_in_cluster());
    const std::uint64_t identity = ObjectStore::written_in(table->shape(), image);
    const Result<Subject> subject = judge_subject(cluster, catalog, named, identity);
    if (!subject) return subject.failure();
    if (*subject != Subject::other) add_trigger(name, state, catalog, &tables);
    if (*subject == Subject::sure) continue;
    // Any table may be its own under a new name, which only an SQL server will write into the row.
    for (const auto& [id, note] : catalog.triggered.all()) tables[id] |= note.events;
  }
}

}  // namespace

// The head of the definition ends before ON. The three words are reserved, so no unquoted name is one of them.
meta::TriggerEvents events_of_trigger(Bytes state) {
  Reader r(state);
  const std::string head = compat::take_row(r)["head"];
  meta::TriggerEvents events = 0;
  compat::MariaDbTokens tokens(head, {.ansi_quotes = true});
  for (auto token = tokens.next(); !token.text.empty(); token = tokens.next()) events |= event_called(token.text);
  return events != 0 ? events : meta::kOnAnyWrite;
}

void add_trigger(const ObjectName& name, Bytes state, const meta::Catalog& catalog, TableEvents* tables) {
  if (name.family() != kTriggers) return;
  const meta::Table* t = catalog.table(subject_of(name, state).table_in_cluster());
  if (t != nullptr && t->owner == 0) (*tables)[t->id] |= events_of_trigger(state);
}

TableEvents differences(TableEvents wanted, const meta::TriggeredTables& noted) {
  for (const auto& [table, note] : noted.all()) wanted.try_emplace(table);
  std::erase_if(wanted, [&](const auto& entry) { return noted.of(entry.first).events == entry.second; });
  return wanted;
}

bool lacks_claim_to(std::uint64_t identity, const meta::Table& t, const meta::Catalog& catalog) {
  if (identity == 0 || is_time(identity) || catalog.feature_level < meta::kLevelWithTriggerNotes) return false;
  return catalog.triggered.of(t.id).events == 0 && catalog.table(meta::kApplyStatus) == nullptr;
}

Failure note_triggers(client::Cluster& cluster, const TableEvents& tables, Version seen) {
  for (auto next = tables.begin(); next != tables.end();) {
    meta::NoteTriggers note{{}, seen};
    for (; next != tables.end() && note.tables.size() < meta::NoteTriggers::kTablesMax; ++next)
      note.tables.insert(*next);
    if (Failure failure = enforce_note(cluster, note)) return failure;
  }
  return {};
}

Failure note_stored_triggers(client::Cluster& cluster) {
  cluster.refresh();
  const auto catalog = cluster.catalog();
  if (catalog->feature_level < meta::kLevelWithTriggerNotes) return {};
  if (!ObjectStore::exists(ObjectStore::Of::objects, *catalog)) return {};
  TableEvents wanted;
  Failure failure = client::Retry(cluster, kNotePatience).all_temporary().run([&] {
    Result<TableEvents> stored = read_stored_triggers(cluster, *catalog);
    if (stored) wanted = std::move(*stored);
    return stored.failure();
  });
  if (failure) return failure;
  return note_triggers(cluster, differences(std::move(wanted), catalog->triggered), catalog->version);
}

}  // namespace ndb::objects
