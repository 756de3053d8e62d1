// How the handler writes rows, and what it says when they collide.
#include "errors.h"
#include "foreign_keys.h"
#include "ha_ndb.h"
#include "handler/rivals.h"
#include "partitions.h"
#include "settings.h"
#include "shortcuts.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

constexpr int kRacesMax = 16;  // for one row whose rivals keep vanishing

bool is_duplicate(Error e) { return e == Error::row_exists || e == Error::unique_violation; }

// These three keep other items where RETURNING has its own.
bool returns_rows(LEX& statement) {
  const enum_sql_command command = statement.sql_command;
  return command != SQLCOM_UPDATE && command != SQLCOM_UPDATE_MULTI && command != SQLCOM_DELETE_MULTI &&
         statement.has_returning();
}

}  // namespace

ndb::handler::Table& ha_ndb::writes() {
  return writes_ ? *writes_ : writes_.emplace(session_->transaction(), cluster_table());
}

// ---- failures

// The first key in which another row has the same values, as InnoDB would name it. MAX_KEY: there is none any more.
Result<uint> ha_ndb::key_in_the_way(const Step& step, client::Lock lock) {
  ndb::handler::Transaction& x = session_->transaction();
  const store::RowShape& shape = cluster_table().shape();
  const auto is_other = [&](Bytes key) { return step.key.empty() || !shape.same_key(step.key, key); };
  store::KeyBuffer buffer;
  for (uint k = 0; k < table->s->keys; k++) {
    const Binding::BoundKey& key = binding_->key(k);
    if (key.primary && is_other(shape.key_of(step.image, buffer))) {
      ndb::handler::RowSource row(x, cluster_table(), {.lock = lock, .newest = true});
      if (Failure f = row.by_key(shape.key_of(step.image, buffer))) return f;
      if (!row.at_end()) return k;
    } else if (key.unique >= 0) {
      std::set<std::string> rivals;
      if (Failure f = find_rivals(x, cluster_table(), static_cast<std::size_t>(key.unique), step.image, lock, &rivals))
        return f;
      if (std::ranges::any_of(rivals, is_other)) return k;
    }
  }
  return MAX_KEY;
}

// MariaDB's own statuses let IGNORE, REPLACE and ON DUPLICATE KEY UPDATE go on.
int ha_ndb::status_of(const Step& step, const Failure& failure) {
  const bool orphan = failure.error == Error::no_parent_row;
  if (!is_duplicate(failure.error) && !orphan && failure.error != Error::row_referenced) return fail(failure);
  const bool locks = handles_duplicates_ && ha_thd()->lex->duplicates != DUP_ERROR && session_->transaction().open();
  Result<uint> key = is_duplicate(failure.error) ? table->s->primary_key : MAX_KEY;
  child_keys_.clear();
  if (is_duplicate(failure.error) && step.kind == Step::Kind::update && !definition().children.empty() &&
      session_->transaction().open())
    child_keys_ = keys_under_cascades(definition(), failure.error == Error::row_exists);
  // A row without a parent may be a duplicate, too, and that counts first.
  if (orphan || !child_keys_.empty() || (is_duplicate(failure.error) && (locks || !definition().unique.empty()))) {
    const Failure f = session_->attempt([&] {
      key = key_in_the_way(step, locks ? client::Lock::exclusive : client::Lock::none);
      return key.failure();
    });
    if (f) return fail(f);
  }
  duplicate_key_ = *key;
  if (*key == MAX_KEY && !child_keys_.empty()) return HA_ERR_FOREIGN_DUPLICATE_KEY;
  if (is_duplicate(failure.error) || *key != MAX_KEY) return HA_ERR_FOUND_DUPP_KEY;
  error_text_ = violated_constraint(definition(), failure);
  return orphan ? HA_ERR_NO_REFERENCED_ROW : HA_ERR_ROW_IS_REFERENCED;
}

bool ha_ndb::blame(const Step& step, const Failure& failure) {
  ndb::handler::Transaction& x = session_->transaction();
  if (!x.open()) x.end();  // its own writes are gone
  return report_refusal(step, status_of(step, failure), failure);
}

bool ha_ndb::report_refusal(const Step& step, int status, const Failure& failure) {
  ndb::handler::Transaction& x = session_->transaction();
  if (const Failure taken = take_back_numbers(step, status)) return fail(taken), false;
  if (step.refusable && step.kind == Step::Kind::insert && (status == HA_ERR_FOUND_DUPP_KEY || ha_thd()->lex->ignore))
    return fail({Error::stale_view, "the table has got another constraint during the statement"}), false;
  const bool skips = step.may_be_skipped && x.open() && !ha_thd()->is_error();
  const myf flags = skips ? ME_WARNING : 0;
  const bool in_child = status == HA_ERR_FOREIGN_DUPLICATE_KEY;
  if (in_child || (status == HA_ERR_FOUND_DUPP_KEY && duplicate_key_ != MAX_KEY)) {
    const std::string present(view_of(table->record[0], table->s->reclength));
    if (!step.image.empty()) (void)binding_->decode(step.image, {table->record[0], true}, x);
    in_child ? print_error(status, flags) : print_keydup_error(table, &table->key_info[duplicate_key_], flags);
    std::ranges::copy(present, table->record[0]);
  } else if (status == HA_ERR_FOUND_DUPP_KEY) {  // in a key that another server is adding
    my_message(ER_DUP_ENTRY, failure.sentence().c_str(), flags);
  } else {
    print_error(status, flags);
  }
  skipped_rows_ += skips ? 1 : 0;
  expects_conflicts_ = true;
  return skips;
}

int ha_ndb::write(Step step, bool collects) {
  if (session_->transaction().has_snapshot()) return fail({Error::read_only_snapshot, {}});
  if (collects && allows(ha_thd(), Shortcut::batched_write)) {
    const Bytes before = step.kind == Step::Kind::insert ? Bytes() : current_;
    const Failure failure = session_->write(std::move(step), true, before);
    return failure ? fail(failure) : 0;
  }
  for (int races = 0;; races++) {
    const Failure failure = session_->write(step, false);
    if (!failure) return 0;
    if (ha_thd()->is_error() || !session_->transaction().open()) return fail(failure);
    const int status = status_of(step, failure);
    const bool in_child = status == HA_ERR_FOREIGN_DUPLICATE_KEY;  // or the row's own rival has vanished
    if (!in_child && (status != HA_ERR_FOUND_DUPP_KEY || duplicate_key_ != MAX_KEY)) return status;
    if (races == kRacesMax) return in_child ? status : fail(failure);
  }
}

// ---- rows

bool ha_ndb::refers_to_itself() const {
  return std::ranges::any_of(definition().foreign,
                             [&](const auto& k) { return same_name(k.parent, definition().name); });
}

// Nothing else happens between one row and the next that would depend on the first one's fate.
bool ha_ndb::may_report_later() const {
  THD* thd = ha_thd();
  return table->triggers == nullptr && thd->in_sub_stmt == 0 && !returns_rows(*thd->lex) &&
         (!refers_to_itself() ||
          (allows(thd, Shortcut::late_verdict) && ndb::handler::BatchOrder::can_follow(definition())));
}

// MariaDB then calls end_bulk_insert() or end_changes() before it answers.
bool ha_ndb::may_collect_refusable() const {
  THD* thd = ha_thd();
  return allows(thd, Shortcut::late_verdict) && (in_bulk_ || (inited != NONE && !handles_duplicates_)) &&
         !thd->lex->ignore && thd->lex->sroutines.records == 0 && !thd->is_bulk_op() && may_report_later();
}

// The statement must not read what the cascades are yet to change.
bool ha_ndb::may_collect_cascades(Step::Kind kind) {
  if (!may_collect_refusable()) return false;
  if (const auto known = collects_cascades_.find(kind); known != collects_cascades_.end()) return known->second;
  const auto catalog = session_->transaction().cluster().catalog();
  const auto reach_of = kind == Step::Kind::remove ? ndb::handler::reach_of_deletes : ndb::handler::reach_of_updates;
  const auto reach = reach_of(*catalog, ndb::handler::newest(cluster_table(), *catalog));
  bool is_safe = reach.has_value();
  for (const TABLE_LIST* t = ha_thd()->lex->query_tables; t != nullptr && is_safe; t = t->next_global) {
    const auto* other =
        t->table == nullptr || t->prelocking_placeholder ? nullptr : dynamic_cast<ha_ndb*>(t->table->file);
    is_safe = other == nullptr || !reach->contains(other->definition().id);
  }
  return collects_cascades_[kind] = is_safe;
}

// An UPDATE or DELETE has stopped reading the table.
int ha_ndb::end_changes() {
  if (session_ == nullptr || handles_duplicates_) return 0;
  Failure failure = session_->awaits_verdict(*this) && !ha_thd()->is_error() ? session_->flush() : Failure{};
  if (Failure raised = raise_counter(); !failure) failure = std::move(raised);
  const int status = failure ? fail(failure) : 0;
  report_late(status);
  return status;
}

// For a call whose result MariaDB ignores.
void ha_ndb::report_late(int status) {
  if (status == 0) return;
  if (!ha_thd()->is_error()) print_error(status, 0);
  session_->keep_late_error();
}

// The only row of an autocommitted INSERT travels with the commit, unless somebody learns its fate earlier.
bool ha_ndb::may_collect_insert() const {
  THD* thd = ha_thd();
  if (!may_report_later()) return false;
  const TABLE_LIST* tables = thd->lex->query_tables;
  return in_bulk_ || (thd->lex->sql_command == SQLCOM_INSERT && !session_->in_transaction() && thd->spcont == nullptr &&
                      tables != nullptr && tables->next_global == nullptr && !mysql_bin_log.is_open());
}

// The transaction has deleted the row with this key, and still has its lock.
bool ha_ndb::refills_own_gap(Bytes image) const {
  if (definition().has_rules() || !session_->in_transaction()) return false;
  store::KeyBuffer buffer;
  const auto* own = session_->transaction().own(cluster_table().id(), cluster_table().shape().key_of(image, buffer));
  return own != nullptr && !own->has_value();
}

int ha_ndb::encode_new_row(const uchar* record) {
  if (const int error = check_partition(*table)) return error;
  if (const Failure failure = binding_->encode(record, {}, session_->transaction(), image_)) return fail(failure);
  binding_->known().statistics->count_change();
  return 0;
}

int ha_ndb::write_row(const uchar* record) {
  if (session_->transaction().has_snapshot()) return fail({Error::read_only_snapshot, {}});
  if (is_copy_ && session_->copy()->leaves_out(*table)) return 0;
  if (!in_bulk_) start_own_bulk();
  if (table->found_next_number_field != nullptr) return write_numbered_row(record);
  const int error = encode_new_row(record);
  return error != 0 ? error : insert_row(image_.view(), {});
}

int ha_ndb::update_row(const uchar* before, const uchar* after) {
  const store::RowShape& shape = cluster_table().shape();
  if (const int error = check_partition(*table)) return error;
  numbers_.settle_row();
  if (!binding_->changes(current_, before, after)) return HA_ERR_RECORD_IS_THE_SAME;
  if (const Failure failure = binding_->encode(after, current_, session_->transaction(), image_)) return fail(failure);
  using ndb::handler::Effect;
  auto [effect, patch] = allows(ha_thd(), Shortcut::batched_write)
                             ? effect_of_update(session_->transaction(), cluster_table(), current_, image_.view())
                             : ndb::handler::UpdateEffect{Effect::unknown};
  store::KeyBuffer buffer;
  Step step{Step::Kind::update, this, std::string(shape.key_of(current_, buffer)), std::string(image_.view())};
  step.sure = effect == Effect::none;
  step.patch = std::move(patch);
  step.number = present_numbers();
  step.cascades_later = effect == Effect::cascading && may_collect_cascades(step.kind);
  const bool refusable = step.cascades_later || (effect == Effect::refusable && may_collect_refusable());
  step.refusable = refusable;
  const bool collects = effect < Effect::refusable || refusable;
  const int error = write(std::move(step), collects);
  return error != 0 ? error : note_update(refusable);
}

// It runs here, because MariaDB can still read the row itself if the data node cannot compute a value.
int ha_ndb::direct_update_rows_init(List<Item>* fields) {
  ndb::handler::Transaction& x = session_->transaction();
  if (x.active() || x.has_snapshot()) return HA_ERR_WRONG_COMMAND;
  DirectUpdate update(*binding_, x);
  if (!update.prepare(const_cast<COND*>(pushed_cond), *fields, ha_thd()->lex->value_list)) return HA_ERR_WRONG_COMMAND;
  (void)session_->attempt([&] { return (direct_ = update.run(settings::durable(ha_thd()))).failure(); });
  const Error e = direct_.error();
  return e == Error::value_out_of_range || e == Error::row_too_large ? HA_ERR_WRONG_COMMAND : 0;
}

int ha_ndb::direct_update_rows(ha_rows* changed, ha_rows* found) {
  if (!direct_) return fail(direct_.failure());
  *changed = direct_->changed;
  *found = direct_->found;
  // What the wrappers of the read and the update would have counted.
  increment_statistics(&SSV::ha_read_key_count);
  if (*changed != 0) increment_statistics(&SSV::ha_update_count);
  ha_thd()->inc_examined_row_count(*found);
  index_rows_read[table->s->primary_key] += *found;
  count_rows(*this, *found, *changed);
  return 0;
}

int ha_ndb::delete_row(const uchar*) {
  store::KeyBuffer buffer;
  binding_->known().statistics->count_change();
  const Bytes key = cluster_table().shape().key_of(current_, buffer);
  Step step{Step::Kind::remove, this, std::string(key), {}, !definition().has_rules()};
  step.number = present_numbers();
  step.refusable = step.cascades_later = !definition().children.empty() && may_collect_cascades(step.kind);
  const bool collects = definition().children.empty() || step.refusable;
  return write(std::move(step), collects);
}

}  // namespace ndb::mariadb
