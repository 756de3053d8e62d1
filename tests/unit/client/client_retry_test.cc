// The retry policy in virtual time, and what a client knows of its rights and its bounds.
#include <catch2/catch.hpp>

#include "client/cluster.h"
#include "client/host.h"
#include "client/retry.h"
#include "unit/client/client_machine_world.h"
#include "wire/client_rights.h"

using namespace ndb;
using client::Retry;

namespace {

class VirtualClock final : public client::Host {
 public:
  Time now() override { return now_; }
  void pump(Time most) override { now_ += most; }
  void kick() override {}
  void post(std::function<void()> f) override { f(); }

 private:
  Time now_ = 0;
};

std::shared_ptr<client::Cluster> cluster_in_virtual_time(std::uint64_t seed = 1) {
  client::ClientOptions options = test::with_catalog();
  options.seed = seed;
  return *client::Cluster::connect(options, [](env::Machine&) { return std::make_unique<VirtualClock>(); });
}

std::vector<Time> times_of_attempts(std::uint64_t seed) {
  const auto cluster = cluster_in_virtual_time(seed);
  Retry retry(*cluster, kSecond);
  std::vector<Time> times;
  const Failure failure = retry.run([&] {
    times.push_back(cluster->now());
    return Failure{Error::deadlock, {}};
  });
  CHECK(failure.error == Error::deadlock);
  CHECK(retry.expired());
  return times;
}

}  // namespace

TEST_CASE("retry: the table of remedies agrees with is_temporary()") {
  const auto cluster = cluster_in_virtual_time();
  for (int number = 0; number <= UINT16_MAX; number++) {
    const auto error = static_cast<Error>(number);
    if (error_info(error).error != error) continue;
    INFO(error_info(error).name);
    CHECK(Retry(*cluster).all_temporary().allows({error, {}}) == is_temporary(error));
  }
}

TEST_CASE("retry: some remedies need the owner's consent") {
  const Error error = GENERATE(Error::too_many_open, Error::snapshot_too_old, Error::unreachable, Error::single_user,
                               Error::outcome_unknown);
  const auto cluster = cluster_in_virtual_time();
  CHECK_FALSE(Retry(*cluster).allows({error, {}}));
  CHECK(Retry(*cluster).also(client::remedy_of(error)).allows({error, {}}));
}

TEST_CASE("retry: pauses grow, follow the seed, and end at the deadline") {
  const std::vector<Time> times = times_of_attempts(1);
  CHECK(times == times_of_attempts(1));
  CHECK(times != times_of_attempts(2));
  CHECK(times.at(1) <= limits::kClientBackOffMin);
  CHECK(times.at(10) - times.at(9) >= limits::kClientBackOffMax / 2);
  CHECK(times.back() >= kSecond);
  CHECK(times.back() < kSecond + limits::kClientBackOffMax);
}

TEST_CASE("retry: the patience counts from the first failure, unless it is started") {
  const auto cluster = cluster_in_virtual_time();
  Retry lazy(*cluster, kSecond), started(*cluster, kSecond);
  started.start_now();
  cluster->sleep(kSecond);
  CHECK(lazy.allows({Error::deadlock, {}}));
  CHECK_FALSE(started.allows({Error::deadlock, {}}));
}

TEST_CASE("retry: a wait ends with the error of its cause") {
  const auto cluster = cluster_in_virtual_time();
  const auto locked = [](auto&...) { return Failure{Error::lock_timeout, {}}; };
  SECTION("the patience") { CHECK(cluster->run(locked).error == Error::lock_timeout); }
  SECTION("the owner") {
    CHECK(Retry(*cluster, kSecond, [] { return true; }).run(locked).error == Error::cancelled);
  }
  SECTION("the connection") {
    cluster->interrupt_when([] { return true; });
    CHECK(cluster->run(locked).error == Error::cancelled);
  }
  SECTION("the lock wait timeout") {
    cluster->limit_lock_waits([] { return 50 * kSecond; });
    CHECK(cluster->run(locked).error == Error::lock_wait_timeout);
    CHECK(cluster->now() / kSecond == 50);
  }
}

TEST_CASE("bounds: the application's scans leave the last one to foreign keys") {
  const auto cluster = cluster_in_virtual_time();
  const auto table = cluster->known_table("t");
  REQUIRE(table);
  std::vector<Result<client::Scan>> scans;
  for (std::uint32_t i = 0; i < limits::kClientWideScansMax; i++) scans.push_back(cluster->scan_fragments(*table));
  CHECK(scans.back().ok());
  CHECK(cluster->scan_fragments(*table).error() == Error::too_many_open);
}

TEST_CASE("bounds: a write that gets no transaction number says so") {
  client::ClientOptions options = test::with_catalog();
  options.slots = limits::kClientWritesMax + 1;
  test::World w(options);
  for (std::uint32_t i = 0; i < limits::kClientWritesMax; i++) w.insert(0);
  CHECK(w.machine.last_error(w.insert(0)) == Error::too_many_open);
}

TEST_CASE("rights: the message keeps a certificate's patterns, and is refused if it is cut short") {
  env::Identity sent;
  sent.role = env::Role::application;
  sent.qualified = true;
  sent.tables = {{{"*"}, {"shop.*", "log"}, {}}};
  Writer w;
  wire::write_client_rights(w, &sent);
  const Bytes body = w.view().substr(wire::kMessageHeaderBytes);
  const env::Identity got = wire::read_client_rights(body).value_or(env::Identity{});
  CHECK(got.has(env::Right::write, "shop", "orders"));
  CHECK_FALSE(got.has(env::Right::write, "bank", "orders"));
  for (std::size_t bytes = 0; bytes < body.size(); bytes++)
    CHECK_FALSE(wire::read_client_rights(body.substr(0, bytes)));
}
