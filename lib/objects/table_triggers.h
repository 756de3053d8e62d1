// Tells the catalog which writes to which tables fire a shared trigger (meta/triggers.h).
#pragma once
#include "client/cluster.h"
#include "meta/catalog.h"
#include "objects/name.h"

namespace ndb::objects {

using TableEvents = meta::NoteTriggers::Tables;

meta::TriggerEvents events_of_trigger(Bytes state);  // all of them, if its definition cannot be understood
// It passes over other objects, and over a trigger whose table is not in the catalog.
void add_trigger(const ObjectName& name, Bytes state, const meta::Catalog& catalog, TableEvents* tables);
// The tables of which the catalog says something else. One that should have no note gets no events.
TableEvents differences(TableEvents wanted, const meta::TriggeredTables& noted);

// A table's note follows it, so `t` can only be the subject of a trigger with another identity if it has a note. That
// decides where the journal has forgotten the identity. The tables of a cluster that follows another may have any.
bool lacks_claim_to(std::uint64_t identity, const meta::Table& t, const meta::Catalog& catalog);

// Returns when all data nodes enforce it. The parameters are those of meta::NoteTriggers, without its limit.
Failure note_triggers(client::Cluster& cluster, const TableEvents& tables, Version seen);
// For a tool that has written rows of mysql.ndb_objects, or has raised the feature level. It needs no SQL server.
Failure note_stored_triggers(client::Cluster& cluster);

}  // namespace ndb::objects
