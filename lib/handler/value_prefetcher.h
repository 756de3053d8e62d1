// Fetches the long TEXT and BLOB values of a statement's next rows together with the one that it reads.
//
// The parts of a value never change (store/long_value.h), so it does not matter at which moment they were fetched. The
// batches grow while their values are used.
#pragma once
#include <map>

#include "handler/committed_rows.h"

namespace ndb::handler {

class ValuePrefetcher {
 public:
  // Shows the references that will probably be read next, until `each` returns false.
  using EachReference = std::function<bool(Bytes reference)>;
  using NextReferences = std::function<void(const EachReference& each)>;

  explicit ValuePrefetcher(const client::Table& table) : table_(table) {}  // it must outlive this

  // REQUIRES: the value is a reference in one of these rows.
  Failure read(const CommittedRows& rows, const store::Value& value, const NextReferences& next, std::string* whole);

 private:
  using Values = std::map<std::string, std::vector<std::string>, std::less<>>;  // the rows of their parts, by reference
  Failure fetch(const CommittedRows& rows, Bytes reference, const NextReferences& next);
  bool take(Bytes reference, std::string* whole);

  const client::Table& table_;
  Values fetched_;
  std::size_t used_ = 0;  // values, since the last fetch()
};

}  // namespace ndb::handler
