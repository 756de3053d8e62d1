#include "sequence.h"

#include <deque>

#include "connections.h"
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "meta/server_image.h"
#include "schema_client.h"
#include "sequence_lock.h"
#include "sequence_state.h"
#include "settings.h"
#include "statement.h"
#include "write_gate.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kDrawnTogetherMax = 1024;
constexpr std::size_t kDrawnFirst = 2;  // the value of one NEXTVAL, and the one that is installed after it

// The only row of a sequence's table.
class SequenceRow {
 public:
  SequenceRow(client::Table table, const TABLE_SHARE& share)
      : table_(std::move(table)), first_field_(*share.field[0]) {}

  Result<SequenceState> read() const {
    const auto cluster = connections().get();
    std::string image;
    const Result<bool> found = cluster ? (*cluster)->read(table_, key_, &image) : cluster.failure();
    return found ? decoded(image) : found.failure();
  }

  // In a transaction of its own, which no rollback undoes. `change` may be called again.
  // If the row is still as `expected`, that takes one round trip instead of two.
  Failure update(bool is_durable, const std::optional<SequenceState>& expected,
                 const std::function<void(SequenceState&)>& change) const {
    if (expected) {
      SequenceState state = *expected;
      change(state);
      Failure failure = in_transaction(is_durable, [&](client::Transaction& x) {
        const Failure refused = add(x, wire::Op::read_exclusive, *expected, wire::kExpected | wire::kNoWait);
        return refused ? refused : add(x, wire::Op::write, state);
      });
      if (failure.error != Error::verify_failed) return failure;
    }
    return in_transaction(is_durable, [&](client::Transaction& x) -> Failure {
      std::string image;
      const Result<bool> found = x.read_key(table_, key_, &image, client::Lock::exclusive);
      auto state = found ? decoded(image) : found.failure();
      if (!state) return state.failure();
      change(*state);
      return add(x, wire::Op::write, *state);
    });
  }

  Failure write(const SequenceState& state) const {
    return in_transaction(true, [&](client::Transaction& x) { return add(x, wire::Op::write, state); });
  }

 private:
  static Failure in_transaction(bool is_durable, const std::function<Failure(client::Transaction&)>& work) {
    const auto cluster = connections().get();
    if (!cluster) return cluster.failure();
    WriteGate::Pass pass(servers::Space::commits);
    if (Failure failure = pass.enter(current_thd)) return failure;
    return (*cluster)->run([&](client::Transaction& x) {
      const Failure failure = work(x);
      return failure ? failure : x.commit(is_durable);
    });
  }

  Result<SequenceState> decoded(Bytes image) const {
    if (image.empty()) return {Error::no_such_row, "the sequence was not created completely; drop it"};
    SequenceState::Numbers numbers{};
    for (std::size_t i = 0; i < numbers.size(); i++)
      numbers.at(i) = table_.shape().get(image, static_cast<std::uint16_t>(i)).i;
    return SequenceState(numbers, first_field_);
  }

  Failure add(client::Transaction& x, wire::Op op, const SequenceState& state, std::uint8_t flags = 0) const {
    std::vector<store::Value> values;
    for (const longlong number : state.numbers()) {
      const bool is_signed = table_.definition().columns[values.size()].type != meta::Type::ubigint;
      values.push_back(is_signed ? store::Value::of_int(number)
                                 : store::Value::of_uint(static_cast<ulonglong>(number)));
    }
    values.push_back(store::Value::of_bytes(key_));
    Writer image;
    if (const Error e = table_.shape().encode(values, image); e != Error::ok) return table_.shape().explain(values, e);
    return x.add(op, table_, key_, image.view(), flags);
  }

  client::Table table_;
  const Field& first_field_;
  std::string key_ = std::string(meta::kHiddenKeyBytes, '\0');
};

// The values that this server has drawn in advance. Its lock guards them.
class Reserve final : public Handler_share {
 public:
  SequenceLock lock;
  std::atomic<std::size_t> statements = 0;  // that may draw

  // Gives back what is unused, lets `change` act on the cluster's state, and draws anew.
  Failure renew(const SequenceRow& row, std::size_t wanted, const std::function<void(SequenceState&)>& change = {}) {
    const std::optional<SequenceState> unused = values_.empty() ? std::nullopt : std::optional(values_.front().before);
    const std::optional<SequenceState> left = left_;
    const bool only_gives_back = wanted == 0 && !change;
    is_durable_ = !only_gives_back && (settings::durable(current_thd) || (is_durable_ && statements != 0));
    Failure failure = row.update(is_durable_, left, [&](SequenceState& state) {
      if (unused && state == left) state = *unused;
      if (change) change(state);
      for (values_.clear(); values_.size() < wanted;) {
        const SequenceState before = state;
        const std::optional<SequenceState> drawn = state.draw();
        if (!drawn) break;
        values_.push_back({before, *drawn});
      }
      left_ = state;
    });
    drawn_together_ = wanted;
    if (failure) values_.clear();
    return failure;
  }

  // MariaDB has moved from the installed value to this state, by NEXTVAL or by SETVAL.
  Failure follow(const SequenceRow& row, const SequenceState& moved) {
    if (values_.empty() || !moved.follows(values_.front().drawn))
      return renew(row, 1, [&](SequenceState& state) { state.advance_to(moved); });
    if (values_.size() > 1) return values_.pop_front(), Failure{};
    const Unused in_use = values_.front();
    values_.clear();
    Failure failure = renew(row, std::min(2 * drawn_together_, kDrawnTogetherMax));
    if (failure) values_ = {in_use}, left_.reset();  // MariaDB goes back to that value
    return failure;
  }

  // REQUIRES: renew() has succeeded.
  void install(SEQUENCE& in_memory) const {
    (values_.empty() ? left_.value().without_cache() : values_.front().drawn).install(in_memory);
  }
  bool is_empty() const { return values_.empty(); }

 private:
  struct Unused {
    SequenceState before, drawn;
  };
  std::deque<Unused> values_;
  std::optional<SequenceState> left_;  // in the cluster
  std::size_t drawn_together_ = 1;
  bool is_durable_ = false;  // one of the statements that share the values may need that
};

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
          return failure ? report_change(ha_thd(), failure) : 0;
        },
        kReported);
  }

  Reserve& reserve() {
    lock_shared_ha_data();
    SCOPE_EXIT([&] { unlock_shared_ha_data(); });
    if (table_share->ha_share == nullptr) table_share->ha_share = new Reserve;
    return *static_cast<Reserve*>(table_share->ha_share);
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
    return reserve().lock.run(*table, [&] { return install_first_value(command); });
  }

  Failure install_first_value(enum_sql_command command) {
    SEQUENCE& sequence = *table_share->sequence;
    if (command == SQLCOM_ALTER_SEQUENCE) {  // it starts from the first value that is not cached
      auto state = row_.value().read();
      if (state) state->take_options(SequenceState(*state)), state->install(sequence);
      return state.failure();
    }
    if (Failure f = reserve().renew(row_.value(), kDrawnFirst)) return f;
    reserve().install(sequence);
    reserve().statements++;
    may_draw_ = true;
    return {};
  }

  // Values that cannot go back leave a gap.
  Failure end_statement() {
    if (!std::exchange(may_draw_, false)) return {};
    if (--reserve().statements != 0) return {};
    (void)reserve().lock.run(*table, [&] {
      if (reserve().statements != 0 || reserve().is_empty()) return Failure{};
      return reserve().renew(row_.value(), 0);
    });
    return {};
  }

  // MariaDB holds the lock of the sequence.
  Failure write_change(const SequenceState& written) {
    SEQUENCE& sequence = *table_share->sequence;
    const LEX& lex = *ha_thd()->lex;
    const bool alters = lex.sql_command == SQLCOM_ALTER_SEQUENCE;
    if (const SequenceState moved = SequenceState::of(sequence); !alters && written.has_row_of(moved)) {
      if (Failure f = reserve().follow(row_.value(), moved)) return f;
      return reserve().install(sequence), Failure{};
    }
    if (alters && may_draw_) Statement::of(ha_thd()).finally([this] { install_again(); });
    const bool keeps_place = alters && !restarts(written, sequence);
    return reserve().renew(row_.value(), may_draw_ ? 1 : 0, [&](SequenceState& state) {
      keeps_place ? state.take_options(written) : void(state = written);
    });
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
