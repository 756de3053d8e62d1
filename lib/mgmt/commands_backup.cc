// Backups: those of NDB's clients, and our own.
#include <algorithm>

#include "control/backups.h"
#include "control/live.h"
#include "meta/backup_order.h"
#include "mgmt/backup_search.h"
#include "mgmt/commands.h"
#include "text/table.h"

namespace ndb::mgmt {

namespace {

constexpr std::int64_t kWaitStarted = 1, kWaitCompleted = 2;  // `completed` of NDB's `start backup`

bool is_encrypted(const meta::Catalog& c, const meta::Backup& b) {
  return !b.options.recipient.empty() || std::ranges::any_of(b.writers, [&](const auto& writer) {
    return c.node(writer.first) != nullptr && control::LiveValues().settings(c, writer.first).encrypted_files;
  });
}

void write_backup(Json& j, const Context& context, const meta::Backup& b) {
  const meta::Catalog& c = *context.seen;
  wire::BackupProgress p;
  if (b.running()) p = control::Backups::progress(c, b, context.leader);
  std::uint64_t expected = 0;  // rows, roughly: what the writers have as primaries
  for (const auto& [node, incarnation] : b.writers) {
    if (const control::Leader::Report* r = context.leader.report(node)) expected += r->last.rows;
  }
  j.object().member("id", b.id).member("state", meta::name_of(b.state)).member("attempt", b.attempt);
  j.member("epoch", b.epoch).member("started_s", b.started_s).member("ended_s", b.ended_s);
  j.member("rows", b.running() ? p.rows : b.rows).member("changes", b.running() ? p.changes : b.changes);
  j.member("bytes", b.running() ? p.bytes : b.bytes);
  const std::uint64_t percent =
      !b.running() || expected == 0 ? 100 : std::min<std::uint64_t>(99, p.rows * 100 / expected);
  j.member("percent", b.running() ? percent : std::uint64_t{b.state == meta::BackupState::failed ? 0u : 100u});
  j.member("encrypted", is_encrypted(c, b)).member("directory", b.options.directory);
  j.member("partial", !b.tables.empty()).name("tables").array();
  for (const TableId id : b.tables) {
    const meta::Table* t = c.table(id);
    if (t != nullptr && t->owner == 0) j.value(t->name);
  }
  j.end_array().name("gone_tables").array();
  for (const TableId id : b.tables) {
    if (c.table(id) == nullptr) j.value(id);
  }
  j.end_array().name("nodes").array();
  for (const auto& [node, incarnation] : b.writers) j.value(node);
  j.end_array().member("error", static_cast<unsigned>(b.error)).member("detail", b.detail).end_object();
}

// A node with encrypted files also encrypts its part of every backup.
Failure check_encryption(const meta::Catalog& c, const meta::StartBackup& x) {
  if (!x.options.recipient.empty()) return {};
  for (const auto& [id, node] : c.nodes) {
    if (node.type != meta::NodeType::data) continue;
    const config::Settings settings = control::LiveValues().settings(c, id);
    if (settings.require_encrypted_backup && !settings.encrypted_files)
      return {Error::illegal_change, "RequireEncryptedBackup is set; use 'ndb-mgm backup start --encrypt'"};
  }
  return {};
}

Failure parse(const Request& r, meta::StartBackup* x) {
  const std::int64_t id = r.number("backup");
  if (id < 0) return {Error::bad_definition, "the id of a backup is not negative"};
  x->backup = static_cast<std::uint64_t>(id);
  x->options.directory = r.text("directory");
  x->options.compress = r.number("compress", 1) != 0;
  if (!base64_decode(r.text("recipient"), &x->options.recipient))
    return {Error::bad_definition, "'recipient' is not base64"};
  if (r.has("table")) x->tables = {std::string(r.text("table"))};
  if (r.bad_bulk) return {Error::bad_message, "the list of tables cannot be read"};
  if (r.bulk.empty()) return {};
  auto names = text::parse_names(r.bulk);
  if (!names) return names.failure();
  x->tables = std::move(*names);
  return {};
}

}  // namespace

void ndb_start_backup(Context& context, Session& s, const Request& r) {
  meta::StartBackup x;
  if (Failure f = parse(r, &x)) return context.complain(s, r, f);
  if (Failure f = check_encryption(*context.seen, x)) return context.complain(s, r, f);
  x.now_s = context.now_s();
  start_unused_backup(context, s, r, std::move(x));
}

void ndb_abort_backup(Context& context, Session& s, const Request& r) {
  auto id = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("backup"), 0));
  const meta::Backup* running = context.seen->running_backup();
  if (id == 0 && running == nullptr) return context.complain(s, r, {Error::no_such_backup, "no backup is running"});
  meta::EndBackup x;
  x.backup = id != 0 ? id : running->id;
  x.error = Error::cancelled;
  x.detail = "aborted by the operator";
  x.now_s = context.now_s();
  change(context, s, r, std::move(x));
}

void ndb_remove_backup(Context& context, Session& s, const Request& r) {
  change(context, s, r, meta::RemoveBackup{static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("backup"), 0))});
}

std::string backups_json(const Context& context, std::size_t most) {
  Json j;
  j.object().member("format_version", 1).name("backups").array();
  const std::vector<const meta::Backup*> all = meta::backups_by_age(*context.seen);
  for (auto i = all.rbegin(); i != all.rend() && most > 0; ++i, --most) write_backup(j, context, **i);
  return j.end_array().end_object().text();
}

void ndb_list_backups(Context& context, Session& s, const Request& r) {
  context.answer(s, Reply(reply_header(r)).ok().done_json(backups_json(context, SIZE_MAX)));
}

// For a restore, which writes the rows of shared objects itself.
void ndb_publish_objects(Context& context, Session& s, const Request& r) {
  std::string reply = Reply(reply_header(r)).ok().done();
  const auto publication = context.claims.publish(*context.catalog(), true);
  if (!publication) return context.answer(s, reply);
  Waiting& w = context.wait(s, r, kNever);
  w.kind = Waiting::Kind::polled;
  w.piece = [&context, publication, reply = std::move(reply)](Session& asker) {
    if (publication->claim.is_granted) context.answer(asker, reply);
    return publication->claim.is_granted;
  };
}

// --- NDB's

void start_backup(Context& context, Session& s, const Request& r) {
  if (!r.text("encryption_password").empty()) {
    context.answer(s, Reply(reply_header(r))
                          .key("result", "1307-an encrypted backup is started with 'ndb-mgm backup start --encrypt'")
                          .done());
    return;
  }
  if (r.number("backuppoint") != 0) {
    context.answer(s, Reply(reply_header(r))
                          .key("result", "3001-a backup here is the cluster at its end: leave out SNAPSHOTSTART")
                          .done());
    return;
  }
  meta::StartBackup x;
  if (const Failure f = check_encryption(*context.seen, x))
    return context.answer(s, Reply(reply_header(r)).key("result", "1307-" + f.sentence()).done());
  x.backup = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("backupid"), 0));
  x.now_s = context.now_s();
  start_unused_backup(context, s, r, std::move(x));
}

void abort_backup(Context& context, Session& s, const Request& r) {
  meta::EndBackup x;
  x.backup = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("id"), 0));
  x.error = Error::cancelled;
  x.detail = "aborted by the operator";
  x.now_s = context.now_s();
  change(context, s, r, std::move(x));
}

// `start backup` with `completed: 2` is answered when the backup has ended.
bool waits_for_backup(const Request& r) {
  return r.command->name == "start backup" && r.number("completed") == kWaitCompleted;
}

void finish_backup(Context& context, Waiting& w) {
  const auto b = context.seen->backup_jobs.find(w.outcome.ids.front());
  if (b != context.seen->backup_jobs.end() && b->second.running()) return;
  if (b == context.seen->backup_jobs.end() || b->second.state == meta::BackupState::failed) {
    w.outcome.error = Error::cancelled;
    w.outcome.text = b == context.seen->backup_jobs.end() ? "the backup is gone" : b->second.detail;
  }
  answer_change(context, w, w.outcome);
}

std::string backup_reply(const Request& r, const meta::CommandResult& o) {
  Reply reply(reply_header(r));
  reply.failed({o.error, o.text});
  if (o.error == Error::ok && r.number("completed") >= kWaitStarted && !o.ids.empty()) reply.key("id", o.ids.front());
  return reply.done();
}

}  // namespace ndb::mgmt
