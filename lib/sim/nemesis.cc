#include "sim/nemesis.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::sim {
namespace {
const char* const kNames[kFaults] = {"kill",       "power",       "pause",     "cut_pair", "cut_one_way", "isolate",
                                     "halves",     "break_links", "slow",      "spikes",   "slow_disk",   "crowd",
                                     "lose_files", "starve",      "hung_disk", "one_link", "freeze",      "firewall"};
constexpr Time kMeanLeast = 300 * kMillisecond;
// A node that was silent for a while may have been declared dead before any process knows it; the news of a death takes
// as long.
constexpr Time kAftermath = 2 * kSecond;
}  // namespace

Nemesis::Nemesis(World& world, std::uint64_t seed, NemesisOptions options)
    : world_(world), options_(std::move(options)), prng_(seed ^ 0x6e656d65736973u), usual_(world.network().settings) {
  disturbed_.resize(world_.processes() + 64);
  guarded_.resize(world_.processes() + 64);
  double share = prng_.chance(0.1) ? 0.0 : prng_.chance(0.3) ? 0.8 : 0.35;
  Prng later_faults(seed ^ 0x737461727665u);  // separate draws, so that a seed keeps its earlier faults
  for (std::size_t f = 0; f < kFaults; f++) {
    Prng& prng = f < static_cast<std::size_t>(Fault::starve) ? prng_ : later_faults;
    const bool one_link = f == static_cast<std::size_t>(Fault::one_link);  // mild, so it comes more often
    const bool active = prng.chance(one_link ? 2 * share : share) && (!one_link || options_.worker_links);
    Time mean = (one_link ? kMeanLeast / 8 : kMeanLeast) << prng.below(5);
    mean = static_cast<Time>(static_cast<double>(mean) / options_.intensity);
    const bool possible = (f != static_cast<std::size_t>(Fault::crowd) || options_.crowd) &&
                          (f != static_cast<std::size_t>(Fault::lose_files) || options_.lose_files) &&
                          (f != static_cast<std::size_t>(Fault::freeze) || !options_.bystanders.empty()) &&
                          (f != static_cast<std::size_t>(Fault::firewall) || options_.firewall) &&
                          (f != static_cast<std::size_t>(Fault::hung_disk) || options_.hang_disks);
    if (active && possible && (options_.allowed >> f & 1u) && !options_.victims.empty()) mean_[f] = mean;
  }
}

std::string Nemesis::profile() const {
  std::string s;
  for (std::size_t f = 0; f < kFaults; f++) {
    if (mean_[f] == 0) continue;
    if (!s.empty()) s += ", ";
    s += kNames[f];
    s += fmt::format(" every {} ms", mean_[f] / kMillisecond);
  }
  return s.empty() ? "no faults" : s;
}

void Nemesis::later(Time delay, std::function<void()> f) {
  world_.after(delay, [this, f = std::move(f)] {
    if (!calm_) f();
  });
}

void Nemesis::begin() {
  world_.remark("nemesis: " + profile());
  for (std::size_t f = 0; f < kFaults; f++) {
    if (mean_[f] != 0) plan(f);
  }
}

void Nemesis::strike_now() {
  std::vector<Fault> active;
  for (std::size_t f = 0; f < kFaults; f++) {
    if (mean_[f] != 0) active.push_back(static_cast<Fault>(f));
  }
  if (!calm_ && !active.empty()) strike(active[prng_.below(active.size())]);
}

void Nemesis::plan(std::size_t fault) {
  Time wait = static_cast<Time>(prng_.below(static_cast<std::uint64_t>(2 * mean_[fault]))) + kMillisecond;
  later(wait, [this, fault] {
    strike(static_cast<Fault>(fault));
    plan(fault);
  });
}

// Most durations are short, some are long.
Time Nemesis::lasts(Time least, Time most) {
  Time span = most - least;
  for (int i = 0; i < 3 && prng_.chance(0.5); i++) span /= 4;
  return least + static_cast<Time>(prng_.below(static_cast<std::uint64_t>(span) + 1));
}

ProcessId Nemesis::pick_any() {
  std::size_t n = options_.victims.size() + options_.bystanders.size();
  std::size_t i = prng_.below(n);
  return i < options_.victims.size() ? options_.victims[i] : options_.bystanders[i - options_.victims.size()];
}

void Nemesis::disturb(ProcessId p, Time duration) {
  Time until = world_.now() + duration + kAftermath;
  if (disturbed_[p] < until) disturbed_[p] = until;
}

// When `p` may die only if a successor is undisturbed: is there one? That one is then spared for a while.
bool Nemesis::find_successor(ProcessId p, Time lasting) {
  if (!options_.successors) return true;
  std::vector<ProcessId> successors = options_.successors(p);
  if (successors.empty()) return true;
  for (ProcessId h : successors) {
    if (disturbed_[h] > world_.now()) continue;
    guarded_[h] = std::max(guarded_[h], world_.now() + lasting + kAftermath);
    return true;
  }
  return false;
}

bool Nemesis::strike_spikes() {
  for (ProcessId v : options_.victims) {
    if (is_protected(v)) return false;
  }
  world_.network().settings.spike_chance = prng_.chance(0.5) ? 0.01 : 0.2;
  world_.network().settings.spike_most = lasts(kMillisecond, 100 * kMillisecond);
  Time stop = lasts(50 * kMillisecond, 2 * kSecond);
  for (ProcessId v : options_.victims) disturb(v, stop);
  later(stop, [this] { world_.network().settings.spike_chance = 0; });
  return true;
}

void Nemesis::strike(Fault f) {
  ProcessId p = pick(options_.victims);
  switch (f) {
    case Fault::kill:
    case Fault::power: {
      Time down = lasts(kMillisecond, 4 * kSecond);
      if (!world_.running(p) || is_protected(p) || !may(f, p) || !find_successor(p)) return;
      disturb(p, down);
      world_.kill(p, f == Fault::power);
      start_after(p, down);
      break;
    }
    case Fault::lose_files: {
      Time down = lasts(kMillisecond, 4 * kSecond);
      if (!world_.running(p) || is_protected(p) || !options_.lose_files(p)) return;
      disturb(p, down);
      start_after(p, down);
      break;
    }
    case Fault::crowd:
      return strike_crowd();
    case Fault::hung_disk:
      return strike_disks(p);
    case Fault::one_link:
      return strike_link(p);
    case Fault::firewall:
      return strike_firewall(p);
    case Fault::freeze:
      return strike_client();
    case Fault::pause: {
      Time stop = lasts(kMillisecond, 3 * kSecond);
      if (!world_.running(p) || world_.paused(p) || is_protected(p) || !may(f, p)) return;
      disturb(p, stop);
      world_.pause(p);
      later(stop, [this, p] { world_.resume(p); });
      break;
    }
    case Fault::starve: {
      const Time lasting = lasts(kSecond, 8 * kSecond);
      const Time longest = lasts(100 * kMillisecond, 2 * kSecond);
      if (!world_.running(p) || world_.paused(p) || is_protected(p) || !may(f, p)) return;
      disturb(p, lasting + longest);
      starve(p, world_.now() + lasting, longest);
      break;
    }
    case Fault::slow: {
      Time stop = lasts(100 * kMillisecond, 4 * kSecond);
      Time extra = lasts(100 * kMicrosecond, 30 * kMillisecond);
      if (is_protected(p)) return;
      disturb(p, stop);
      world_.remark(world_.name(p) + " is slow");
      world_.network().slow(p, extra);
      later(stop, [this, p] { world_.network().slow(p, 0); });
      break;
    }
    case Fault::slow_disk: {
      Time stop = lasts(100 * kMillisecond, 4 * kSecond);
      Time most = lasts(kMillisecond, 200 * kMillisecond);
      world_.spec(p).store_most = world_.spec(p).store_least + most;
      later(stop, [this, p] { world_.spec(p).store_most = world_.spec(p).store_least + 2 * kMillisecond; });
      break;
    }
    case Fault::spikes:
      if (!strike_spikes()) return;
      break;
    default:
      return strike_network(f);
  }
  struck_++;
}

// The node may be declared dead at any time while it lasts, as if it had been killed.
void Nemesis::strike_firewall(ProcessId p) {
  const Time duration = lasts(50 * kMillisecond, 4 * kSecond);
  const std::vector<ProcessId> others = options_.firewall(p, prng_);
  if (others.empty() || is_protected(p) || !may(Fault::kill, p) || !find_successor(p, duration)) return;
  disturb(p, duration);
  world_.remark(fmt::format("a firewall resets the connections between {} and {} servers for {} s", world_.name(p),
                            others.size(), time_text(duration)));
  for (const ProcessId other : others) {
    world_.network().reject(p, other);
    later(duration, [this, p, other] { world_.network().stop_rejecting(p, other); });
  }
  struck_++;
}

void Nemesis::strike_client() {
  const ProcessId p = pick(options_.bystanders);
  if (!world_.running(p) || world_.paused(p)) return;
  world_.pause(p);
  later(lasts(200 * kMillisecond, 8 * kSecond), [this, p] { world_.resume(p); });
  struck_++;
}

void Nemesis::starve(ProcessId p, Time until, Time longest) {
  if (world_.now() >= until || !world_.running(p) || world_.paused(p)) return;
  world_.pause(p);
  const Time stop = 50 * kMillisecond + static_cast<Time>(prng_.below(static_cast<std::uint64_t>(longest)));
  const Time run = static_cast<Time>(prng_.below(20)) * kMillisecond;
  later(stop, [this, p] { world_.resume(p); });
  later(stop + run, [this, p, until, longest] { starve(p, until, longest); });
}

void Nemesis::start_after(ProcessId p, Time down) {
  later(down, [this, p] {
    if (world_.running(p)) return;
    options_.start ? options_.start(p) : world_.start(p);
  });
}

// The node may be given up, as if it had been paused.
void Nemesis::strike_disks(ProcessId p) {
  const Time duration = lasts(kSecond, 10 * kSecond);
  const auto disks = static_cast<std::uint32_t>(prng_.chance(0.5) ? UINT32_MAX : prng_.next());
  if (is_protected(p) || disturbed_[p] > world_.now()) return;
  disturb(p, duration);
  options_.hang_disks(p, disks);
  later(duration, [this, p] { options_.hang_disks(p, 0); });
  struck_++;
}

// All at once, or nearly: the last ones see the first ones fail. They come back in any order.
void Nemesis::strike_crowd() {
  const bool power = prng_.chance(0.7);
  const Time spread = prng_.chance(0.5) ? 0 : lasts(kMillisecond, 300 * kMillisecond);
  const Time down = lasts(kMillisecond, 3 * kSecond);
  for (ProcessId p : options_.crowd(prng_)) {
    const Time after = static_cast<Time>(prng_.below(static_cast<std::uint64_t>(spread) + 1));
    later(after, [this, p, power] { world_.kill(p, power); });
    disturb(p, after + down);
    start_after(p, after + down + static_cast<Time>(prng_.below(500)) * kMillisecond);
  }
  struck_++;
}

void Nemesis::strike_network(Fault f) {
  std::vector<ProcessId> all = options_.victims;
  all.insert(all.end(), options_.bystanders.begin(), options_.bystanders.end());
  std::vector<std::pair<ProcessId, ProcessId>> pairs;
  ProcessId a = pick(options_.victims), b = pick_any();
  Time duration = lasts(5 * kMillisecond, 5 * kSecond);
  switch (f) {
    case Fault::cut_one_way:
      pairs = prng_.chance(0.5) ? std::vector{std::pair{a, b}} : std::vector{std::pair{b, a}};
      break;
    case Fault::cut_pair:
      pairs = {{a, b}, {b, a}};
      break;
    case Fault::isolate: {
      if (!may(f, a)) return;
      std::uint64_t ways = 1 + prng_.below(3);
      for (ProcessId other : all) {
        if (ways & 1u) pairs.push_back({a, other});
        if (ways & 2u) pairs.push_back({other, a});
      }
      break;
    }
    case Fault::halves: {
      std::vector<bool> left(all.size());
      for (std::size_t i = 0; i < all.size(); i++) left[i] = prng_.chance(0.5);
      for (std::size_t i = 0; i < all.size(); i++) {
        for (std::size_t k = 0; k < all.size(); k++) {
          if (left[i] != left[k]) pairs.push_back({all[i], all[k]});
        }
      }
      if (!may(f, a)) return;
      break;
    }
    case Fault::break_links: {
      double chance = prng_.chance(0.5) ? 1.0 : 0.3;
      std::size_t n = world_.network().break_links(a, b, chance);
      world_.remark(fmt::format("breaks {} links between {} and {}", n, world_.name(a), world_.name(b)));
      struck_++;
      return;
    }
    default:
      return;
  }
  for (auto [x, y] : pairs) {
    if (is_protected(x) || is_protected(y)) return;
  }
  struck_++;
  cut_for(duration, std::move(pairs));
}

// The loss of a workers' link costs no node its place, so it may also hit those that are protected.
void Nemesis::strike_link(ProcessId a) {
  const ProcessId b = pick(options_.victims);
  const bool of_nodes = prng_.chance(0.05);
  if (a == b || (of_nodes && (is_protected(a) || is_protected(b)))) return;
  const auto ends = of_nodes ? Network::Between::machines : Network::Between::parts;
  const Time hangs = prng_.chance(0.5) ? lasts(kMillisecond, 5 * kSecond) : 0;
  Network& network = world_.network();
  if (!(hangs != 0 ? network.hang_link(a, b, ends, hangs, prng_.chance(0.5)) : network.break_link(a, b, ends))) return;
  if (of_nodes) {
    disturb(a, hangs);
    disturb(b, hangs);
  }
  world_.remark(fmt::format("{} between {} and {} {}", of_nodes ? "the link" : "a workers' link", world_.name(a),
                            world_.name(b), hangs != 0 ? "hangs for " + time_text(hangs) + " s" : "breaks"));
  struck_++;
}

void Nemesis::cut_for(Time duration, std::vector<std::pair<ProcessId, ProcessId>> pairs) {
  std::string s = "cuts for " + time_text(duration) + " s:";
  for (auto [a, b] : pairs) {
    s += " " + world_.name(a) + " -> " + world_.name(b);
    world_.network().cut(a, b);
    disturb(a, duration);
    disturb(b, duration);
  }
  world_.remark(s);
  later(duration, [this, pairs = std::move(pairs)] {
    for (auto [a, b] : pairs) world_.network().heal(a, b);
  });
}

void Nemesis::calm() {
  calm_ = true;
  world_.remark(fmt::format("nemesis: calm from here on, after {} faults", struck_));
  world_.network().settings = usual_;
  world_.network().heal_all();
  for (ProcessId p : options_.bystanders) world_.resume(p);
  for (ProcessId p : options_.victims) {
    world_.spec(p).store_most = world_.spec(p).store_least + 2 * kMillisecond;
    if (options_.hang_disks) options_.hang_disks(p, 0);
    if (world_.paused(p)) world_.resume(p);
    if (!world_.running(p)) options_.start ? options_.start(p) : world_.start(p);
  }
}

}  // namespace ndb::sim
