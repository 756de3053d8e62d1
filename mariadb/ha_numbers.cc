// How the handler numbers new rows, and what it does when a generated number is taken.
#include "errors.h"
#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

constexpr int kDrawsMax = 8;              // for one row
constexpr std::uint64_t kExactRows = 64;  // of a load with IGNORE; a later row uses up its number even if it is skipped

Failure number_taken() {
  return {Error::row_changed, "another client has stored a row with the generated AUTO_INCREMENT number"};
}

// In these statements, InnoDB counts the given number of a duplicate, too.
bool counts_duplicates(const LEX& lex) {
  return lex.duplicates == DUP_REPLACE || lex.sql_command == SQLCOM_INSERT_SELECT;
}

}  // namespace

NumberSource ha_ndb::number_source() const { return {ha_thd(), &session_->transaction().cluster(), cluster_table()}; }

// ---- generated numbers

void ha_ndb::get_auto_increment(ulonglong, ulonglong, ulonglong wanted, ulonglong* first, ulonglong* reserved) {
  // If a collected row is refused, the statement ends before it draws more.
  const Failure failure = handles_duplicates_ && !session_->awaits_verdict(*this) ? Failure{} : session_->flush();
  const auto drawn = failure ? failure : numbers_.draw(number_source(), *table, wanted);
  if (!drawn) fail(drawn.failure());
  *first = drawn ? drawn->first : ULONGLONG_MAX;
  *reserved = drawn->count;
}

// MariaDB would go back to the end of the last interval but one, where the numbers of another session may begin.
void ha_ndb::restore_auto_increment(ulonglong previous) {
  ::handler::restore_auto_increment(previous);
  next_insert_id = std::max(next_insert_id, auto_inc_interval_for_cur_row.minimum());
}

void ha_ndb::release_auto_increment() {
  numbers_.end_inserts();
  end_own_bulk();
}

int ha_ndb::write_numbered_row(const uchar* record) {
  THD* thd = ha_thd();
  RowNumber number{numbers_.row_returns(), thd->first_successful_insert_id_in_cur_stmt, numbers_.least()};
  int status = 0;
  for (int draws = 1;; draws++) {
    if (table->next_number_field != nullptr && record == table->record[0]) {
      if (const int error = update_auto_increment())
        return error == HA_ERR_AUTOINC_READ_FAILED && thd->is_error() ? kReported : error;
      number.generated = number.generated || numbers_.has_drawn(insert_id_for_cur_row);  // SET INSERT_ID gives one
    }
    if (const int error = encode_new_row(record)) return error;
    status = insert_row(image_.view(), number);
    if (!is_taken(number, status)) break;
    if (const Failure failure = number_source().recover()) return fail(failure);
    const bool is_consecutive = number.insert_id != 0 && !handles_duplicates_ && thd->lex->many_values.elements > 1;
    if (is_consecutive || draws == kDrawsMax) return fail(number_taken());
    numbers_.drop_drawn();
    auto_inc_interval_for_cur_row.replace(0, 0, 0);
    table->next_number_field->store(0, true);
    table->auto_increment_field_not_null = false;
  }
  const bool is_duplicate = status == HA_ERR_FOUND_DUPP_KEY;
  numbers_.count_row(number.generated && is_duplicate && thd->lex->duplicates == DUP_REPLACE);
  if (is_duplicate && !number.generated && counts_duplicates(*thd->lex)) note_given(image_.view());
  const Failure failure = in_bulk_ ? Failure{} : raise_counter();
  return failure ? fail(failure) : status;
}

// Whether the row has been refused because another one has its generated number.
bool ha_ndb::is_taken(const RowNumber& number, int status) const {
  if (!number.generated || status != HA_ERR_FOUND_DUPP_KEY || duplicate_key_ == MAX_KEY) return false;
  const KEY& key = table->key_info[duplicate_key_];
  return std::ranges::any_of(std::span(key.key_part, key.user_defined_key_parts), [&](const KEY_PART_INFO& part) {
    return part.fieldnr == table->found_next_number_field->field_index + 1;
  });
}

// ---- rows that are sent later

// False: the numbers depend on whether the row is refused, and nothing could correct them afterwards.
bool ha_ndb::may_learn_fate_later(Bytes image, const RowNumber& number) const {
  if (table->found_next_number_field == nullptr) return true;
  if (handles_duplicates_) return numbers_.rows() >= kExactRows && (!number.generated || number.insert_id != 0);
  const meta::Table& t = definition();
  const bool only_number_collides =
      !t.has_insert_rules() && t.primary_key.size() == 1 && t.columns[t.primary_key.front()].auto_increment;
  return in_bulk_ || number.generated || only_number_collides ||
         number_source().has_passed(numbers_.after_given(number_in(image)));
}

RowNumber ha_ndb::present_numbers() const {
  return {false, ha_thd()->first_successful_insert_id_in_cur_stmt, numbers_.least()};
}

// A collected row has been refused. Unless the statement goes on, it ends as if it had stopped at this row.
Failure ha_ndb::take_back_numbers(const Step& step, int status) {
  if (table->found_next_number_field == nullptr) return {};
  const bool taken = is_taken(step.number, status);
  if (step.may_be_skipped && !taken) return {};
  THD* thd = ha_thd();
  thd->first_successful_insert_id_in_cur_stmt = step.number.insert_id;
  numbers_.set_least(step.number.least);
  if (step.kind == Step::Kind::insert && status == HA_ERR_FOUND_DUPP_KEY && counts_duplicates(*thd->lex))
    note_given(step.image);
  if (!taken) return {};
  const Failure failure = number_source().recover();
  return failure ? failure : number_taken();
}

// ---- given numbers

// 0: it has none that counts.
std::uint64_t ha_ndb::number_in(Bytes image) const {
  const Field* field = table->found_next_number_field;
  if (field == nullptr) return 0;
  const store::Value number = cluster_table().shape().get(image, binding_->bound(*field)->column);
  return number.u <= field->get_max_int_value() ? number.u : 0;
}

void ha_ndb::note_given(Bytes image) {
  if (const std::uint64_t number = number_in(image); number != 0)
    numbers_.set_least(std::max(numbers_.least(), numbers_.after_given(number)));
}

// current_ has become image_. After collected rows, end_changes() raises the counter.
int ha_ndb::note_update(bool is_collected) {
  if (number_in(image_.view()) == number_in(current_)) return 0;
  note_given(image_.view());
  const Failure failure = in_bulk_ || is_collected ? Failure{} : raise_counter();
  return failure ? fail(failure) : 0;
}

Failure ha_ndb::raise_counter() {
  const std::uint64_t least = numbers_.least();
  numbers_.set_least(0);
  if (least == 0 || session_->transaction().failed()) return {};
  return number_source().raise(least, table->found_next_number_field->get_max_int_value());
}

}  // namespace ndb::mariadb
