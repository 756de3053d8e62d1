// Requests that change tables, node groups, jobs and nodes: words into a command of the metadata log.
#include <algorithm>

#include "base/text.h"
#include "mgmt/backup_search.h"
#include "mgmt/commands.h"
#include "store/row.h"
#include "text/table.h"

namespace ndb::mgmt {

namespace {

constexpr Time kKnownEverywhere = 2 * kSecond;  // a change that all data nodes must know waits this long
constexpr Time kMetadataLockWait = 10 * kSecond;

NodeId as_node(std::int64_t n) {
  return n < 0 || n > UINT16_MAX ? NodeId{UINT16_MAX}
                                 : static_cast<NodeId>(n);  // the rules refuse an id that no node has
}

// "3 4, 5 6" -> two groups. A word that is not a number empties its list, as in NDB: refused as a wrong number of
// nodes.
std::vector<std::vector<NodeId>> parse_groups(std::string_view text, std::string_view separator) {
  std::vector<std::vector<NodeId>> groups;
  for (std::string_view part : split_words(text, separator)) {
    std::vector<NodeId>& nodes = groups.emplace_back();
    for (std::string_view word : split_words(part)) {
      std::int64_t id = 0;
      if (!parse_number(word, &id)) {
        nodes.clear();
        break;
      }
      nodes.push_back(as_node(id));
    }
  }
  if (groups.empty()) groups.emplace_back();
  return groups;
}

void set_enabled(Context& context, Session& s, const Request& r, bool enabled) {
  if (const Failure f = enabled ? check_reserved_node(context, as_node(r.number("node"))) : Failure{})
    return context.complain(s, r, f);
  change(context, s, r, meta::SetNodeEnabled{as_node(r.number("node")), enabled});
}

void propose_if_drained(Context& context, Waiting& w, const meta::Command& command) {
  if (!context.plane.drains().admit(context.now, command)) return;
  w.kind = Waiting::Kind::change;
  w.id = context.member.propose(context.now, command);
}

// A client repeats its request after schema_busy, and tells its user why it waits.
void propose_when_ready(Context& context, Waiting& w, meta::Command command) {
  w.kind = Waiting::Kind::polled;
  if (!w.lock) propose_if_drained(context, w, command);
  if (w.kind != Waiting::Kind::polled) return;
  w.piece = [&context, &w, command = std::move(command), end = context.now + kMetadataLockWait](Session& asker) {
    if (!w.lock || w.lock->claim.is_granted) {
      propose_if_drained(context, w, command);
      return false;
    }
    const servers::Verdict& verdict = w.lock->verdict;
    if (context.now < end && verdict.state != servers::Verdict::State::refused) return false;
    const std::string obstacle = verdict.reason.empty() ? "an SQL server" : verdict.reason;
    context.complain(asker, w.request,
                     {Error::schema_busy, "a metadata lock is held by " + obstacle + "; wait for it"});
    return true;
  };
}

}  // namespace

void create_nodegroup(Context& context, Session& s, const Request& r) {
  change(context, s, r, meta::CreateGroups{parse_groups(r.text("nodes"), "\n")});
}
void ndb_create_nodegroup(Context& context, Session& s, const Request& r) {
  const auto lowest_id = static_cast<GroupId>(std::clamp<std::int64_t>(r.number("lowest_id"), 0, kNoGroup));
  change(context, s, r, meta::CreateGroups{parse_groups(r.text("nodes"), ","), lowest_id});
}

void drop_nodegroup(Context& context, Session& s, const Request& r) {
  const std::int64_t group = r.number(r.has("ng") ? "ng" : "group");
  if (group < 0 || group >= kNoGroup) {
    context.complain(s, r, {Error::no_such_group, fmt::format("no node group {}", group)});
    return;
  }
  change(context, s, r, meta::DropGroup{static_cast<GroupId>(group)});
}
void ndb_drop_nodegroup(Context& context, Session& s, const Request& r) { drop_nodegroup(context, s, r); }

void enter_single_user(Context& context, Session& s, const Request& r) {
  const std::int64_t id = r.number("nodeId");
  const meta::Node* n = context.seen->node(as_node(id));
  if (n == nullptr || n->type != meta::NodeType::api) {
    context.complain(s, r, {Error::not_an_api_node, fmt::format("node {} is not an API node", id)});
    return;
  }
  for (const auto& [other, node] : context.seen->nodes) {
    if (node.type == meta::NodeType::data && node.state == meta::NodeState::joining) {
      context.complain(s, r, {Error::bad_node_state, fmt::format("node {} is starting", other)});
      return;
    }
  }
  change(context, s, r, meta::SetSingleUser{as_node(id)});
}
void exit_single_user(Context& context, Session& s, const Request& r) { change(context, s, r, meta::SetSingleUser{0}); }

void ndb_create_table(Context& context, Session& s, const Request& r) {
  Result<meta::CreateTable> table = definition_in(context, r);
  if (!table) {
    context.complain(s, r, table.failure());
    return;
  }
  const meta::Table* source = r.has("copy_of") ? context.seen->table(r.text("copy_of")) : nullptr;
  if (source != nullptr) return gather_sizes_of(context, s, r, *source);
  change(context, s, r, std::move(*table));
}
void ndb_alter_table(Context& context, Session& s, const Request& r) {
  const std::string name(r.text("name"));
  const meta::Table* table = context.seen->table(name);
  if (table == nullptr) {
    context.complain(s, r, {Error::no_such_table, "no such table: '" + name + "'"});
    return;
  }
  Result<meta::AlterTable> x = r.bad_bulk ? Failure{Error::bad_definition, "the change is empty or too long"}
                                          : text::parse_change(r.bulk, *table);
  if (x && x->change == meta::AlterTable::Change::add_column) {  // what older rows get must be a value of its type
    meta::Table after = *table;
    after.columns.push_back(x->column);
    after.added++;
    if (auto shape = store::RowShape::make(after); !shape) x = shape.failure();
    if (Failure f = room_for_definitions(context)) x = f;
  }
  if (!x) {
    context.complain(s, r, x.failure());
    return;
  }
  if (x->change == meta::AlterTable::Change::truncate)
    return change(context, s, r, meta::SealTable{x->table, false, true, x->unchecked});
  change(context, s, r, std::move(*x));
}
void ndb_drop_table(Context& context, Session& s, const Request& r) {
  change(context, s, r,
         meta::SealTable{std::string(r.text("name")), r.number("if_exists") != 0, false, r.number("unchecked") != 0,
                         r.number("for_copy") != 0});
}

void ndb_upgrade(Context& context, Session& s, const Request& r) {
  const auto c = context.catalog();
  std::vector<NodeId> old, absent;
  for (const auto& [id, n] : c->nodes) {
    if (n.type == meta::NodeType::api || id == context.options.node || c->feature_level == meta::kNewestLevel) continue;
    const wire::Hello* hello = context.peers.hello_of(context.peers.link_of(id));
    const bool needed = n.type == meta::NodeType::mgm || n.group != kNoGroup || n.state != meta::NodeState::down;
    if (hello == nullptr && needed && !n.disabled) absent.push_back(id);
    if (hello != nullptr && hello->feature_level() < meta::kNewestLevel) old.push_back(id);
  }
  if (old.empty() && absent.empty()) return change(context, s, r, meta::RaiseLevel{meta::kNewestLevel});
  context.complain(s, r,
                   {Error::bad_node_state,
                    old.empty() ? fmt::format("start {} first: every server must show that it runs the new program",
                                              node_list(absent))
                                : fmt::format("restart {} with the new program first", node_list(old))});
}

void ndb_enable_node(Context& context, Session& s, const Request& r) { set_enabled(context, s, r, true); }
void ndb_disable_node(Context& context, Session& s, const Request& r) { set_enabled(context, s, r, false); }

void change(Context& context, Session& s, const Request& r, meta::CommandBody body, std::string bulk,
            meta::Weights room) {
  meta::Command c;
  c.room = std::move(room);
  c.body = std::move(body);
  c.expect_version = static_cast<Version>(std::max<std::int64_t>(r.number("expect_version"), 0));
  if (r.has("request") && !parse_request_id(r.text("request"), &c.request)) {
    context.complain(s, r, {Error::bad_message, "'request' is not made of 32 hexadecimal digits"});
    return;
  }
  const auto provenance = text::parse_provenance(r.text("origin"), r.text("identity"));
  if (!provenance) return context.complain(s, r, provenance.failure());
  c.provenance = *provenance;
  c.lock = std::strtoull(std::string(r.text("lock")).c_str(), nullptr, 16);
  if (r.number("lease") != 0 && !std::holds_alternative<meta::ChangeSqlServers>(c.body)) c.holder = holder_in(r);
  if (r.number("dry_run") != 0) {
    context.answer(s, change_reply(context, r, c.request, meta::dry_run(*context.catalog(), c), bulk));
    return;
  }
  if (!context.plane.started()) {
    context.complain(s, r,
                     {Error::not_leader, "the management servers of the first configuration are not complete yet"});
    return;
  }
  if (context.plane.awaits_level())
    return context.complain(s, r, {Error::not_leader, "no leader has raised the cluster's old feature level yet"});
  Waiting& w = context.wait(s, r, kNever);
  w.bulk = std::move(bulk);
  w.must_publish = r.number("member") == 0 && changes_definitions(c.body, *context.seen);
  if (w.must_publish) w.lock = context.claims.lock_for(c, *context.seen);
  propose_when_ready(context, w, std::move(c));
}

bool answer_again(Context& context, Session& s, const Request& r) {
  meta::RequestId id;
  const bool named = r.number("dry_run") == 0 && parse_request_id(r.text("request"), &id);
  const meta::CommandResult* before = named ? context.seen->outcome_of(id) : nullptr;
  if (before == nullptr) return false;
  Waiting& w = context.wait(s, r, kNever);
  w.kind = Waiting::Kind::seal;
  w.id = id;
  w.must_publish = r.number("member") == 0;
  if (r.command->name == "ndb redefine table") w.bulk = "{}";
  finish_seal(context, w);
  return true;
}

// Each data node decides which clients it admits: the answer comes when all of them know the change.
void finish_waiting(Context& context, Waiting& w, const meta::CommandResult& outcome) {
  const std::string_view command = w.request.command->name;
  if (outcome.error == Error::ok && (command == "enter single user" || command == "exit single user")) {
    w.kind = Waiting::Kind::everywhere;
    w.above = context.catalog()->version;
    w.outcome = outcome;
    w.deadline = context.now + kKnownEverywhere;
    return;
  }
  if (outcome.error == Error::ok && waits_for_backup(w.request)) {
    w.kind = Waiting::Kind::backup;
    w.outcome = outcome;
    return;
  }
  if (await_backup_deletion(context, w, outcome)) return;
  // The outcome may be that of sealing a table, which a later entry replaces.
  if (outcome.changed && (command == "ndb drop table" || command == "ndb alter table" ||
                          command == "ndb drop database" || command == "ndb exchange table")) {
    w.kind = Waiting::Kind::seal;
    return finish_seal(context, w);
  }
  answer_change(context, w, outcome);
}

void finish_seal(Context& context, Waiting& w) {
  const auto c = context.catalog();
  if (c->awaits_seal(w.id)) return;
  const meta::CommandResult* outcome = c->outcome_of(w.id);
  answer_change(context, w, outcome != nullptr ? *outcome : meta::CommandResult{Error::timed_out, {}, {}, false});
}

bool known_everywhere(const Context& context, Version version) {
  return std::all_of(context.seen->nodes.begin(), context.seen->nodes.end(), [&](const auto& n) {
    if (n.second.type != meta::NodeType::data || n.second.state != meta::NodeState::in_sync) return true;
    const control::Leader::Report* report = context.leader.report(n.first);
    return report != nullptr && report->last.version >= version;
  });
}

void answer_change(Context& context, Waiting& w, const meta::CommandResult& outcome) {
  std::string reply = change_reply(context, w.request, w.id, outcome, w.bulk);
  if (const auto publication = w.must_publish ? context.claims.publish(*context.catalog()) : nullptr) {
    w.kind = Waiting::Kind::polled;
    w.piece = [&context, publication, reply = std::move(reply)](Session& asker) {
      if (publication->claim.is_granted) context.answer(asker, reply);
      return publication->claim.is_granted;
    };
    return;
  }
  w.done = true;
  if (Session* s = context.sessions.find(w.link, w.session)) context.answer(*s, reply);
}

// NDB's own changes have their own replies; ours have the keys of PROTOCOL.md, section 3.1.
std::string change_reply(const Context& context, const Request& r, const meta::RequestId& id,
                         const meta::CommandResult& o, const std::string& bulk) {
  const Failure failure{o.error, o.text};
  Reply reply(reply_header(r));
  if (r.command->name == "create nodegroup") {
    reply.key("ng", failure || o.ids.empty() ? std::int64_t{-1} : static_cast<std::int64_t>(o.ids.front()));
    if (failure) reply.key("error_code", static_cast<unsigned>(o.error));
    return reply.failed(failure).done();
  }
  if (r.command->name == "start backup") return backup_reply(r, o);
  if (!r.command->name.starts_with("ndb ")) return Reply(reply_header(r)).failed(failure).done();
  reply.failed(failure);
  reply.key("changed", !failure && o.changed && (r.number("dry_run") == 0) ? 1 : 0);
  if (!failure && r.number("dry_run") != 0) reply.key("would_change", o.changed ? 1 : 0);
  reply.key("version", context.catalog()->version);
  if (!id.none()) reply.key("request", hex_of(id));
  if (!failure && !o.text.empty()) reply.key("text", o.text);
  if (!failure && !o.ids.empty()) {
    const std::string_view name = r.command->name;
    if (name == "ndb create nodegroup") {
      std::string groups;
      for (std::uint64_t g : o.ids) groups += fmt::format("{}{}", groups.empty() ? "" : " ", g);
      reply.key("groups", groups);
    }
    if (name == "ndb create table") reply.key("table", o.ids.front());
    if (name == "ndb start reorg" || name == "ndb redefine table") add_job(context, o.ids.front(), &reply);
    if (name.ends_with(" backup")) reply.key("backup", o.ids.front());
    if (name.ends_with(" config")) reply.key("generation", o.ids.front());
  }
  return bulk.empty() ? reply.done() : reply.done_json(bulk);
}

}  // namespace ndb::mgmt
