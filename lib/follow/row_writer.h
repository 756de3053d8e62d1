// Writes the last state of each row of some whole epochs, the position and the other changes of the status in one
// transaction.
//
// Epochs that are too large for that take several transactions, and the last one moves the position. Writing a last
// state twice does no harm, so a restart in between loses and repeats nothing. After it, the applier collects the same
// epochs again: an earlier state of a row could clash with a later one of another.
#pragma once
#include <optional>
#include <span>

#include "client/constraints/table_rules.h"
#include "follow/local_writes.h"
#include "follow/routes.h"

namespace ndb::follow {

inline constexpr Time kPatience = 600 * kSecond;  // with temporary errors

class RowWriter {
 public:
  // `rows`: aimed at the target's catalog. `local`: null unless two clusters write to each other.
  RowWriter(Target& target, LocalWrites* local, std::span<Row> rows, StatusRow position, bool durable);

  // True: it has finished. Otherwise call it again when the machine has a result, or after some milliseconds.
  Result<bool> act(Time now, client::ClientMachine& m);
  void answered(const client::RequestResult& r) { result_ = r; }
  void close(client::ClientMachine& m);

 private:
  enum class Stage : std::uint8_t { pause, lock, look_before, read, write, look_after, commit, done };
  struct Write {
    Row* row;
    bool removes;
  };
  std::vector<client::DerivedRow> unique_values(const Row& row, Bytes image);
  bool stands_in_way(const Row& row, Bytes stored);
  bool is_counter(const Row& row) const;
  Result<bool> advance(Time now, client::ClientMachine& m);
  void begin(client::ClientMachine& m);
  Failure check_position() const;
  Failure check_clocks(Time now);
  Result<bool> look(Time now, client::ClientMachine& m);
  bool judge();  // true: more rows have lost
  void read_next(client::ClientMachine& m);
  void write_next(client::ClientMachine& m);
  void commit(client::ClientMachine& m);
  void add_status(client::ClientMachine& m, wire::Op op, const Status::Write& write);
  Failure recover(Time now, const Failure& f);
  std::span<const Write> part() const { return std::span(writes_).subspan(begin_, end_ - begin_); }
  std::span<const Write> request() const;

  Target& target_;
  LocalWrites* const local_;
  const StatusRow position_;
  const bool durable_;
  client::Rules rules_;
  std::vector<Write> writes_;
  std::map<client::RowName, const Row*> wanted_;  // unique values, and the rows that get them

  Stage stage_ = Stage::pause;
  client::Handle handle_ = client::kNoHandle;
  bool sent_ = false;
  std::optional<client::RequestResult> result_;
  std::size_t begin_ = 0, at_ = 0, end_ = 0;  // of the transaction in writes_, and its next request
  std::size_t operations_max_;
  std::vector<std::string> stored_;  // what the last request has read; empty: there is no such row
  bool makes_counter_ = false, has_met_counter_ = false;
  int attempts_ = 0;
  Time not_before_ = 0, first_failure_ = 0;
};

}  // namespace ndb::follow
