#include "store/accumulator.h"

#include <algorithm>
#include <bit>

#include "base/work.h"
#include "store/collator.h"

namespace ndb::store {

namespace {

// Each takes the words behind the count.
void add_halves(std::uint64_t* sum, std::uint64_t low, std::uint64_t high) {
  sum[0] += low;
  sum[1] += high + (sum[0] < low ? 1 : 0);
}
void add_real(std::uint64_t* sum, std::uint64_t real) { save(sum, load<double>(sum) + std::bit_cast<double>(real)); }
void add_wide(std::uint64_t* sum, const ExactSum& more) {
  auto n = load<ExactSum>(sum);
  n.add(more);
  save(sum, n);
}

// Counts each word in its group, and passes it to `step`. The state of a single group stays in registers.
template <std::size_t kWidth, class Step>
void fold_words(std::span<const std::uint64_t> words, const std::uint32_t* groups, std::uint64_t* states, Step step) {
  if (groups == nullptr) {
    auto state = load<std::array<std::uint64_t, kWidth>>(states);
    state[0] += words.size();
    for (const std::uint64_t word : words) step(&state[1], word);
    return save(states, state);
  }
  for (const std::uint64_t word : words) {
    std::uint64_t* state = states + kWidth * *groups++;
    state[0]++;
    step(state + 1, word);
  }
}

}  // namespace

Accumulator::Accumulator(const RowShape& shape, Aggregate aggregate)
    : column_(shape, aggregate.function == Function::count_rows ? 0 : aggregate.column),
      skips_nulls_(aggregate.function != Function::count_rows && column_.shape().nullable),
      turn_(aggregate.function == Function::min ? UINT64_MAX : 0) {
  const bool has_words = column_.kind() != ColumnReader::Kind::bytes;
  if (aggregate.function == Function::min || aggregate.function == Function::max) {
    kind_ = has_words ? Kind::best_word : Kind::best_text;
    width_ = 2;
  } else if (aggregate.function == Function::sum || aggregate.function == Function::avg) {
    kind_ = !has_words                                        ? Kind::wide_sum
            : column_.kind() == ColumnReader::Kind::real_word ? Kind::real_sum
                                                              : Kind::word_sum;
    width_ = kind_ == Kind::wide_sum ? 1 + ExactSum{}.words.size() : kind_ == Kind::word_sum ? 3 : 2;
  }
}

void Accumulator::resize(std::size_t groups) {
  words_.resize(groups * width_);
  if (keeps_texts()) texts_.resize(groups);
}

void Accumulator::add(std::span<const Bytes> images, const std::uint32_t* groups) {
  if (!skips_nulls_) return add_values(images, groups);
  std::array<Bytes, kRowsAtOnce> kept;
  std::array<std::uint32_t, kRowsAtOnce> kept_groups;
  std::size_t n = 0;
  for (std::size_t i = 0; i < images.size(); i++) {
    kept[n] = images[i];
    if (groups != nullptr) kept_groups[n] = groups[i];
    n += column_.is_null(images[i]) ? 0u : 1u;
  }
  add_values({kept.data(), n}, groups == nullptr ? nullptr : kept_groups.data());
}

void Accumulator::add_values(std::span<const Bytes> images, const std::uint32_t* groups) {
  if (kind_ == Kind::count) {
    std::uint64_t* counts = words_.data();
    if (groups == nullptr) counts[0] += images.size();
    for (const std::uint32_t group : std::span(groups, groups == nullptr ? 0 : images.size())) counts[group]++;
    return;
  }
  if (kind_ != Kind::wide_sum && kind_ != Kind::best_text) return add_words(images, groups);
  work::add(images.size() / 4);
  for (std::size_t i = 0; i < images.size(); i++) {
    const std::size_t group = groups == nullptr ? 0 : groups[i];
    const Bytes stored = column_.stored(images[i]);
    keeps_texts() ? offer(group, stored, false) : add_wide(state(group) + 1, ExactSum::of_decimal(stored));
    state(group)[0]++;
  }
}

void Accumulator::add_words(std::span<const Bytes> images, const std::uint32_t* groups) {
  std::array<std::uint64_t, kRowsAtOnce> buffer;
  column_.read_words(images, buffer.data());
  const std::span<const std::uint64_t> words(buffer.data(), images.size());
  if (kind_ == Kind::real_sum) {
    fold_words<2>(words, groups, words_.data(), [](std::uint64_t* sum, std::uint64_t word) { add_real(sum, word); });
  } else if (kind_ == Kind::best_word) {
    fold_words<2>(words, groups, words_.data(),
                  [column = column_, turn = turn_](std::uint64_t* best, std::uint64_t word) {
                    *best = std::max(*best, column.rank_of(word) ^ turn);
                  });
  } else {
    const std::uint64_t sign_bit = column_.kind() == ColumnReader::Kind::signed_word ? 1 : 0;
    fold_words<3>(words, groups, words_.data(), [sign_bit](std::uint64_t* sum, std::uint64_t word) {
      add_halves(sum, word, 0 - (word >> 63 & sign_bit));
    });
  }
}

// Of equal values it keeps the lowest bytes, so the result does not depend on the order of the rows.
void Accumulator::offer(std::size_t group, Bytes stored, bool other_spelling) {
  std::string& best = texts_[group];
  const ColumnShape& c = column_.shape();
  work::add_bytes(stored.size() * (c.collator != nullptr ? 16 : 1));
  if (count(group) != 0) {
    const int order = c.collator != nullptr                    ? c.collator->compare(stored, best)
                      : c.column.type == meta::Type::character ? without_blanks(stored).compare(without_blanks(best))
                                                               : stored.compare(best);
    if (order != 0 && (order < 0) != (turn_ != 0)) return;
    if (order == 0) other_spelling = other_spelling || has_other_spelling(group) || stored != best;
    if (order == 0 && stored > best) stored = best;
  }
  state(group)[1] = other_spelling ? 1 : 0;
  text_bytes_ += stored.size() - best.size();
  if (stored.data() != best.data()) best = stored;
}

void Accumulator::write(std::size_t group, Writer& w) const {
  for (const std::uint64_t word : std::span(state(group), width_)) w.u64(word);
  if (keeps_texts()) w.bytes16(texts_[group]);
}

void Accumulator::merge(std::size_t group, Reader& r) {
  const std::uint64_t more = r.u64();
  std::uint64_t* value = state(group) + 1;
  const std::uint64_t word = kind_ == Kind::count || kind_ == Kind::wide_sum ? 0 : r.u64();
  if (kind_ == Kind::word_sum) add_halves(value, word, r.u64());
  if (kind_ == Kind::real_sum) add_real(value, word);
  if (kind_ == Kind::wide_sum) add_wide(value, r.get<ExactSum>());
  if (kind_ == Kind::best_word) *value = std::max(*value, word);
  if (const Bytes stored = keeps_texts() ? r.bytes16() : Bytes(); keeps_texts() && more != 0) {
    const ColumnShape& c = column_.shape();
    if (!c.variable && stored.size() != c.bytes) return r.fail();
    offer(group, stored, word != 0);
  }
  state(group)[0] += more;
}

double Accumulator::real_sum(std::size_t group) const { return load<double>(state(group) + 1); }

ExactSum Accumulator::exact_sum(std::size_t group) const {
  const std::uint64_t* sum = state(group) + 1;
  return kind_ == Kind::wide_sum ? load<ExactSum>(sum) : ExactSum::of_halves(sum[0], sum[1]);
}

Value Accumulator::extreme(std::size_t group, std::string* scratch) const {
  const ColumnShape& c = column_.shape();
  if (keeps_texts()) return from_stored(c.column, texts_[group]);
  scratch->resize(c.bytes);
  column_.store_word(column_.word_of(state(group)[1] ^ turn_), scratch->data());
  return from_stored(c.column, *scratch);
}

}  // namespace ndb::store
