// ndb-crowd: many clients in one thread, each with links of its own, that read a row now and then. What ndb-bench does
// with a thread a client takes two processors for a few hundred of them; here a client costs its links.
//
// Each client is a client::ClientMachine. They share a loop and its outbox, so a connect's tag is replaced by one that
// also names the client, and the links that come of it are the client's.
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <vector>

#include "base/check.h"
#include "admin/connect.h"
#include "client/machine.h"
#include "ndb-bench/histogram.h"
#include "os/loop.h"
#include "store/row.h"

namespace {

using namespace ndb;

constexpr char kUsage[] =
    "usage: ndb-crowd CONNECTSTRING TABLE ROWS CLIENTS RATE\n"
    "Reads the rows 1 to ROWS of a table whose primary key is one BIGINT, with so many clients, RATE reads a second in "
    "all,\nuntil SIGTERM or SIGINT. Then it prints what it saw as a JSON object.\n";

struct Work {
  std::string table;
  std::uint64_t rows = 0, clients = 0, rate = 0;
};

struct Counts {
  std::uint64_t reads = 0, errors = 0, missing = 0, unconnected = 0;
  bench::Histogram latency;
};

class Crowd : public env::Machine {
 public:
  Crowd(const admin::ConnectString& servers, Work work) : work_(std::move(work)) {
    for (std::uint64_t i = 0; i < work_.clients; i++) {
      client::ClientOptions o = admin::client_options(servers);
      o.slots = 64;
      clients_.push_back(std::make_unique<Client>(o));
    }
  }

  void step(Time now, const env::Event& event, env::Outbox& out) override {
    if (event.kind == env::EventKind::stop) {
      out.exit(0);
      return;
    }
    if (event.kind == env::EventKind::start) {
      for (auto& c : clients_) step_client(*c, now, event, out);
    } else if (Client* c = owner_of(event)) {
      env::Event its = event;
      if (event.kind == env::EventKind::link_up || event.kind == env::EventKind::no_link)
        its.tag = tags_[event.tag].tag;
      step_client(*c, now, its, out);
    }
    Time wake = begin_reads(now, out);
    for (auto& c : clients_) {
      if (c->wake <= now) step_client(*c, now, {}, out);
      wake = std::min(wake, c->wake);
    }
    out.wake = wake;
  }

  // The clients that have read nothing yet are those that found no way in.
  Counts counts() const {
    Counts all = counts_;
    for (const auto& c : clients_) all.unconnected += c->served ? 0 : 1;
    return all;
  }

 private:
  struct Client {
    explicit Client(const client::ClientOptions& o) : machine(o) {}
    client::ClientMachine machine;
    Time wake = kNever;
    bool served = false;
  };
  struct Tag {
    Client* client = nullptr;
    std::uint64_t tag = 0;  // the client's own
  };

  Client* owner_of(const env::Event& e) {
    if (e.kind == env::EventKind::no_link) return tags_[e.tag].client;
    if (e.kind == env::EventKind::timer || e.link == 0) return nullptr;
    if (e.link >= links_.size()) links_.resize(e.link + 1);
    if (e.kind == env::EventKind::link_up) links_[e.link] = tags_[e.tag].client;
    return links_[e.link];
  }

  void step_client(Client& c, Time now, const env::Event& event, env::Outbox& out) {
    const std::size_t connects = out.connects.size();
    out.wake = kNever;
    c.machine.step(now, event, out);
    take_results(c, now);
    adopt(c, connects, out);
  }

  // What the client has asked of the loop since then.
  void adopt(Client& c, std::size_t connects, env::Outbox& out) {
    for (; connects < out.connects.size(); connects++) {
      tags_.push_back({&c, out.connects[connects].tag});
      out.connects[connects].tag = tags_.size() - 1;
    }
    c.wake = out.wake;
  }

  void take_results(Client& c, Time now) {
    while (const client::RequestResult* r = c.machine.take()) {
      client::ResultReader rows(*r);
      Error e = r->error;
      Bytes image;
      const bool found = e == Error::ok && rows.next(&e, &image) && e == Error::ok;
      counts_.reads++;
      counts_.missing += e == Error::no_such_row ? 1 : 0;
      counts_.errors += !found && e != Error::no_such_row ? 1 : 0;
      if (c.served) counts_.latency.add(now - static_cast<Time>(r->tag));  // the first one waits for links
      c.served |= found;
      c.machine.release(r->handle);
    }
  }

  // In turn, by the clock. When the next one is due.
  Time begin_reads(Time now, env::Outbox& out) {
    const Time pause = kSecond / static_cast<Time>(work_.rate);
    if (next_ == 0) next_ = now;
    for (; next_ <= now; next_ += pause) {
      Client& c = *clients_[turn_++ % clients_.size()];
      const meta::Table* table = c.machine.catalog() ? c.machine.catalog()->table(work_.table) : nullptr;
      const client::Handle h = table != nullptr ? c.machine.open(static_cast<std::uint64_t>(now)) : client::kNoHandle;
      if (h == client::kNoHandle) continue;
      if (!shape_) {
        auto shape = store::RowShape::make(*table);
        NDB_CHECK(shape.ok());
        shape_ = std::make_unique<store::RowShape>(*shape);
      }
      Writer key;
      const store::Value id = store::Value::of_int(static_cast<std::int64_t>(1 + turn_ * 7919 % work_.rows));
      NDB_CHECK(shape_->encode_key({&id, 1}, key) == Error::ok);
      c.machine.add(h, wire::Op::read, table->id, shape_->hash(key.view()), key.view());
      c.machine.send(h, wire::kCommit);
      const std::size_t connects = out.connects.size();
      out.wake = c.wake;
      c.machine.flush(now, out);
      adopt(c, connects, out);
    }
    return next_;
  }

  Work work_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<Client*> links_;  // by number: whose it is
  std::vector<Tag> tags_;       // by the tag that the loop knows
  std::unique_ptr<store::RowShape> shape_;
  Counts counts_;
  std::uint64_t turn_ = 0;
  Time next_ = 0;
};

int run(char** words) {
  auto servers = admin::parse_connectstring(words[1]);
  if (!servers) {
    std::fprintf(stderr, "ndb-crowd: %s\n", servers.failure().sentence().c_str());
    return 2;
  }
  const Work work{words[2], std::strtoull(words[3], nullptr, 10), std::strtoull(words[4], nullptr, 10),
                  std::strtoull(words[5], nullptr, 10)};
  if (work.rows == 0 || work.clients == 0 || work.rate == 0) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  Crowd crowd(*servers, work);
  os::LoopOptions quiet;
  quiet.log_from = env::Severity::critical;
  os::Loop loop(crowd, quiet);
  loop.stop_on_signals();
  loop.run();
  const Counts n = crowd.counts();
  std::printf(
      "{\"reads\":%llu,\"errors\":%llu,\"missing\":%llu,\"unconnected\":%llu,\"p99_ms\":%.3f,\"max_ms\":%.3f}\n",
      static_cast<unsigned long long>(n.reads), static_cast<unsigned long long>(n.errors),
      static_cast<unsigned long long>(n.missing), static_cast<unsigned long long>(n.unconnected),
      n.latency.quantile_ms(0.99), n.latency.max_ms());
  return n.errors + n.missing + n.unconnected == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  return run(argv);
}
