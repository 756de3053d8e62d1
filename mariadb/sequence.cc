#include "sequence.h"

#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "meta/server_image.h"
#include "schema_client.h"
#include "sequence_reserve.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

// How often the statement can draw, if that is known. MariaDB opens a sequence once for each of its NEXTVALs.
SequenceReserve::Demand demand_of(const THD& thd, const TABLE_SHARE& sequence) {
  LEX& statement = *thd.lex;
  const bool inserts_one_row = has_trait(statement, kInsertsValues) && statement.many_values.elements == 1;
  SequenceReserve::Demand demand{.is_open = statement.uses_stored_routines() || has_trait(statement, kLocksTables)};
  for (const TABLE_LIST* t = statement.query_tables; t != nullptr; t = t->next_global) {
    const bool is_target = inserts_one_row && t == statement.query_tables;
    if (t->table != nullptr && t->table->s == &sequence && t->lock_type >= TL_FIRST_WRITE) demand.values++;
    const bool is_sequence = t->table != nullptr && t->table->s->sequence != nullptr;
    if (!is_sequence && !is_target && t->prelocking_placeholder != TABLE_LIST::PRELOCK_FK) demand.is_open = true;
  }
  if (demand.values == 0) return {.values = 1, .is_open = true};
  return demand;
}

// MariaDB puts its own ha_sequence in front of it, which passes on only some calls.
class SequenceHandler final : public ha_ndb {
 public:
  using ha_ndb::ha_ndb;

  int create(const char* path, TABLE* form, HA_CREATE_INFO* options) override {
    return guarded([&] { return ha_ndb::create(path, form, options); }, kReported);
  }
  int open(const char* path, int, uint) override {
    return run([&]() -> Failure {
      const auto known = dictionary().find(TableName::of_path(path));
      if (!known) return known.failure();
      if ((*known)->table.definition().columns.size() != SequenceState::kNumbers + 1) return {Error::no_such_table, {}};
      known_ = *known;
      row_.emplace((*known)->table, *table_share);
      ref_length = 1;
      return {};
    });
  }
  int close() override { return 0; }
  int extra(ha_extra_function) override { return 0; }
  int info(uint) override { return stats.records = 1, 0; }
  int external_lock(THD* thd, int type) override {
    return run([&] {
      if (type != F_UNLCK && thd->lex->sql_command == SQLCOM_CREATE_TRIGGER)  // MariaDB looks for an .frm file
        return server_error(ER_TRG_ON_VIEW_OR_TEMP_TABLE, table_share->table_name.str);
      if (type != F_WRLCK) {
        file_.unlock(*table_share);
        return type == F_UNLCK ? end_statement() : await_read_lock();
      }
      if (thd->lex->sql_command == SQLCOM_ALTER_SEQUENCE) {
        const auto sequence = servers::Resource::of(known_->table.definition(), servers::Mode::exclusive);
        if (Failure failure = lock_for_change(thd, {sequence})) return failure;
      }
      if (Failure failure = file_.lock(thd, *table_share, *known_)) return failure;
      return begin_statement(*thd);
    });
  }

  int rnd_init(bool) override { return is_read_ = false, 0; }
  int rnd_end() override { return 0; }
  int rnd_next(uchar* record) override {
    return std::exchange(is_read_, true) ? HA_ERR_END_OF_FILE : rnd_pos(record, nullptr);
  }
  void position(const uchar*) override { *ref = 0; }
  int rnd_pos(uchar* record, uchar*) override {
    return run([&]() -> Failure {
      const auto state = row_.value().read();
      if (!state) return state.failure();
      std::memcpy(record, table_share->default_values, table_share->null_bytes);
      const SequenceState::Numbers numbers = state->numbers();
      for (uint f = 0; f < table_share->fields; f++) {
        const Field& field = *table->field[f];
        std::memcpy(record + field.offset(table->record[0]), &numbers.at(f), field.pack_length());
      }
      return {};
    });
  }

  int write_row(const uchar*) override {
    return run([&] { return row_.value().write(SequenceState::of_record(*table)); });
  }
  int update_first_row(const uchar*) override {
    return run(
        [&] { return reserve().lock.run_locked([&] { return write_change(SequenceState::of_record(*table)); }); });
  }

  // MariaDB passes on none of the later calls of an ALTER TABLE, so this one does the work.
  enum_alter_inplace_result check_if_supported_inplace_alter(TABLE*, Alter_inplace_info* info) override {
    const int error = run([&] {
      if (info->alter_info->flags != ALTER_RECREATE) return sequence_cannot_be_altered();
      remove_frm_afterwards(ha_thd(), table_share->normalized_path.str);
      return SchemaClient(ha_thd()).reorganise(known_->table.definition());
    });
    return error != 0 ? HA_ALTER_ERROR : HA_ALTER_INPLACE_INSTANT;
  }

 private:
  template <class Work>
  int run(const Work& work) {
    return guarded(
        [&] {
          const Failure failure = work();
          if (failure.error == Error::row_changed) return report(ha_thd(), failure);
          return failure ? report_change(ha_thd(), failure) : 0;
        },
        kReported);
  }

  SequenceReserve& reserve() {
    lock_shared_ha_data();
    SCOPE_EXIT([&] { unlock_shared_ha_data(); });
    if (table_share->ha_share == nullptr) table_share->ha_share = new SequenceReserve;
    return *static_cast<SequenceReserve*>(table_share->ha_share);
  }

  // MariaDB takes it around each read of the row. While it initialises the sequence, it holds the lock already.
  Failure await_read_lock() {
    if (table_share->sequence->initialized != SEQUENCE::SEQ_READY_TO_USE) return {};
    return reserve().lock.run(*table, [] { return Failure{}; });
  }

  Failure begin_statement(const THD& thd) {
    const SEQUENCE& sequence = *table_share->sequence;
    const enum_sql_command command = thd.lex->sql_command;
    if (sequence.initialized != SEQUENCE::SEQ_READY_TO_USE || command == SQLCOM_ALTER_TABLE) return {};
    return reserve().lock.run(*table, [&] { return install_first_value(thd); });
  }

  Failure install_first_value(const THD& thd) {
    SEQUENCE& sequence = *table_share->sequence;
    if (thd.lex->sql_command == SQLCOM_ALTER_SEQUENCE) {  // it starts from the first value that is not cached
      auto state = row_.value().read();
      if (state) state->take_options(SequenceState(*state)), state->install(sequence);
      return state.failure();
    }
    if (Failure f = reserve().enter(row_.value(), thd, [&] { return demand_of(thd, *table_share); })) return f;
    reserve().install(sequence);
    may_draw_ = true;
    return {};
  }

  // Values that cannot go back leave a gap.
  Failure end_statement() {
    if (!std::exchange(may_draw_, false)) return {};
    if (reserve().leave(*ha_thd())) (void)reserve().lock.run(*table, [&] { return reserve().give_back(row_.value()); });
    return {};
  }

  // MariaDB holds the lock of the sequence.
  Failure write_change(const SequenceState& written) {
    SEQUENCE& sequence = *table_share->sequence;
    const LEX& lex = *ha_thd()->lex;
    const bool alters = lex.sql_command == SQLCOM_ALTER_SEQUENCE;
    if (const SequenceState moved = SequenceState::of(sequence); !alters && written.has_row_of(moved)) {
      if (Failure f = reserve().follow(row_.value(), *ha_thd(), moved)) return f;
      return reserve().install(sequence), Failure{};
    }
    if (alters && may_draw_) Statement::of(ha_thd()).finally([this] { install_again(); });
    const bool keeps_place = alters && !restarts(written, sequence);
    return reserve().redefine(
        row_.value(), [&](SequenceState& state) { keeps_place ? state.take_options(written) : void(state = written); });
  }

  // ALTER SEQUENCE ends by installing its own state, and under LOCK TABLES no begin_statement() corrects that.
  void install_again() {
    SEQUENCE& sequence = *table_share->sequence;
    sequence.write_lock(table);
    SCOPE_EXIT([&] { sequence.write_unlock(table); });
    if (!reserve().is_empty()) reserve().install(sequence);
  }

  // ALTER SEQUENCE has overwritten its list of clauses by now.
  bool restarts(const SequenceState& written, const SEQUENCE& sequence) const {
    return written.numbers().front() != sequence.reserved_until;
  }

  std::shared_ptr<const KnownTable> known_;
  LockedTableFile file_;
  std::optional<SequenceRow> row_;
  bool is_read_ = false, may_draw_ = false;
};

}  // namespace

void add_sequence_state(meta::Table* t) {
  t->columns.push_back(
      {.name = std::string(schema::kSequenceStateColumn), .type = meta::Type::bigint, .nullable = false});
  t->server_rule = "its sequence";
}

::handler* new_sequence_handler(handlerton* engine, TABLE_SHARE* share, MEM_ROOT* root) {
  return new (root) SequenceHandler(engine, share);
}

Failure sequence_cannot_be_altered() {
  return unsupported("ALTER TABLE of a sequence; use ALTER SEQUENCE or RENAME TABLE");
}

}  // namespace ndb::mariadb
