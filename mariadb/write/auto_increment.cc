#include "auto_increment.h"

#include <bit>

#include "connections.h"
#include "meta/features.h"
#include "session.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

// The numbers that both the session and the cluster allow.
Result<wire::CounterChange> common_numbers(std::uint64_t increment, std::uint64_t offset, meta::Numbering cluster) {
  wire::CounterChange change{.step = static_cast<std::uint32_t>(std::lcm(increment, cluster.increment))};
  // Below such an offset, MariaDB's rounding wraps around, and would leave the numbers that were drawn.
  if (offset > increment && !std::has_single_bit(increment)) change.least = offset - increment + 1;
  for (std::uint64_t number = offset % increment; number < change.step; number += increment) {
    change.offset = static_cast<std::uint32_t>(number);
    if (cluster.first_from(number) == number) return change;
  }
  return Failure{Error::illegal_change,
                 "auto_increment_offset selects no number that the cluster's AutoIncrementOffset allows"};
}

}  // namespace

// The sessions of a server share the blocks of its first connection.
NumberSource::NumberSource(THD* thd, client::Cluster* own, const client::Table& table)
    : table_(table),
      block_(settings::prefetched_numbers(thd)),
      cluster_(own != nullptr ? own->shared_from_this() : connections().get()) {
  const auto column = client::Numbers::column_of(table.definition());
  if (!column || table.definition().side == 0) cluster_ = Error::no_such_table;
  if (!cluster_) return;
  column_ = *column;
  numbering_ = meta::numbering_of(*(*cluster_)->catalog());
  has_blocks_ = block_ > 1;
  if (has_blocks_) cluster_ = connections().get();
  if (!has_blocks_ && own != nullptr && thd->spcont != nullptr) borrowed_ = &Session::of(thd).borrowed_numbers();
}

Result<std::uint64_t> NumberSource::take(const wire::CounterChange& change) const {
  if (borrowed_ != nullptr) return borrowed_->take(**cluster_, table_, column_, change);
  return cluster_ ? numbers().take(change, block_) : cluster_.failure();
}

Failure NumberSource::raise(std::uint64_t least, std::uint64_t most) const {
  if (borrowed_ != nullptr && borrowed_->raise(table_.id(), least)) return {};
  return cluster_ ? numbers().raise(least, most) : cluster_.failure();
}

Failure NumberSource::recover() const {
  if (borrowed_ != nullptr) borrowed_->give_up(table_.id());
  return cluster_ ? numbers().recover() : cluster_.failure();
}

// MariaDB gets the drawn numbers singly if the cluster's numbering leaves out some of the session's, or if the column
// is a later part of its key. Only its first guess is of use then.
Result<AutoIncrement::Interval> AutoIncrement::draw(const NumberSource& source, const TABLE& table,
                                                    std::uint64_t wanted) {
  constexpr std::uint64_t kGuessMax = 65535;
  const std::uint64_t most = table.found_next_number_field->get_max_int_value();
  increment_ = table.in_use->variables.auto_increment_increment;
  offset_ = table.in_use->variables.auto_increment_offset;
  auto change = common_numbers(increment_, offset_, source.numbering());
  if (!change) return change.failure();
  const bool singly = change->step != increment_ || table.s->next_number_keypart != 0;
  change->least = std::max(+change->least, least_);
  change->most = most;
  if (!singly || change->first(next_) >= end_) {
    if (singly && drawn_ > 0) wanted = std::min(drawn_ + 1, kGuessMax);
    if (rows_left_ == 0) rows_left_ = std::max<std::uint64_t>(wanted, 1);
    change->count = rows_left_;
    const Result<std::uint64_t> first = source.take(*change);
    if (!first) return first.failure();
    if (*first > most) return Interval{*first, 0};  // MariaDB reports it
    first_ = next_ = *first;
    end_ = change->after(*first);
    drawn_ += rows_left_;
  }
  const std::uint64_t first = change->first(next_);
  next_ = singly ? wire::saturating_sum(first, 1) : end_;
  return Interval{first, singly ? 1 : rows_left_};
}

void AutoIncrement::count_row(bool returns) {
  rows_++;
  if (rows_left_ > 0) rows_left_--;
  row_returns_ = returns;
}

void AutoIncrement::set_least(std::uint64_t least) {
  least_ = least;
  next_ = std::max(next_, least);
}

void AutoIncrement::end_inserts() {
  drop_drawn();
  rows_ = rows_left_ = drawn_ = 0;
  row_returns_ = false;
}

std::uint64_t AutoIncrement::after_given(std::uint64_t number) const {
  const wire::CounterChange change{.step = static_cast<std::uint32_t>(increment_),
                                   .offset = static_cast<std::uint32_t>(offset_ > increment_ ? 0 : offset_)};
  return change.first(wire::saturating_sum(number, 1));
}

}  // namespace ndb::mariadb
