#include "log_input.h"

#include "log_gate.h"
#include "object_store.h"

namespace ndb::mariadb {

client::FeedReader& LogInput::open_feed(const client::FeedOptions& options) {
  feed_ = cluster_.feed(options);
  return feed_.reader();
}

Result<const feed::Batch*> LogInput::next_slice() {
  if (log_gate().is_closed()) return Error::cancelled;
  Result<const feed::Batch*> slice = feed_.next(LogGate::kBeat);
  if (slice && *slice != nullptr) values_.begin_batch((*slice)->epoch);
  return slice;
}

bool LogInput::holds_objects(const meta::Table& t) {
  return ObjectStore::is_in(ObjectStore::Of::objects, t) || ObjectStore::is_in(ObjectStore::Of::accounts, t);
}

Failure LogInput::add_object(const feed::NetChange& row, binlog::ObjectChanges* objects) {
  if (row.after.empty()) return {};  // a drop only empties the state
  const ObjectName name = ObjectStore::object_in(row.table->shape, row.after).first;
  if (!binlog::is_logged_kind(name.kind)) {
    if (name.kind == objects::kRenameKind || std::exchange(has_warned_, true)) return {};
    sql_print_warning("NDB: the binary log leaves out triggers, events and accounts, such as %s", name.title().c_str());
    return {};
  }
  const auto read_state = [&](Bytes image, std::string* whole) -> Result<bool> {
    const store::Value state = ObjectStore::object_in(row.table->shape, image).second;
    if (state.reference) return values_.read(row.table->definition->side, state, whole);
    if (!state.is_null()) *whole = state.bytes;
    return true;
  };
  binlog::ObjectChange& change = (*objects)[{name.kind, {name.database, name.name}}];
  const Result<bool> found = read_state(row.after, &change.after);
  if (!found) return found.failure();
  if (!*found) return {Error::feed_gap, fmt::format("the definition of {} is lost", name.title())};
  return row.before.empty() ? Failure{} : read_state(row.before, &change.before).failure();
}

}  // namespace ndb::mariadb
