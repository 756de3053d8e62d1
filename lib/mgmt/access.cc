#include "mgmt/access.h"

#include "meta/rights.h"
#include "mgmt/commands.h"
#include "text/table.h"

namespace ndb::mgmt {

namespace {
constexpr std::size_t kAuditedBytesMax = 1024;  // of a request, and of its result
constexpr int kRefusalsAudited = 60;            // of one certificate, in a minute
}  // namespace

// Also those that a change gives a name to, or constrains with a new foreign key.
std::vector<meta::Table> Access::tables_of(const Request& r) const {
  const meta::Catalog& c = *context_.seen;
  std::vector<meta::Table> tables;
  const auto add = [&](std::string_view name) {
    const meta::Table* t = c.table(name);
    t != nullptr ? take_name(&tables.emplace_back(), *t) : place_by_name(c.databases, name, &tables.emplace_back());
  };
  if (r.command->name == "ndb rename tables") {
    const auto renames = text::parse_renames(r.bulk).value_or();
    for (const meta::RenameTables::Pair& pair : renames.pairs) {
      // An earlier pair may have given the table this name, and has been checked for it.
      const auto gave_it = [&](const meta::Table& t) { return t.name == pair.table; };
      if (std::ranges::none_of(tables, gave_it)) add(pair.table);
      tables.emplace_back().name = pair.new_name;
      tables.back().database = pair.database;
    }
    return tables;
  }
  if (r.has("name")) {
    add(r.text("name"));
    const auto change = text::parse_change(r.bulk, {});
    if (!change || change->change != meta::AlterTable::Change::rename_table) return tables;
    tables.emplace_back().name = change->new_name;
    tables.back().database = change->database;
    return tables;
  }
  const auto parsed = text::parse_table(r.bulk).value_or();
  const meta::Table& t = parsed.table;
  const meta::Table* now = c.table(r.has("from") ? r.text("from") : t.name);
  if (r.has("from")) add(r.text("from"));
  if (now != nullptr && (!r.has("from") || same_place(*now, t))) {
    add(t.name);
  } else {
    place(&tables.emplace_back(), t.database, own_name(t));
    if (!t.local_name.empty()) tables.emplace_back().name = t.name;
  }
  for (const meta::ForeignKey& key : t.foreign) {
    if (now == nullptr || std::ranges::count(now->foreign, key) == 0) add(key.parent);
  }
  return tables;
}

Failure Access::begin(Session& s, Request& r) {
  const env::Right right = r.command->right;
  const auto forbidden = [&](const std::string& where) {
    s.audited = r.command->name;
    return Failure{Error::not_authorised, s.identity->lacks(right) + where};
  };
  if (s.identity && !s.identity->has(right)) return forbidden({});
  if (right != env::Right::schema && right != env::Right::operate) return {};
  std::string details;
  if (right == env::Right::schema && r.has("database")) {
    const std::string database(r.text("database"));
    if (s.identity && !s.identity->has(right, database, "")) return forbidden(" on database '" + database + "'");
    details = " database=" + database;
  } else if (right == env::Right::schema) {
    for (const meta::Table& t : tables_of(r)) {
      if (s.identity && !has_right(*s.identity, right, t)) return forbidden(" on table '" + t.name + "'");
      details += " table=" + t.name;
    }
  }
  if (r.number("dry_run") != 0 || r.command->name == "ndb audit" || r.command->name == "get nodeid") return {};
  for (const auto& [key, value] : r.values) {
    if (right == env::Right::schema || key.starts_with("Content-") || key == "request" || key == "recipient" ||
        key.find("password") != std::string::npos)
      continue;
    details += fmt::format(" {}={}", key, value);
  }
  s.audited = std::string(r.command->name) + details;
  if (s.identity) r.values["who"] = s.identity->name;
  return {};
}

void Access::finish(Session& s, std::string_view answer) {
  constexpr std::string_view kResult = "\nresult: ";
  const std::string what = std::exchange(s.audited, {}).substr(0, kAuditedBytesMax);
  if (what.empty() || answer.find("\nresult: Ok\nchanged: 0\n") != std::string_view::npos) return;
  const std::size_t at = answer.find(kResult);
  std::string_view result = at == std::string_view::npos ? "unknown" : answer.substr(at + kResult.size());
  result = result.substr(0, std::min(result.find('\n'), kAuditedBytesMax));
  const bool refused = !answer.empty() && result != "Ok";  // a change whose sender has left may still be made
  if (refused && s.identity && s.identity->restricted() && !audits_refusal(s.identity->name)) return;
  if (s.identity && result == "Ok")
    context_.log.add(env::Severity::info, kInfo, 0, fmt::format("'{}': {}", s.identity->name, what));
  if (context_.options.audit_log == nullptr) return;
  Json j;
  j.object()
      .member("when_s", context_.now_s())
      .member("who", s.identity ? s.identity->name : "")
      .member("address", s.address);
  context_.options.audit_log->add(
      j.member("server", context_.options.node).member("what", what).member("result", result).end_object().text());
}

// Refusals cost their sender nothing, so they must not fill the disk or push older records out.
bool Access::audits_refusal(const std::string& name) {
  if (context_.now >= forget_refusals_) {
    refusals_.clear();
    forget_refusals_ = context_.now + 60 * kSecond;
  }
  return ++refusals_[name] <= kRefusalsAudited;
}

void ndb_audit(Context& context, Session& s, const Request& r) {
  AuditLog* log = context.options.audit_log;
  context.answer(
      s,
      Reply(reply_header(r)).ok().done_text(log == nullptr ? "\n" : log->tail(limits::kTextBulkBytesMax / 2) + "\n"));
}

}  // namespace ndb::mgmt
