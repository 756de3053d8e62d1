#include "replay/event_line.h"

#include "base/text.h"
#include "follow/without_events.h"
#include "meta/names.h"
#include "text/table.h"

namespace ndb::apply {

namespace {

void write_table_event(text::Json& j, const feed::Event& e) {
  if (e.implied) j.member("implied", true);
  if (e.after) text::write_state(j.name("definition"), with_old_rows(e));
  if (e.before) text::write_state(j.name("previous"), e.before);
  if (!e.after || e.newest_number <= e.number) return;
  j.member("newest_event", e.newest_number);
  if (e.newest) text::write_state(j.name("newest"), e.newest);
  if (e.emptied_later) j.member("truncated_later", true);
}

// A line does not say how many columns were added later.
Failure check_parsed(meta::Table t) {
  for (meta::Column& c : t.columns) c.old_rows.reset();
  return check_definition(t);
}

Failure parse_state_into(Bytes json, meta::TableState* state) {
  if (json.empty()) return {};
  auto parsed = text::parse_state(json);
  if (Failure f = parsed ? check_parsed(*parsed->table) : parsed.failure()) return f;
  const std::set<std::uint64_t> distinct(parsed->identity.columns.begin(), parsed->identity.columns.end());
  if (distinct.size() != (*parsed)->columns.size()) return {Error::bad_definition, "two columns have one identity"};
  *state = std::move(*parsed);
  return {};
}

Failure parse_table_event(const Line& line, feed::Event* e) {
  if (Failure f = parse_state_into(line.definition, &e->after)) return f;
  if (Failure f = parse_state_into(line.previous, &e->before)) return f;
  if (Failure f = parse_state_into(line.newest, &e->newest)) return f;
  if (!e->before && !e->after) return {Error::bad_message, "it has no definition"};
  if (e->replaces() && line.change == "rebuild") {
    meta::Table rebuilt = *e->after.table;
    rebuilt.since = line.epoch;
    e->after.table = meta::Definition(std::move(rebuilt));
  }
  if (e->replaces() && line.change != "rebuild" && line.change != "truncate")
    return {Error::bad_message, "its two definitions are of different tables"};
  if (line.newest_event == 0) e->newest = e->after;
  e->newest_number = std::max(line.newest_event, line.event);
  e->implied = line.implied;
  e->emptied_later = line.truncated_later;
  return {};
}

void write_database(text::Json& j, const std::string& prefix, const meta::Database& d) {
  j.member(prefix + "collation", name_of(d.collation));
  if (!d.details.server_collation.empty()) j.member(prefix + "server_collation", d.details.server_collation);
  if (!d.details.comment.empty()) j.member(prefix + "comment", d.details.comment);
}

Failure parse_database(const Line& line, bool previous, std::optional<meta::Database>* database) {
  const meta::DatabaseDetails details{std::string(previous ? line.previous_server_collation : line.server_collation),
                                      std::string(previous ? line.previous_comment : line.comment)};
  if (auto wrong = wrong_details(details); !wrong.empty()) return {Error::bad_message, std::move(wrong)};
  const auto found = meta::collation_named(previous ? line.previous_collation : line.collation);
  if (found) *database = {std::string(line.database), found->collation, false, details};
  return found.failure();
}

Failure parse_storage(const Line& line, meta::ChangeDiskObjects* x) {
  const auto* verb = std::ranges::find(meta::kDiskChanges, line.action);
  if (line.action.empty() || verb == std::end(meta::kDiskChanges))
    return {Error::bad_message, "it has no known action"};
  *x = line.sizes;
  x->change = static_cast<meta::ChangeDiskObjects::Change>(verb - std::begin(meta::kDiskChanges));
  x->name = line.storage;
  x->file = line.file;
  x->logfile_group = line.logfile_group;
  return {};
}

Result<meta::Table> parse_version(Bytes json, std::uint64_t id, Bytes name) {
  auto parsed = text::parse_table(json, true);
  if (!parsed) return parsed.failure();
  parsed->table.id = static_cast<TableId>(id);
  if (!name.empty()) parsed->table.name = name;
  if (Failure f = id != 0 ? check_parsed(parsed->table) : Failure{Error::bad_message, "it has no id"}) return f;
  return std::move(parsed->table);
}

Result<feed::Event> parse_line_without_event(const Line& line) {
  feed::Event e;
  e.epoch = line.epoch;
  if (line.operation == "database") {
    if (Failure f = parse_database(line, false, &e.database_after)) return f;
  } else if (line.operation == "drop") {
    meta::Table gone;
    gone.id = static_cast<TableId>(line.id);
    gone.name = line.table;
    e.before = follow::by_names(gone);
  } else {
    const auto table = parse_version(line.definition, line.id, line.table);
    const auto former = line.former_id != 0 ? parse_version(line.former, line.former_id, {}) : table;
    if (!table || !former) return table ? former.failure() : table.failure();
    return follow::event_of_line(line.epoch, *table, former->id != table->id ? &*former : nullptr);
  }
  return e;
}

}  // namespace

const char* change_of(const feed::Event& e) {
  const std::string_view action = e.storage ? meta::kDiskChanges[static_cast<int>(e.storage->change)] : "";
  if (e.existing) return "exists";
  if (e.storage)
    return action.starts_with("create") ? "create" : action.ends_with("file") || action[0] != 'd' ? "alter" : "drop";
  if (!e.before && !e.database_before) return "create";
  if (!e.after && !e.database_after) return "drop";
  if (e.replaces()) return e.rebuilds() ? "rebuild" : "truncate";
  return e.after && !same_place(*e.before.table, *e.after.table) ? "rename" : "alter";
}

const char* object_of(const feed::Event& e) {
  return e.before || e.after ? "table" : e.storage ? "storage" : "database";
}

std::string name_in(const feed::Event& e) {
  if (e.before || e.after) return (e.after ? e.after : e.before)->name;
  return e.storage ? e.storage->name : (e.database_after ? e.database_after : e.database_before)->name;
}

std::string write_event(const feed::Event& e) {
  text::Json j;
  j.object().member("operation", "definition").member("epoch", e.epoch).member("event", e.number);
  j.member("change", change_of(e)).member(object_of(e), name_in(e));
  if (e.origin.cluster != 0) j.member("origin", hex(e.origin.cluster)).member("origin_event", e.origin.event);
  if (e.before || e.after) write_table_event(j, e);
  if (e.database_after) write_database(j, "", *e.database_after);
  if (e.database_before) write_database(j, "previous_", *e.database_before);
  if (const auto& x = e.storage) {
    j.member("action", meta::kDiskChanges[static_cast<int>(x->change)]);
    if (!x->file.empty()) j.member("file", x->file);
    if (!x->logfile_group.empty()) j.member("logfile_group", x->logfile_group);
    for (const auto& [name, member] : meta::kDiskSizes) {
      if ((*x).*member != 0) j.member(name, (*x).*member);
    }
  }
  return j.end_object().text();
}

Result<feed::Event> parse_event(const Line& line) {
  if (line.epoch == 0) return {Error::bad_message, "it has no epoch"};
  if (line.operation != "definition") return parse_line_without_event(line);
  feed::Event e;
  e.number = line.event;
  e.epoch = line.epoch;
  e.existing = line.change == "exists";
  e.origin = {std::strtoull(std::string(line.origin).c_str(), nullptr, 16), line.origin_event};
  Failure f;
  if (!line.table.empty()) {
    f = parse_table_event(line, &e);
  } else if (!line.database.empty()) {
    if (line.change != "drop") f = parse_database(line, false, &e.database_after);
    if (!f && (line.change == "drop" || line.change == "alter")) f = parse_database(line, true, &e.database_before);
  } else {
    f = parse_storage(line, &e.storage.emplace());
  }
  if (f) return f;
  return e;
}

}  // namespace ndb::apply
