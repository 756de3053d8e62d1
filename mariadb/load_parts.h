// The rows of a load that has outgrown one transaction. They are committed in small parts, one after the other, each
// while the server reads the rows of the next. A part that fails has written nothing, and no later one is sent.
#pragma once
#include "server.h"

#include <future>

#include "client/cluster.h"

namespace ndb::mariadb {

class LoadParts {
 public:
  struct Row {
    std::string image;
    bool generated;  // its AUTO_INCREMENT number
  };
  struct Options {
    bool checks_foreign_keys, durable;
  };
  // The cluster must outlive it.
  LoadParts(client::Cluster& cluster, client::Table table, Options options)
      : cluster_(cluster), table_(std::move(table)), options_(options) {}

  bool add(Bytes image, bool generated);  // true: the part is full
  // Waits for the part that is being committed. If that has failed, `rows` gets its rows.
  Failure await(std::vector<Row>* rows);
  void send();  // the rows that were added. REQUIRES: await() has followed the last call

 private:
  Failure commit() const;

  client::Cluster& cluster_;
  const client::Table table_;
  const Options options_;
  Writer filling_, sent_;         // u32 bytes, an image and u8 generated, each
  std::size_t rows_ = 0;          // in filling_
  std::future<Failure> outcome_;  // last, so that the destructor waits for the thread first
};

}  // namespace ndb::mariadb
