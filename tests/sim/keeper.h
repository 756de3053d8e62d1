// Clients that keep rows: each puts, changes, removes and reads rows in ids of its own, so that it knows what each row
// must be. Law: every acknowledged row is there once, with its value, where the distribution says; nothing else is
// there.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster_run.h"
#include "detours.h"

namespace ndb::simtest {

constexpr std::uint64_t kAbsent = 0;  // as a value

struct Rows {
  explicit Rows(ClusterRun& r) : run(r) {}
  ClusterRun& run;
  std::uint64_t next_value = 1;
  std::map<std::uint64_t, std::set<std::uint64_t>> may_be;  // id -> what it may be; no entry = absent
  std::uint64_t acked = 0, refused = 0, unknown = 0, reads = 0, scans = 0;
  std::uint64_t data_bytes = 40;  // of a row, at most
  // Every transaction that writes, in the order in which they began, while `noting`. No two change a row at the same
  // time.
  enum class Outcome : std::uint8_t { open, committed, aborted };
  struct Note {
    Epoch from = 0, upto = UINT64_MAX;  // it was decided in one of these epochs
    Outcome outcome = Outcome::open;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> writes;  // id, value
  };
  bool noting = false;
  bool detours = false;  // keepers that are made from now on may take some
  std::vector<Note> notes;
  bool durable = false;  // every change waits for its durable epoch: then the law holds across the loss of everything
};

class Keeper : public sim::Actor {
 public:
  // Rows first_id .. first_id + ids - 1, at most `tasks` transactions at a time, about `pause` between two.
  Keeper(Rows& rows, std::uint64_t seed, std::uint64_t first_id, std::uint64_t ids, std::size_t tasks, Time pause)
      : all_(rows), prng_(seed), first_(first_id), ids_(ids), tasks_(tasks), pause_(pause) {}

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override;
  void lost() override;
  bool is_idle() const;

 private:
  struct Change {
    std::uint64_t id, value;
    wire::Op op;
    std::set<std::uint64_t> before{};  // where the outcome is not known: what it may be without this change
  };
  struct Task {
    bool busy = false, reads = false, in_doubt = false;
    std::vector<Change> changes;
    std::uint64_t read_id = 0;
    std::size_t note = 0;
    Time next = 0;
  };
  bool taken(std::uint64_t id) const;
  const std::set<std::uint64_t>& now_is(std::uint64_t id);
  void begin(std::size_t i, client::ClientMachine& m);
  Change draw(std::uint64_t id);  // what must succeed, as far as is known
  void give_up(Task& l);
  void note(const Task& l, Rows::Outcome outcome, Epoch upto);
  void check_read(const Task& l, const client::RequestResult& r);
  void check_refusal(const Task& l, const client::RequestResult& r);
  std::string words(std::uint64_t id);
  std::string whereabouts(std::uint64_t id) const;

  Rows& all_;
  Prng prng_;
  std::uint64_t first_, ids_;
  std::vector<Task> tasks_;
  Time pause_;
  Detours detours_{all_.run.world, all_.detours};
};

// At the end, in the quiet: compares table `t`, where it lies and what a scan finds, with what may be. Fails the world.
void check_rows(ClusterRun& run, Rows& rows);

}  // namespace ndb::simtest
