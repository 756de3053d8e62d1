// What clients say about themselves, so that operators can tell them apart. No right depends on any of it.
#pragma once
#include "wire/records.h"

namespace ndb::wire {

// To a data node, after its hello.
struct ClientName {
  static constexpr Type kType = Type::client_name;
  std::string program, host;
  std::uint32_t process = 0;
  bool sql_server = false;
  std::uint16_t sql_port = 0;
  NDB_FIELDS(program, host, process, sql_server, sql_port)
  friend bool operator==(const ClientName&, const ClientName&) = default;
};

// What a transaction relies on. Its coordinator refuses the commit if either has ended. 0 = none.
struct Fence {
  Version lease = 0;       // of its SQL server
  Version table_lock = 0;  // meta::TableLock::since
  NDB_FIELDS(lease, table_lock)
};

struct FenceState {
  View view = 0;        // of the worker's catalog
  Version drained = 0;  // no transaction commits here whose lease had ended at this version
  NDB_FIELDS(view, drained)
};

// The connection for which an SQL server works.
struct SqlUser {
  std::uint64_t connection = 0;  // 0 = none
  std::string account;
  Fence fence{};  // only a TransactionUser carries it
  NDB_FIELDS(connection, account)
};

// To the coordinator, ahead of the transaction's first request.
struct TransactionUser {
  static constexpr Type kType = Type::transaction_user;
  std::uint64_t number = 0;  // TxnId::number
  SqlUser user;
  NDB_FIELDS(number, user, user.fence)
};

// To the keeper, with each list of epochs: the oldest snapshots of the client.
struct SnapshotUsers {
  static constexpr Type kType = Type::snapshot_users;
  static constexpr std::size_t kMax = 64;
  struct Item {
    Epoch epoch = 0;
    std::uint64_t age_ms = 0;
    SqlUser user;
    NDB_FIELDS(epoch, age_ms, user)
  };
  std::vector<Item> items;
  NDB_FIELDS(items)
};

}  // namespace ndb::wire
