// Passes of ALTER TABLE over a table's rows, while all servers go on writing. They use transactions of their own, and
// hold no lock for long.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

class TableRows {
 public:
  // `form` is MariaDB's definition of the table as it is now; each row arrives in its record[0].
  TableRows(TABLE& form, TableName name) : form_(form), name_(std::move(name)) {}

  enum class Order : std::uint8_t { any, primary };
  // Visits at least the rows that are there all the while, until `visit` fails or returns false. After a temporary
  // error it starts again, with the number 1.
  using Visit = std::function<Result<bool>(std::uint64_t number)>;
  Failure read(const Visit& visit, Order order = Order::any);

  // `judge` may change the record. Unless it keeps the row, it judges it again under a lock, and that verdict counts.
  // Rows are committed in small batches, so a failure leaves the earlier ones changed.
  enum class Verdict : std::uint8_t { keep, update, remove };
  Failure change(const std::function<Verdict()>& judge);

 private:
  Failure bind();
  Failure repeat(const std::function<Failure()>& work);
  Failure scan(const Visit& visit, Order order);
  Result<bool> decode(Bytes image);
  Failure change_batch(const std::vector<std::string>& keys, const std::function<Verdict()>& judge);

  TABLE& form_;
  const TableName name_;
  std::shared_ptr<client::Cluster> cluster_;
  std::unique_ptr<Binding> binding_;
  handler::Transaction reader_;
  std::string key_;  // of the row in the record
};

}  // namespace ndb::mariadb
