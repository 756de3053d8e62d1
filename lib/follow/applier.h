// Applies one feed to a cluster: its events in order, and between them its rows. It is a machine without I/O, clocks or
// threads. Its owner gives it the input, calls act() while it is busy(), and sends its orders to a management server.
//
//   for each event                 take()
//   for each row, end of an epoch  if needs(epoch): act() while busy(), then route() and add(), or end_epoch()
//   now and then                   commit()
//
// REQUIRES: input is given only while it is not busy(). It gets all results of its ClientMachine.
#pragma once
#include "follow/definitions.h"
#include "follow/row_writer.h"

namespace ndb::follow {

class Applier {
 public:
  Applier(Options options, Source source);
  Applier(const Applier&) = delete;
  Applier& operator=(const Applier&) = delete;

  void take(feed::Event e);
  bool needs(Epoch epoch);  // false: it has been applied
  // A route holds until the next event.
  Result<std::shared_ptr<Route>> route(std::string_view table) const {
    return find_route(target_, *definitions_, table);
  }
  void add(Row row) { rows_.push_back(std::move(row)); }
  void end_epoch(Epoch epoch, std::uint64_t time_ms, Epoch durable);
  // The epochs that are complete. `durable`: afterwards, no restart of the target can undo position().
  void commit(bool durable = false);

  bool busy() const { return !failure_ && stage_ != Stage::idle; }
  // Call it again when the machine has had a step, or after some milliseconds.
  void act(Time now, client::ClientMachine& m);
  void answered(const client::RequestResult& r) { writer_->answered(r); }
  void close(client::ClientMachine& m);
  const Order* order() const { return stage_ == Stage::order ? &sent_ : nullptr; }
  void order_done(Time now, const Result<Version>& outcome);  // and the job that it has started, if any

  const Failure& failure() const { return failure_; }  // final
  const Conflict* conflict() const { return target_.conflict ? &*target_.conflict : nullptr; }
  std::vector<std::string> take_notes() { return std::exchange(target_.notes, {}); }
  std::size_t rows_waiting() const { return complete_; }
  bool repeats_split() const { return read_.number < goal_; }  // more epochs belong to the next commit
  const StatusRow& position() const { return target_.position; }
  const Counts& counts() const { return target_.counts; }

 private:
  enum class Stage : std::uint8_t { idle, refresh, plan, scan, write, order };
  Result<bool> advance(Time now, client::ClientMachine& m);
  void refresh(int answers, Time not_before = 0);
  bool has_refreshed(Time now, client::ClientMachine& m);
  Failure plan(Time now, client::ClientMachine& m);
  Failure prepare(client::ClientMachine& m);
  Result<bool> scan_status(Time now, client::ClientMachine& m);
  Failure begin();
  Result<bool> write(Time now, client::ClientMachine& m);
  void give(Order order);
  bool has_patience(Time now);

  Target target_;
  std::optional<Definitions> definitions_;
  std::optional<LocalWrites> local_;
  client::JournalReader journal_{true};
  std::optional<RowWriter> writer_;
  client::ScanHandle scan_ = client::kNoScan;

  Stage stage_ = Stage::refresh;
  Failure failure_;
  StatusRow read_;  // complete in the input
  Epoch goal_ = 0;  // of the last commit that an earlier run has split
  std::vector<Row> rows_;
  std::size_t complete_ = 0;  // so many of them belong to complete epochs
  bool events_due_ = false, durable_ = false, wants_durable_ = false, revised_ = false;
  Order order_, sent_;

  int answers_wanted_ = 2;  // the first one may be to an earlier question
  std::uint64_t answers_ = 0;
  Version version_wanted_ = 0;
  Time not_before_ = 0, ask_again_ = 0, trouble_since_ = kNever;
};

}  // namespace ndb::follow
