#include "table_writer.h"

#include "errors.h"
#include "ha_ndb.h"
#include "load_statement.h"
#include "os/files.h"
#include "partitions.h"
#include <sql_trigger.h>

namespace ndb::mariadb {
namespace {

std::vector<TableId> tables_read_beside(const Binding& written) {
  THD* thd = written.form().in_use;
  std::vector<TableId> tables;
  if (!StatementTraits::of(thd).late_changes) return tables;
  for (const TABLE_LIST* t = thd->lex->query_tables; t != nullptr; t = t->next_global) {
    if (t->table == nullptr || t->table == &written.form()) continue;
    if (t->prelocking_placeholder != TABLE_LIST::PRELOCK_NONE) continue;
    if (const auto* other = dynamic_cast<ha_ndb*>(t->table->file)) tables.push_back(other->definition().id);
  }
  return tables;
}

}  // namespace

TableWriter::TableWriter(Binding& binding, Session& session, AutoIncrement& counter)
    : binding_(binding),
      form_(binding.form()),
      thd_(form_.in_use),
      session_(session),
      buffer_(session.buffer()),
      rows_(buffer_, binding.table(), tables_read_beside(binding)),
      numbering_(binding, session.transaction(), counter) {
  rows_.table().conflicts().set_keys(keys_in_blame_order(binding));
  session.add_writer(this);
}

// ---- what the statement permits

bool TableWriter::may_report_late() const {
  const StatementTraits traits = StatementTraits::of(thd_);
  if (!traits.late_inserts || form_.triggers != nullptr) return false;
  return !rows_.refers_to_itself() || traits.allows(Shortcut::late_verdict);
}

// For RETURNING and triggers, which see each row before the next one.
bool TableWriter::has_sure_inserts() const {
  if (may_report_late()) return false;
  if (handles_duplicates_) {  // its probe waits for the keys of later rows, so no trigger may change these
    if (thd_->in_sub_stmt != 0) return false;
    if (form_.triggers != nullptr && form_.triggers->has_triggers(TRG_EVENT_INSERT, TRG_ACTION_BEFORE)) return false;
  }
  if (thd_->in_sub_stmt != 0) return session_.shares_batch_with_triggers() && allows(thd_, Shortcut::foreseen_conflict);
  const StatementTraits traits = StatementTraits::of(thd_);
  const bool locks_existing_rows = handles_duplicates_ || !binding_.table().definition().foreign.empty();
  if (locks_existing_rows && traits.routines_lock_rows) return false;  // their locks must come first
  return traits.sure_inserts && (!traits.calls_routines || session_.shares_batch_with_triggers());
}

// A verdict can wait only if end_bulk(), end_changes() or the commit comes before MariaDB's answer.
Failure TableWriter::prepare_row() {
  if (session_.transaction().read_view().has_snapshot()) return {Error::read_only_snapshot, {}};
  const StatementTraits traits = StatementTraits::of(thd_);
  handler::WritePolicy policy;
  policy.batches = traits.allows(Shortcut::batched_write);
  policy.probes = traits.allows(Shortcut::foreseen_conflict);
  policy.inserts_many = bulk_ != Bulk::none;
  if (handles_duplicates_) {
    policy.on_conflict =
        thd_->lex->duplicates == DUP_ERROR ? handler::OnConflict::ignore : handler::OnConflict::replace;
    policy.skips_orphans = thd_->lex->ignore;
  }
  if (may_report_late()) {
    const bool is_scanning = form_.file->inited != ::handler::NONE && !handles_duplicates_;
    policy.late_inserts = policy.inserts_many || traits.commits_one_row;
    policy.late_changes = traits.late_changes && (policy.inserts_many || is_scanning);
  }
  policy.sure_inserts = has_sure_inserts();
  policy.outlasts = thd_->in_sub_stmt != 0 && session_.shares_batch_with_triggers();
  rows_.set_policy(policy);
  return buffer_.check_foreign_keys((thd_->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0);
}

void TableWriter::handle_duplicates(bool on) {
  if (!on) end_inserts();
  handles_duplicates_ = on;
}

// ---- verdicts

// MariaDB discards the warnings of a trigger, so the outer statement repeats this one.
void TableWriter::warn_of_exceeded_limit() {
  if (!session_.transaction().active()) return;
  client::Transaction& x = session_.transaction().client();
  const client::CascadeLimit limit = x.exceeded_limit();
  if (limit == client::CascadeLimit::none) return;
  if (thd_->in_sub_stmt == 0) x.forget_exceeded_limit();
  if (std::exchange(has_warned_of_limit_, true)) return;
  warn_as_unportable(thd_, limit == client::CascadeLimit::depth ? "a cascade has more than 15 levels"
                                                                : "an update cascades to its own table");
}

int TableWriter::status_of(const Result<handler::Verdict>& verdict) {
  warn_of_exceeded_limit();
  if (!verdict) return session_.fail(verdict.failure());
  const handler::Verdict& refusal = *verdict;
  if (!refusal) return 0;
  const int status = report_.describe(*refusal, binding_);
  return status != 0 ? status : session_.fail(refusal->failure);
}

void TableWriter::blame(const handler::Refusal& refusal) {
  NDB_CHECK(has_made(refusal.write));
  thd_->get_stmt_da()->set_current_row_for_warning(static_cast<long>(refusal.write.origin.row));
  Failure failure = numbering_.return_to(refusal);
  const bool is_sure = rows_.policy().sure_inserts && handles_duplicates_;
  const bool was_probed = refusal.write.is_insert() && (refusal.write.is_ordered() || is_sure);
  const bool would_go_on = handler::is_duplicate(refusal.failure.error) || rows_.policy().skips_orphans;
  if (!failure && was_probed && would_go_on) {
    dictionary().refresh_if_in_contact(os::monotonic_now());
    failure = {Error::stale_view, "the table has got another constraint during the statement"};
  }
  if (failure) {
    report(thd_, failure);
  } else {
    report_.print(refusal, binding_, session_.transaction(), 0);
  }
}

void TableWriter::report_late(int status) {
  warn_of_exceeded_limit();
  if (status != 0) session_.keep_late_error();
}

Failure TableWriter::flush() { return settle_load(loader_.finish()); }

Failure TableWriter::commit_rows() {
  Failure failure = flush();
  if (!failure) failure = buffer_.commit_part(false);
  if (failure) session_.fail(failure);  // it names a refused row
  return failure;
}

// MariaDB has failed at a row that it would not have reached if a buffered one is refused.
void TableWriter::prefer_earlier_refusal() {
  if (thd_->is_fatal_error || thd_->transaction_rollback_request || thd_->killed > KILL_BAD_DATA) return;
  if (session_.has_failed_statement() || rows_.policy().skips_orphans) return;
  if (!buffer_.has_batch() && loader_.is_empty()) return;
  if (thd_->killed == KILL_BAD_DATA) thd_->reset_killed();  // strict mode has stopped the statement with it
  const Result<handler::Verdict> verdict = loader_.finish();
  if (verdict && !verdict->has_value()) return;
  thd_->clear_error();
  thd_->get_stmt_da()->clear_warning_info(thd_->query_id);
  session_.fail(settle_load(verdict));
}

int TableWriter::await_verdicts() {
  if (thd_->is_error()) {
    prefer_earlier_refusal();
    return 0;
  }
  const Failure failure = flush();
  return failure ? session_.fail(failure) : 0;
}

void TableWriter::close() {
  if (!rows_.must_flush()) return;
  if (const Failure failure = buffer_.flush()) session_.fail(failure);
}

// ---- inserts

int TableWriter::encode_new_row(const uchar* record) {
  if (const int error = check_partition(form_)) return error;
  if (const Failure failure = binding_.encode(record, {}, session_.transaction(), image_))
    return session_.fail(failure);
  binding_.known().statistics->count_change();
  return 0;
}

int TableWriter::insert(const uchar* record) {
  session_.note_insert();
  // MariaDB opens the children of a table as it does the tables of a trigger, and then announces no bulk insert.
  const bool may_be_unannounced = bulk_ == Bulk::none && thd_->locked_tables_mode > LTM_LOCK_TABLES;
  if (may_be_unannounced) {
    const StatementTraits traits = StatementTraits::of(thd_);
    const bool has_batches = may_report_late() ? traits.inserts_many : traits.sure_inserts && has_sure_inserts();
    if (has_batches) begin_bulk(Bulk::assumed);
  }
  if (const Failure failure = prepare_row()) return session_.fail(failure);
  if (form_.found_next_number_field != nullptr) return insert_numbered(record);
  if (const int error = encode_new_row(record)) return error;
  return status_of(insert_image(numbering_.origin()));
}

int TableWriter::insert_numbered(const uchar* record) {
  AutoIncrement& counter = numbering_.counter();
  handler::RowOrigin origin = numbering_.origin();
  origin.generated = counter.row_returns();
  int status = 0;
  for (int draws = 1;; draws++) {
    if (form_.next_number_field != nullptr && record == form_.record[0]) {
      const int error = form_.file->update_auto_increment();
      if (error == HA_ERR_AUTOINC_READ_FAILED && thd_->is_error()) return kReported;
      if (error != 0) return error;
      if (counter.has_drawn(form_.file->insert_id_for_cur_row)) origin.generated = true;  // SET INSERT_ID draws none
    }
    if (const int error = encode_new_row(record)) return error;
    const Result<handler::Verdict> verdict = insert_image(origin);
    const bool is_number_taken = verdict && verdict->has_value() && (*verdict)->is_number_taken();
    if (!is_number_taken) {
      status = status_of(verdict);
      break;
    }
    const bool is_consecutive = origin.insert_id != 0 && !handles_duplicates_ && thd_->lex->many_values.elements > 1;
    const bool may_draw_again = !is_consecutive && draws < client::kConflictRetriesMax;
    if (const Failure failure = numbering_.discard_taken(may_draw_again)) return session_.fail(failure);
  }
  const bool is_duplicate = status == HA_ERR_FOUND_DUPP_KEY;
  counter.count_row(origin.generated && is_duplicate && thd_->lex->duplicates == DUP_REPLACE);
  if (is_duplicate && !origin.generated) numbering_.note_duplicate(image_.view());
  if (bulk_ != Bulk::none) return status;
  const Failure failure = numbering_.raise_counter();
  return failure ? session_.fail(failure) : status;
}

// If a buffered row is refused, the statement ends before it draws more.
Result<AutoIncrement::Interval> TableWriter::draw_numbers(std::uint64_t wanted) {
  const bool may_be_refused =
      handles_duplicates_ ? buffer_.has_ordered_write_to(rows_.table()) : !rows_.policy().sure_inserts;
  if (may_be_refused) {
    if (Failure failure = flush()) return failure;
  }
  return numbering_.counter().draw(numbering_.source(), form_, wanted);
}

Result<handler::Verdict> TableWriter::insert_image(const handler::RowOrigin& origin) {
  handler::NewRow row{std::string(image_.view()), origin};
  row.needs_verdict = numbering_.needs_verdict(row, rows_.policy());
  if (suits_loader() && loader_.takes(row)) {
    loader_.add(std::move(row));
  } else {
    if (loader_.has_pending_rows()) {
      if (Failure failure = flush()) return failure;
    }
    Result<handler::Verdict> verdict = rows_.insert(std::move(row), [this](const handler::RowWriter::EachRow& each) {
      if (thd_->in_sub_stmt != 0) return Failure{};
      if (!next_inserts_) {
        rows_.set_fresh_columns(next_inserts_.emplace(binding_).fresh_columns());
      }
      return next_inserts_->preview(each);
    });
    if (!verdict || verdict->has_value()) return verdict;
  }
  if (!origin.generated) numbering_.note_given(image_.view());
  if (Failure failure = advance_load()) return failure;
  return handler::Verdict();
}

// ---- many inserts

void TableWriter::begin_bulk(Bulk bulk) {
  NDB_CHECK(bulk != Bulk::none);
  bulk_ = bulk;
  if (StatementTraits::of(thd_).is_load && LargeLoad::may_commit(*thd_)) load_.emplace(binding_, session_);
}

int TableWriter::end_bulk() {
  int status = bulk_ == Bulk::none ? 0 : await_verdicts();
  if (status == 0 && !thd_->is_error()) {
    if (const Failure failure = rows_.table().conflicts().release_reserved()) status = session_.fail(failure);
  }
  bulk_ = Bulk::none;
  if (const Failure failure = numbering_.raise_counter()) status = session_.fail(failure);
  if (load_ && status == 0 && !thd_->is_error()) {
    if (const Failure failure = load_->finish()) status = session_.fail(failure);
  }
  load_.reset();
  correct_counts_of_load(thd_, std::exchange(skipped_rows_, 0), loader_.take_replaced_rows());
  return status;
}

void TableWriter::end_inserts() {
  warn_of_exceeded_limit();
  if (bulk_ == Bulk::assumed) {
    report_late(end_bulk());
  } else if (must_send_for_triggers()) {
    report_late(await_verdicts());
  }
}

// Only MariaDB can compare the virtual columns of a replaced row.
bool TableWriter::suits_loader() const {
  if (bulk_ == Bulk::none) return false;
  const StatementTraits traits = StatementTraits::of(thd_);
  if (!traits.is_load || traits.calls_routines) return false;
  if (!handles_duplicates_) return true;
  if (rows_.policy().on_conflict == handler::OnConflict::replace && form_.vfield != nullptr) return false;
  return traits.late_conflicts;
}

// After each row. A part ends between two batches, so its commit does not wait for the rows that the loader has now.
Failure TableWriter::advance_load() {
  const bool ends_batch = loader_.is_full();
  if (!ends_batch && !loader_.is_empty()) return {};
  if (load_ && load_->is_part_due(ends_batch)) {
    if (Failure failure = buffer_.flush()) return failure;
    if (Failure failure = numbering_.raise_counter()) return failure;
    if (Failure failure = load_->commit_part()) return failure;
  }
  return ends_batch ? settle_load(loader_.send()) : Failure{};
}

// Warns of the rows that the loader has skipped, and blames the one at which it has stopped.
Failure TableWriter::settle_load(const Result<handler::Verdict>& verdict) {
  warn_of_exceeded_limit();
  Diagnostics_area& conditions = *thd_->get_stmt_da();
  for (const handler::Refusal& skipped : loader_.take_skipped()) {
    const long present = conditions.set_current_row_for_warning(static_cast<long>(skipped.write.origin.row));
    report_.print(skipped, binding_, session_.transaction(), ME_WARNING);
    conditions.set_current_row_for_warning(present);
    skipped_rows_++;
  }
  if (!verdict) return verdict.failure();
  const handler::Verdict& refusal = *verdict;
  if (!refusal) return {};
  blame(*refusal);
  return refusal->failure;
}

// ---- updates and deletes

int TableWriter::update(Bytes old_image, const uchar* before, const uchar* after) {
  if (const int error = check_partition(form_)) return error;
  numbering_.counter().settle_row();
  if (!binding_.changes(old_image, before, after)) return HA_ERR_RECORD_IS_THE_SAME;
  if (const Failure failure = prepare_row()) return session_.fail(failure);
  if (const Failure failure = binding_.encode(after, old_image, session_.transaction(), image_))
    return session_.fail(failure);
  if (const int status = status_of(rows_.update(old_image, image_.view(), numbering_.origin()))) return status;

  if (numbering_.number_in(image_.view()) == numbering_.number_in(old_image)) return 0;
  numbering_.note_given(image_.view());
  if (bulk_ != Bulk::none || buffer_.has_ordered_write_to(rows_.table())) return 0;  // the verdict comes first
  const Failure failure = numbering_.raise_counter();
  return failure ? session_.fail(failure) : 0;
}

int TableWriter::remove(Bytes old_image, const ReadAhead* ahead) {
  if (const Failure failure = prepare_row()) return session_.fail(failure);
  binding_.known().statistics->count_change();
  handler::NextImages next;
  if (ahead != nullptr && thd_->lex->sql_command == SQLCOM_DELETE)
    next = [ahead](const handler::EachImage& each) { ahead->preview_locked(each); };
  return status_of(rows_.remove(old_image, numbering_.origin(), next));
}

int TableWriter::end_changes() {
  if (handles_duplicates_) return 0;
  int status = buffer_.has_ordered_write_to(rows_.table()) || must_send_for_triggers() ? await_verdicts() : 0;
  if (const Failure failure = numbering_.raise_counter()) status = session_.fail(failure);
  report_late(status);
  return status;
}

}  // namespace ndb::mariadb
