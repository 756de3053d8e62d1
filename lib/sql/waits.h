// How a session of SQLite waits for a change of a definition.
#pragma once
#include "schema/executor.h"
#include "sql/state.h"

namespace ndb::sql {

class Waits final : public schema::Requester {
 public:
  Waits(Session::State& state, client::Schema& schema, bool for_busy_tables)
      : state_(state), schema_(schema), for_busy_tables_(for_busy_tables) {}

  bool is_interrupted() const override { return state_.interrupted; }
  Failure may_wait(const Failure& busy, Time) override {
    if (!for_busy_tables_ || state_.interrupted) return busy;
    if (!busy.text.empty()) schema_.waits(busy);
    return {};
  }
  Failure await(Version version) override {
    if (version == 0) return {};
    if (Failure f = state_.cluster->wait_for(version)) return f;
    state_.cluster->wait_for_nodes();
    return {};
  }

 private:
  Session::State& state_;
  client::Schema& schema_;
  const bool for_busy_tables_;
};

}  // namespace ndb::sql
