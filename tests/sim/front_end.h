// A small SQL server over the statement layer. It runs statements on tables of integers row by row, as MariaDB does.
#pragma once
#include "handler/loader.h"

namespace ndb::simtest {

struct RowStatement {
  using Row = std::vector<std::int64_t>;  // 0 stands for NULL; the first column is the primary key
  enum class Verb : std::uint8_t { insert, upsert, load, update, remove };

  Verb verb = Verb::insert;
  std::vector<Row> rows{};                                      // an update or delete uses only their keys
  handler::OnConflict on_conflict = handler::OnConflict::fail;  // of an insert or a load
  std::uint16_t column = 0;                                     // an update or upsert adds `step` to it
  std::int64_t step = 0;
  bool returns_rows = false;  // an insert or upsert then needs each verdict at once
};

class FrontEnd {
 public:
  // `buffers`: with all that a WritePolicy can permit; otherwise with nothing.
  FrontEnd(client::Cluster& cluster, bool buffers);

  // Returns what a client would see, such as "row 2 duplicates key 0, 3 rows". A refused statement is undone, and has
  // no count of rows. A failure has ended the transaction, or may have. With `commits`, the statement is a transaction.
  Result<std::string> run(const client::Table& table, const RowStatement& statement, bool commits);
  Failure commit();  // learns the outcome even if the answer is lost
  void roll_back() { buffer.end_transaction(); }
  Result<std::string> rows_of(const client::Table& table);  // as the transaction sees them, sorted

  handler::Transaction x;
  handler::WriteBuffer buffer;
  std::function<void(std::size_t row)> before_row = [](std::size_t) {};  // counted from 1

 private:
  Failure commit_for_sure();

  const bool buffers_;
};

std::string image_of(const client::Table& table, const RowStatement::Row& row);

}  // namespace ndb::simtest
