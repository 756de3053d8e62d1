#include "mgmt/web.h"

#include <algorithm>

#include "env/limits.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {
constexpr Time kPageFresh = 200 * kMillisecond;
constexpr std::string_view kPlain = "text/plain; charset=utf-8";
}  // namespace

bool Web::on_event(const env::Event& event) {
  if (event.kind == env::EventKind::link_up && event.text && event.tag == kWebTag) {
    open(event.link);
    return true;
  }
  const auto i = links_.find(event.link);
  if (i == links_.end()) return false;
  if (event.kind == env::EventKind::link_down) links_.erase(i);
  if (event.kind == env::EventKind::text) {
    i->second.reader.feed(event.data);
    serve(event.link, i->second);
  }
  return true;
}

void Web::open(env::LinkId id) {
  const auto open = std::count_if(links_.begin(), links_.end(), [](const auto& l) { return !l.second.closing; });
  if (static_cast<std::size_t>(open) >= limits::kWebLinksMax) {
    auto oldest = links_.end();
    for (auto i = links_.begin(); i != links_.end(); ++i) {
      if (!i->second.closing && (oldest == links_.end() || i->second.since < oldest->second.since)) oldest = i;
    }
    close(oldest->first, oldest->second);
  }
  links_[id].since = context_.now;
}

void Web::close(env::LinkId id, Link& link) {
  link.closing = true;
  context_.out->close(id);
}

// Answers the next request, unless the answer before it is still on its way.
void Web::serve(env::LinkId id, Link& link) {
  if (link.closing || link.ends || context_.out->backlog(id) > 0) return;
  HttpRequest request;
  int status = 0;
  switch (link.reader.next(&request, &status)) {
    case HttpReader::Got::nothing:
      return;
    case HttpReader::Got::broken:
      context_.out->link(id).raw(http_bytes({status, kPlain, "this is no request for a page\n"}, true));
      return close(id, link);
    case HttpReader::Got::request:
      break;
  }
  link.since = context_.now;
  // Without certificates, a visitor may be somebody who cannot reach the data nodes.
  const auto visitor = context_.out->identity(id);
  const bool shows_keys = visitor && visitor->has(env::Right::read, "");
  context_.out->link(id).raw(http_bytes(answer(request, shows_keys), request.close, request.method == "HEAD"));
  link.ends = request.close;
}

HttpAnswer Web::answer(const HttpRequest& r, bool shows_keys) {
  if (r.method != "GET" && r.method != "HEAD") return {405, kPlain, "pages can only be read\n"};
  if (!context_.core.is_current()) return {503, kPlain, "this server has just started\n"};
  const bool openmetrics = r.accept.find("application/openmetrics-text") != std::string::npos;
  if (r.path != "/metrics" && r.path != "/") return {404, kPlain, "there are two pages: / and /metrics\n"};
  const Page& p = page(r.path, openmetrics, shows_keys);
  return {200, p.type, p.body};
}

const Web::Page& Web::page(const std::string& path, bool openmetrics, bool shows_keys) {
  Page& p = pages_[path + (openmetrics ? "+" : "") + (shows_keys ? " keys" : "")];
  if (!p.body.empty() && context_.now - p.made < kPageFresh) return p;
  p.made = context_.now;
  if (path == "/metrics") {
    p.type = openmetrics ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                         : "text/plain; version=0.0.4; charset=utf-8";
    p.body = metrics_page(context_, openmetrics ? Exposition::openmetrics : Exposition::text);
  } else {
    p.type = "text/html; charset=utf-8";
    p.body = status_page(context_, shows_keys);
  }
  return p;
}

void Web::step() {
  for (auto& [id, link] : links_) {
    if (link.closing) continue;
    const bool sent = context_.out->backlog(id) == 0;
    if (context_.now - link.since > limits::kWebIdle || (link.ends && sent)) {
      close(id, link);
      continue;
    }
    if (sent && link.reader.unread() > 0) serve(id, link);
    if (link.ends || link.reader.unread() > 0) context_.out->wake_at(limits::next_beat(context_.now));
    context_.out->wake_at(link.since + limits::kWebIdle + 1);
  }
}

}  // namespace ndb::mgmt
