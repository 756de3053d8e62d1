#include "admin/client.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::admin {

namespace {

constexpr Time kRepeatPause = 200 * kMillisecond;
constexpr std::size_t kValueBytes = 400;  // of one line of a request; the rest goes into further lines

// No answer, or none that says whether anything happened.
bool silent(const Failure& f) { return f.error == Error::unreachable || f.error == Error::timed_out; }

// Values on one line each, and no line longer than the protocol allows.
Management::Keys framed(const Management::Keys& keys) {
  Management::Keys out;
  for (const auto& [key, value] : keys) {
    if (value.empty()) continue;
    std::string clean = value;
    for (char& c : clean) {
      if (static_cast<unsigned char>(c) < ' ') c = key == "name" ? '\x7f' : ' ';  // no name has the former
    }
    // A server strips blanks, and then one pair of quotes.
    if (clean.size() <= kValueBytes && clean.front() != ' ' && clean.back() != ' ' && clean.front() != '"') {
      out.emplace_back(key, std::move(clean));
      continue;
    }
    for (std::size_t at = 0; at < clean.size(); at += kValueBytes) {
      out.emplace_back(at == 0 ? key : "+" + key, "\"" + clean.substr(at, kValueBytes) + "\"");
    }
  }
  return out;
}

}  // namespace

Failure Client::connect() {
  if (management_) return {};
  auto servers = find_connectstring(connectstring);
  if (!servers) return servers.failure();
  management_ = std::make_unique<Management>(*servers);
  return {};
}

Result<Client::Reply> Client::request(const std::string& command, const Keys& keys, const std::string& bulk,
                                      Time timeout) {
  if (auto f = connect()) return f;
  has_asked_for_change_ = true;
  return tell_of_drains(management_->request(command, framed(keys), bulk, timeout));
}

Result<Client::Reply> Client::tell_of_drains(Result<Reply> reply) {
  for (int number = 1; reply && has_asked_for_change_; number++) {
    const std::string& sentence = reply->value(fmt::format("drain{}", number));
    if (sentence.empty()) break;
    if (std::ranges::count(told_of_drains_, sentence) == 0) note(told_of_drains_.emplace_back(sentence));
  }
  return reply;
}

void Client::set_timeout(std::uint64_t seconds) {
  const bool bounded = seconds != 0 && seconds <= UINT32_MAX;
  patience_max_ = bounded ? std::max(static_cast<Time>(seconds) * kSecond, kPatienceMin) : kNever;
}

Result<Client::Reply> Client::ask(const std::string& command, const Keys& keys, Time patience) {
  const Time deadline = os::monotonic_now() + std::min(patience, patience_max_);
  os::Waiting waiting("for a management server");
  while (true) {
    auto f = connect();
    auto r = f ? Result<Reply>(f) : tell_of_drains(management_->ask(command, framed(keys)));
    if (r || !silent(r.failure())) return r;
    if (os::monotonic_now() >= deadline) {
      // A question has no outcome to be unsure about.
      return Failure{Error::unreachable, r.failure().text};
    }
    waiting.now_for("for a management server: " + r.failure().sentence());
    os::Waiting::sleep(kRepeatPause);
  }
}

Result<Client::Reply> Client::change(const std::string& command, Keys keys, const ChangeOptions& options,
                                     const std::string& bulk) {
  // A harmless request goes first: a server that is not reached has certainly changed nothing.
  if (auto r = ask("check connection"); !r && silent(r.failure())) return r;
  keys.emplace_back("request", Management::draw_request_id());
  if (options.if_version != 0) keys.emplace_back("expect_version", std::to_string(options.if_version));
  if (options.dry_run) keys.emplace_back("dry_run", "1");
  const Time began = os::monotonic_now();
  const os::Waiting waiting("for the outcome of '" + command +
                            "'; 'ndb-mgm why' says whether the cluster has a majority");
  for (Time drained_for = 0;;) {
    const Time left = std::clamp(patience_max_ - (os::monotonic_now() - began), kRepeatPause, kAskTimeout);
    auto r = request(command, keys, bulk, left);
    if (r || !silent(r.failure())) return r;
    const Time waited = os::monotonic_now() - began;
    if (waited >= kAskTimeout && waited < patience_max_) {
      if (const auto news = ask("ndb check connection"); news && !news->value("drain1").empty()) drained_for = waited;
    }
    if (waited - drained_for >= kChangePatience || waited >= patience_max_) {
      if (options.dry_run) return Failure{Error::unreachable, r.failure().text};
      return Failure{Error::timed_out,
                     "no answer to '" + command + "'; the outcome is unknown, running the same command again is safe"};
    }
    os::Waiting::sleep(kRepeatPause);
  }
}

Result<Client::Reply> Client::order(const std::string& command, const Keys& keys, Time timeout,
                                    const std::string& bulk) {
  if (auto r = ask("check connection"); !r && silent(r.failure())) return r;
  auto r = request(command, keys, bulk, timeout);
  if (!r && silent(r.failure())) {
    return Failure{Error::timed_out,
                   "no answer to '" + command + "'; the outcome is unknown, check 'ndb-mgm show' before you repeat it"};
  }
  return r;
}

std::uint64_t Client::wait_for_change(std::uint64_t version, Time at_most) {
  const Time began = os::monotonic_now();
  const Keys keys{{"version", std::to_string(version)}, {"timeout", std::to_string(at_most / kMillisecond)}};
  auto r = request("ndb wait", keys, {});
  if (r) return std::strtoull(r->value("version").c_str(), nullptr, 10);
  const Time left = at_most - (os::monotonic_now() - began);
  os::Waiting::sleep(left);
  return version;
}

bool Client::unknown_command(const Failure& failure) noexcept { return failure.text.starts_with("Unknown command"); }

Failure stock_failure(std::string_view verb) {
  return {Error::not_supported,
          "'" + std::string(verb) + "' needs a management server of this product; the one that answers is NDB's own"};
}

Result<std::vector<NodeId>> parse_node_ids(std::string_view words) {
  std::vector<NodeId> ids;
  for (std::size_t at = 0; at < words.size();) {
    const std::size_t end = std::min(words.find_first_of(", ", at), words.size());
    const std::string word(words.substr(at, end - at));
    at = end + 1;
    if (word.empty()) continue;
    const bool digits = word.size() <= 5 && word.find_first_not_of("0123456789") == std::string::npos;
    const unsigned long id = digits ? std::stoul(word) : 0;
    if (!digits || id == 0 || id > UINT16_MAX) {
      return Failure{Error::bad_node_id, "'" + word + "' is not a node id"};
    }
    ids.push_back(static_cast<NodeId>(id));
  }
  return ids;
}

Result<std::vector<NodeId>> parse_node_ids(const std::vector<std::string>& words) {
  std::string all;
  for (const std::string& w : words) all += w + " ";
  return parse_node_ids(all);
}

}  // namespace ndb::admin
