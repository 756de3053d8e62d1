// Requests about the session itself.
#include <fmt/chrono.h>

#include <algorithm>
#include <tuple>

#include "base/text.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

std::string answer_stranger(NodeId server, std::string_view command) {
  Reply reply(command == "get version" ? "version" : std::string(command) + " reply");
  if (command == "set clientversion" || command == "check connection") return reply.ok().done();
  if (command == "get mgmd nodeid") return reply.line(fmt::format("nodeid:{}", server)).done();
  if (command != "get version") return {};
  reply.key("id", text::kTextVersion)
      .key("major", 8)
      .key("minor", 4)
      .key("build", 8)
      .key("string", text::kTextVersionWords);
  return reply.key("mysql_major", 8).key("mysql_minor", 4).key("mysql_build", 8).done();
}

void get_version(Context& context, Session& s, const Request& r) {
  context.answer(s, answer_stranger(context.options.node, r.command->name));
}

void set_client_version(Context& context, Session& s, const Request& r) {
  s.client_version = static_cast<std::uint32_t>(r.number("major") << 16 | r.number("minor") << 8 | r.number("build"));
  context.answer(s, Reply(reply_header(r)).ok().done());
}

void check_connection(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  reply.ok();
  const bool knows_catalog = context.core.is_current() && !context.core.has_old_catalog();
  if (r.command->name.starts_with("ndb ") && knows_catalog) reply.key("single_user", context.seen->single_user);
  context.answer(s, reply.done());
}

void get_mgmd_nodeid(Context& context, Session& s, const Request& r) {
  context.answer(s, answer_stranger(context.options.node, r.command->name));
}

void get_session_id(Context& context, Session& s, const Request& r) {
  context.answer(s, Reply(reply_header(r)).key("id", s.number).done());
}

void get_session(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const auto number = static_cast<std::uint64_t>(r.number("id"));
  for (const auto& [link, other] : context.sessions.all()) {
    if (other->number != number || number == 0) continue;
    reply.key("id", number).key("m_stopSelf", 0).key("m_stop", other->ending ? 1 : 0);
    reply.key("parser_buffer_len", other->reader.unread()).key("parser_status", 0);
    context.answer(s, reply.done());
    return;
  }
  context.answer(s, reply.key("id", 0).done());
}

// There may be thousands: calls `visit` for those from *next on that one step has time for. True: that was all.
template <class Visit>
static bool visit_sessions(const Context& context, env::LinkId* next, Visit visit) {
  constexpr int kAtOnce = 512;
  auto at = context.sessions.all().lower_bound(*next);
  for (int n = 0; n < kAtOnce && at != context.sessions.all().end(); n++, ++at) visit(*at->second);
  if (at == context.sessions.all().end()) return true;
  *next = at->first;
  return false;
}

void list_sessions(Context& context, Session& s, const Request& r) {
  answer_in_pieces(context, s, r, [&context, next = env::LinkId{0}](Session& to) mutable {
    const bool all = visit_sessions(context, &next, [&](const Session& other) {
      context.out->link(to.link).raw(
          fmt::format("session: {0}\nsession.{0}.m_stopSelf: 0\nsession.{0}.m_stop: 0\nsession.{0}.address: {1}\n",
                      other.number, other.address));
    });
    if (all) context.answer(to, "\n");
    return all;
  });
}

void purge_stale_sessions(Context& context, Session& s, const Request& r) {
  context.node_ids.release_others(s.number);
  context.answer(s, Reply(reply_header(r)).ok().done());
}

void end_session_request(Context& context, Session& s, const Request& r) {
  context.answer(s, Reply(reply_header(r)).done());
  s.ending = true;
  context.out->close(s.link);
}

void bye(Context& context, Session& s, const Request&) {
  s.ending = true;
  context.out->close(s.link);
}

void start_tls(Context& context, Session& s, const Request& r) {
  context.answer(s, Reply(reply_header(r))
                        .key("result", s.identity ? "Already Connected" : "this server has no TLS certificate")
                        .done());
}

void list_certs(Context& context, Session& s, const Request& r) {
  answer_in_pieces(
      context, s, r, [&context, reply = Reply(reply_header(r)), next = env::LinkId{0}](Session& to) mutable {
        const bool all = visit_sessions(context, &next, [&](const Session& other) {
          if (!other.identity) return;
          reply.key("session", other.number).key("address", other.address.substr(0, other.address.rfind(':')));
          reply.key("serial", other.identity->serial).key("name", other.identity->name);
          reply.key("expires", fmt::format("{:%d-%b-%Y}", fmt::gmtime(other.identity->expires_s)));
        });
        if (all) context.answer(to, reply.done());
        return all;
      });
}

// Either all sessions have TLS, or none.
void get_tls_stats(Context& context, Session& s, const Request& r) {
  const std::uint64_t opened = context.sessions.opened(), open = context.sessions.all().size(),
                      failed = context.out->handshakes_failed;
  Reply reply(reply_header(r));
  reply.key("accepted", opened + failed).key("upgraded", s.identity ? opened : 0).key("current", open);
  context.answer(s, reply.key("tls", s.identity ? open : 0).key("authfail", failed).done());
}

// The session ends here and the link continues as one of Peers: everything behind the request is frames.
void transporter_connect(Context& context, Session& s, const Request&) {
  const env::LinkId link = s.link;
  if (s.arrived == 0 || s.reader.unread() > s.arrived) {  // sent while an answer was under way: it cannot be cut here
    s.ending = true;
    context.out->close(link);
    return;
  }
  context.out->upgrade(link, s.arrived - s.reader.unread());
  const std::string address = s.address;
  context.sessions.close(link);
  context.peers.adopt(context.now, link, address);
}

}  // namespace ndb::mgmt
