// What an entry of the metadata log means for the transactions that are open.
#pragma once
#include "meta/command.h"
#include "wire/drain.h"

namespace ndb::meta {

// A transaction that has used the table under one catalog has done just what it would have done under the other.
bool is_used_alike(TableId table, const Catalog& before, const Catalog& after);

bool takes_operations(const Table* t);  // null: it is dropped
// The branches of a transaction that has used the table are still where its rows are locked.
bool keeps_branches(const Table& before, const Table* after);

struct Disruption {
  wire::DrainScope scope;
  std::string work;         // "the stop of node 2"
  bool is_patient = false;  // the work waits for as long as it takes, and aborts no transaction
};
// Nothing: the command is no planned work, would be refused, or disturbs no transaction.
std::optional<Disruption> disruption_by(const Command& command, const Catalog& catalog);

}  // namespace ndb::meta
