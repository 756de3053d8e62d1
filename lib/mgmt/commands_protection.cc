// What operators expect of backups, and what archivers and tools have found (meta/protection.h).
#include "mgmt/commands.h"
#include "mgmt/restore_points.h"
#include "view/json_records.h"
#include "wire/records.h"

namespace ndb::mgmt {
namespace {

using NoteKind = meta::ProtectionNote::Kind;

constexpr std::size_t kNoteBytesMax = std::size_t{1} << 18;  // of its JSON
constexpr std::int64_t kStoppedAndNoted = 2;  // by another server, so a second note could end another archiver

// An archiver needs this right anyway, and so does a tool that reads a backup.
Failure check_reader(const Session& s) {
  if (!s.identity || s.identity->has(env::Right::read, "")) return {};
  return {Error::not_authorised, s.identity->lacks(env::Right::read) + " on all tables"};
}

Result<meta::ProtectionNote> parse_note(const Context& context, const Request& r) {
  const Failure unreadable{Error::bad_message, "the note cannot be read"};
  if (r.bad_bulk || r.bulk.size() > kNoteBytesMax) return unreadable;
  const auto told = view::parse_record<view::ClusterNote>(r.bulk);
  if (!told) return unreadable;
  if (told->cluster != hex(context.seen->cluster_id)) return {Error::wrong_cluster, "this concerns another cluster"};
  if (told->note.kind == NoteKind::rehearsal) {  // an older member could not decode the entry
    if (Failure failure = level_needed(*context.seen, meta::kLevelWithRehearsals)) return failure;
  }
  Writer encoded;  // every member of the log must be able to decode it
  meta::encode(encoded, told->note);
  Reader reader(encoded.view());
  meta::ProtectionNote note;
  meta::decode(reader, &note);
  if (!reader.done()) return unreadable;
  return note;
}

void propose_note(Context& context, Session& s, const Request& r, meta::ProtectionNote note) {
  note.archiver.reported_s = context.now_s();
  if (note.kind == NoteKind::rehearsal) note.rehearsal.time_s = context.now_s();
  change(context, s, r, meta::NoteProtection{std::make_shared<const meta::ProtectionNote>(std::move(note))});
}

view::ArchiverState reported_state(const Request& r) {
  const auto text = [&](const char* key) { return std::string(r.text(key)); };
  const auto seconds = [&](const char* key) {
    return static_cast<std::uint64_t>(std::clamp<std::int64_t>(r.number(key), 0, INT32_MAX));
  };
  return {text("directory"),    text("host"),   text("remote"), seconds("lag_s"), seconds("behind_s"), 0,
          r.number("gap") != 0, text("trouble")};
}

meta::ProtectionNote note_of(const Context& context, const view::ArchiverState& state, bool has_stopped) {
  meta::ProtectionNote note{has_stopped ? NoteKind::archiver_stops : NoteKind::archiver_runs};
  meta::Archiver& archiver = note.archiver;
  archiver.directory = meta::name_of_place(state.directory);
  archiver.host = state.host;
  archiver.remote = meta::name_of_place(state.remote);
  archiver.lag_s = state.lag_s;
  archiver.current_ms = (static_cast<std::uint64_t>(context.now_s()) - state.behind_s) * 1000;
  archiver.has_gap = state.has_gap;
  archiver.trouble = state.trouble;
  return note;
}

}  // namespace

view::Recovery recovery_of(const Context& context) {
  view::Recovery seen{context.archivers.states(context.now), context.backups.backup(), context.backups.missing_parts()};
  seen.copied_parts = context.backups.copied_parts();
  seen.sole_holders = context.backups.sole_holders(context.now);
  return judge_recovery(*context.seen, context.now_s(), std::move(seen));
}

// From `archive stop`.
void ndb_report_archiver(Context& context, Session& s, const Request& r) {
  if (Failure failure = check_reader(s)) return context.complain(s, r, failure);
  const bool has_stopped = r.number("stopped") != 0;
  if (!has_stopped && r.text("cluster") != hex(context.seen->cluster_id))
    return context.complain(s, r, {Error::wrong_cluster, "this is the archiver of another cluster"});
  const view::ArchiverState state = reported_state(r);
  if (has_stopped) {
    if (Failure failure = context.archivers.forget(state.directory)) return context.complain(s, r, failure);
  }
  if (r.number("stopped") != kStoppedAndNoted) return propose_note(context, s, r, note_of(context, state, has_stopped));
  context.answer(s, Reply(reply_header(r)).ok().done());
}

void ndb_get_protection(Context& context, Session& s, const Request& r) {
  const meta::Catalog& c = *context.seen;
  const view::KnownProtection known{hex(c.cluster_id), c.version, protection_of(c)};
  context.answer(s, Reply(reply_header(r)).ok().done_json(view::json_of_record(known)));
}

void ndb_note_protection(Context& context, Session& s, const Request& r) {
  if (Failure failure = check_reader(s)) return context.complain(s, r, failure);
  const auto note = parse_note(context, r);
  if (!note) return context.complain(s, r, note.failure());
  if (note->kind == NoteKind::expectation)
    return context.complain(s, r, {Error::bad_message, "an expectation needs 'ndb expect backups'"});
  propose_note(context, s, r, *note);
}

void ndb_expect_backups(Context& context, Session& s, const Request& r) {
  const auto note = parse_note(context, r);
  if (!note) return context.complain(s, r, note.failure());
  propose_note(context, s, r, {NoteKind::expectation, note->expectation});
}

}  // namespace ndb::mgmt
