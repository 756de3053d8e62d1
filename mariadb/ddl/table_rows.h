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

  Bytes image() const { return image_; }  // of the row that is being visited

  // In the following, `goes` judges the record.
  Result<std::vector<std::string>> keys_of(const std::function<bool()>& goes);
  // It takes the result of keys_of(), and commits once, durably. txn_too_large: nothing is removed.
  Failure remove(std::span<const std::string> keys, const std::function<bool()>& goes);
  // Writes the other rows to an empty table with the same definition. REQUIRES: nobody else writes to either.
  Failure copy_to(const TableName& copy, const std::function<bool()>& goes);

 private:
  Failure bind();
  Failure repeat(const std::function<Failure()>& work);
  Failure scan(const Visit& visit, Order order);
  Result<bool> decode(Bytes image);
  Failure try_to_remove(std::span<const std::string> keys, const std::function<bool()>& goes);

  TABLE& form_;
  const TableName name_;
  std::shared_ptr<client::Cluster> cluster_;
  std::unique_ptr<Binding> binding_;
  handler::Transaction reader_;
  std::string key_, image_;  // of the row in the record
};

}  // namespace ndb::mariadb
