// Finds what a statement has done to one family of objects, by comparing them with their known states.
#pragma once
#include "objects/ledger.h"
#include "objects/local.h"
#include "objects/report.h"
#include "objects/store.h"

namespace ndb::objects {

struct ObjectComparison {
  const ObjectReport& report;
  unsigned family;
  const LocalFamily& kind;
  const Objects &known, &now;
  const Ledger& ledger;
  const ObjectStore& store;
  std::uint64_t server;  // this one

  ObjectStore::Entries entries() const;  // for the cluster
  ObjectNames local_changes() const;     // the statement's own, of objects that are not shared

 private:
  bool may_have_made(const ObjectName& name) const;
  bool is_its_business(const ObjectName& name) const;
  std::map<ObjectName, bool> renamed() const;  // whether each is shared afterwards
  bool joins(const ObjectName& name, Bytes state) const;
  void sign(ObjectStore::Entries* entries) const;
};

}  // namespace ndb::objects
