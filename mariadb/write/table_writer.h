// The writes of one statement to one open table. It encodes MariaDB's records, numbers new rows, tells the statement
// layer (handler/row_writer.h) what the statement permits, and reports the verdicts. Results are a handler's statuses.
#pragma once
#include "server.h"

#include "direct_update.h"
#include "handler/loader.h"
#include "large_load.h"
#include "next_inserts.h"
#include "refusal_report.h"
#include "row_numbering.h"
#include "shortcuts.h"

namespace ndb::mariadb {

class TableWriter {
 public:
  TableWriter(Binding& binding, Session& session, AutoIncrement& counter);  // all must outlive it
  ~TableWriter() { session_.remove_writer(this); }
  TableWriter(const TableWriter&) = delete;
  TableWriter& operator=(const TableWriter&) = delete;

  // ---- rows
  int insert(const uchar* record);
  void will_change(Bytes image) { rows_.table().will_change(image); }  // the statement has read and locked this row
  int update(Bytes old_image, const uchar* before, const uchar* after);
  int remove(Bytes old_image, const ReadAhead* ahead);
  Result<AutoIncrement::Interval> draw_numbers(std::uint64_t wanted);
  Result<DirectUpdate::Counts>& direct_counts() { return direct_counts_; }  // between MariaDB's two calls

  // ---- the course of the statement
  void handle_duplicates(bool on);  // by IGNORE, REPLACE or ON DUPLICATE KEY UPDATE
  void begin_bulk() { begin_bulk(Bulk::announced); }
  int end_bulk();
  // MariaDB ignores the results of the calls that lead to these two.
  void end_inserts();
  int end_changes();  // an UPDATE or DELETE has stopped reading the table
  void close();       // sends what a trigger's or function's statement has left in the buffer

  // ---- for an online copy, which removes rows between its inserts
  const client::Table& table() const { return binding_.table(); }
  Bytes last_image() const { return image_.view(); }
  Failure commit_rows();  // not durably; the statement goes on

  // ---- refusals
  bool has_made(const handler::Write& write) const { return write.table == &rows_.table(); }
  void blame(const handler::Refusal& refusal);  // ends the statement at that earlier row
  const RefusalReport& last_refusal() const { return report_; }

 private:
  enum class Bulk : std::uint8_t { none, announced, assumed };

  bool may_report_late() const;
  bool has_sure_inserts() const;
  bool must_send_for_triggers() const { return thd_->in_sub_stmt == 0 && buffer_.has_outlasting_write(); }
  Failure prepare_row();
  int status_of(const Result<handler::Verdict>& verdict);
  void warn_of_exceeded_limit();
  void report_late(int status);
  int encode_new_row(const uchar* record);
  int insert_numbered(const uchar* record);
  Result<handler::Verdict> insert_image(const handler::RowOrigin& origin);
  void begin_bulk(Bulk bulk);
  bool suits_loader() const;
  Failure advance_load();
  Failure settle_load(const Result<handler::Verdict>& verdict);
  Failure flush();
  int await_verdicts();
  void prefer_earlier_refusal();

  Binding& binding_;
  TABLE& form_;
  THD* const thd_;
  Session& session_;
  handler::WriteBuffer& buffer_;
  handler::RowWriter rows_;
  handler::Loader loader_{rows_};
  RowNumbering numbering_;
  RefusalReport report_;
  bool handles_duplicates_ = false;
  bool has_warned_of_limit_ = false;
  Bulk bulk_ = Bulk::none;
  std::optional<LargeLoad> load_;
  std::uint64_t skipped_rows_ = 0;  // that MariaDB does not know of
  std::optional<NextInserts> next_inserts_;
  Result<DirectUpdate::Counts> direct_counts_ = DirectUpdate::Counts{};
  Writer image_;  // of the present row
};

}  // namespace ndb::mariadb
