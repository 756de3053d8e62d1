#include "store/collator.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>

#include "base/check.h"
#include "base/hash.h"
#include "store/charset.h"
#include "store/value.h"

namespace ndb::store {
namespace {

using meta::Collation;

#include "store/weights.def"

constexpr std::size_t kCollations = static_cast<std::size_t>(meta::kLastCollation) + 1;
constexpr std::uint32_t kForeignWeights = 0x200000;  // and the character
constexpr std::uint32_t kNoWeight = UINT32_MAX;

// The catalog holds the number of a collation, and the number stands for this digest of its table. A program with other
// weights would look for rows in the wrong places, so it stops instead. New weights need a new collation.
Bytes pinned(Bytes table, std::uint64_t digest) {
  NDB_CHECK(block_hash(table) == digest);
  return table;
}

Bytes table_of(Collation c, unsigned level) {
  if (level == 2) return pinned(kAccents1400, 0x21cfd8dbdc408b76);
  if (level == 3) return pinned(kCases1400, 0xe0dc4b70ab9e5318);
  switch (c) {
    case Collation::latin1_swedish_ci:
      return pinned(kLatin1Swedish, 0x78ca5df77172afa6);
    case Collation::latin1_bin:
      return pinned(kLatin1Bin, 0x48ab1998f2b89e99);
    case Collation::latin1_general_ci:
      return pinned(kLatin1General, 0xea1f35be2135ff7c);
    case Collation::latin1_general_cs:
      return pinned(kLatin1GeneralCs, 0x7dd64c940384dfb5);
    case Collation::ascii_general_ci:
      return pinned(kAsciiGeneral, 0x5f3270538bc46659);
    case Collation::utf8mb3_general_ci:
    case Collation::utf8mb4_general_ci:
      return pinned(kGeneral, 0x35c642f33ebf3f66);
    case Collation::utf8mb3_unicode_ci:
    case Collation::utf8mb4_unicode_ci:
      return pinned(kUnicode400, 0x6bd45a7ee41b1f83);
    case Collation::utf8mb3_unicode_520_ci:
    case Collation::utf8mb4_unicode_520_ci:
      return pinned(kUnicode520, 0x0203344b06eab842);
    case Collation::utf8mb3_uca1400_ai_ci:
    case Collation::utf8mb4_uca1400_ai_ci:
    case Collation::utf8mb4_uca1400_nopad_ai_ci:
    case Collation::utf8mb4_uca1400_as_ci:
    case Collation::utf8mb4_uca1400_as_cs:
    case Collation::utf8mb4_uca1400_nopad_as_ci:
    case Collation::utf8mb4_uca1400_nopad_as_cs:
      return pinned(kUnicode1400, 0xa699a18c63df8927);
    case Collation::none:
    case Collation::ascii_bin:
    case Collation::utf8mb3_bin:
    case Collation::utf8mb4_bin:
    case Collation::utf8mb4_nopad_bin:
      break;
  }
  return pinned(kCodePoints, 0xfb344813b35b6e24);
}

Bytes contractions_of(unsigned level) {
  if (level == 2) return pinned(kContractedAccents1400, 0xcf0a54f8141cb7d7);
  if (level == 3) return pinned(kContractedCases1400, 0x0cf8d5e6355af481);
  return pinned(kContractions1400, 0x70a76966daf11152);
}

unsigned levels_of(Collation c) {
  const Bytes name = name_of(c);
  if (name.ends_with("_as_cs")) return 3;
  return name.ends_with("_as_ci") ? 2 : 1;
}

bool follows_unicode(Collation c) {
  return c == Collation::utf8mb3_unicode_ci || c == Collation::utf8mb4_unicode_ci ||
         c == Collation::utf8mb3_unicode_520_ci || c == Collation::utf8mb4_unicode_520_ci || follows_unicode_14(c);
}

// Unicode's tables do not list the character: its weights follow from its code point, or are those of all supplementary
// characters in version 4.0. In MariaDB's LIKE it matches only itself.
bool is_unlisted(char32_t c, const Weights& w) {
  constexpr std::uint32_t kFirstImplicit = 0xfb40, kSupplementary = 0xfffd;
  if (w.count == 1) return w.at[0] == kSupplementary;
  return w.count == 2 && w.at[0] >= kFirstImplicit && w.at[0] % 64 == c >> 15 && w.at[1] == (c % 0x8000 | 0x8000);
}

std::atomic<const Collator*> loaded_collators[kCollations];  // they live as long as the process

}  // namespace

// The weights of a text, one after the other.
class Collator::Reader {
 public:
  Reader(const Collator& collator, Bytes text) : collator_(collator), rest_(text) {}

  std::uint32_t next() {  // kNoWeight at the end
    while (taken_ == weights_.count) {
      if (rest_.empty()) return kNoWeight;
      collator_.take(rest_, &weights_);
      taken_ = 0;
    }
    return weights_.at[taken_++];
  }

 private:
  const Collator& collator_;
  Bytes rest_;
  Weights weights_;
  std::uint32_t taken_ = 0;
};

const Collator& Collator::of(Collation collation) {
  NDB_CHECK(collation != Collation::none);
  std::atomic<const Collator*>& slot = loaded_collators[static_cast<std::size_t>(collation)];
  const Collator* known = slot.load(std::memory_order_acquire);
  if (known != nullptr) return *known;
  std::unique_ptr<const Collator> made(new Collator(collation, 1));
  return slot.compare_exchange_strong(known, made.get()) ? *made.release() : *known;
}

Collator::Collator(Collation collation, unsigned level)
    : charset_(charset_of(collation)),
      one_weight_each_(!follows_unicode(collation)),
      table_(table_of(collation, level)) {
  if (follows_unicode_14(collation)) contractions_ = Contractions(contractions_of(level));
  if (Bytes(name_of(collation)).find("_nopad_") == Bytes::npos) blank_ = Reader(*this, " ").next();
  if (level < levels_of(collation)) next_level_.reset(new Collator(collation, level + 1));
  rank_weights(level);
  quick_.fill(kSlow);
  for (unsigned byte = 0; byte < 0x80; byte++) {
    Weights w{};
    find(byte, &w);
    if (w.count == 1 && w.at[0] >= blank_) quick_[byte] = ranks_[w.at[0]];
  }
}

void Collator::rank_weights(unsigned level) {
  constexpr std::uint32_t kCommonWeights = 128;  // of accents and cases; each takes one byte
  std::set<std::uint32_t> ascii{blank_};
  for (std::uint32_t weight = 1; level > 1 && weight < kCommonWeights; weight++) ascii.insert(weight);
  for (unsigned byte = 0; byte < 0x80; byte++) {
    Weights w;
    find(byte, &w);
    ascii.insert(w.at, w.at + w.count);
  }
  ascii.insert(UINT16_MAX + 1);  // closes the last gap
  unsigned rank = 0;
  for (const std::uint32_t weight : ascii) {
    if (weight > ranks_.size()) {
      is_gap_[rank] = true;
      ranks_.resize(weight, static_cast<std::uint8_t>(rank++));
    }
    if (weight == blank_) {
      end_ = static_cast<std::uint8_t>(rank + 1);
      rank += 2;
    }
    NDB_CHECK(rank < UINT8_MAX);
    ranks_.push_back(static_cast<std::uint8_t>(rank++));
  }
  wide_ = ranks_.back();
}

void Collator::find(char32_t c, Weights* weights) const {
  if (has_character(charset_, c)) return table_.find(c, weights);
  weights->count = 1;
  weights->at[0] = kForeignWeights + c;
}

void Collator::take(Bytes& text, Weights* weights) const {
  const char32_t c = next_character(text);
  if (!contractions_.may_begin_with(c) || !has_character(charset_, c) || !contractions_.take(c, text, weights))
    find(c, weights);
}

int Collator::compare(Bytes a, Bytes b) const {
  const int order = compare_level(a, b);
  return order == 0 && has_levels() ? next_level_->compare(a, b) : order;
}

// Of a contraction, only the first character can be ASCII, and it keeps its weight.
int Collator::compare_level(Bytes a, Bytes b) const {
  std::size_t same = 0;  // ASCII characters
  for (const std::size_t n = std::min(a.size(), b.size()); same < n; same++) {
    const int x = quick_[static_cast<unsigned char>(a[same])], y = quick_[static_cast<unsigned char>(b[same])];
    if (x == kSlow || y == kSlow) break;
    if (x != y) return x - y;
  }
  if (same > 0 && contractions_.may_begin_with(static_cast<unsigned char>(a[same - 1]))) same--;
  Reader left(*this, a.substr(same)), right(*this, b.substr(same));
  while (true) {
    std::uint32_t x = left.next(), y = right.next();
    if (x == kNoWeight && y == kNoWeight) return 0;
    if (!pads() && (x == kNoWeight || y == kNoWeight)) return x == kNoWeight ? -1 : 1;
    if (x == kNoWeight) x = blank_;
    if (y == kNoWeight) y = blank_;
    if (x != y) return x < y ? -1 : 1;
  }
}

bool Collator::same_weights(char32_t a, char32_t b) const {
  Weights x, y;
  find(a, &x);
  find(b, &y);
  if (!std::equal(x.at, x.at + x.count, y.at, y.at + y.count)) return false;
  if (!one_weight_each_ && (is_unlisted(a, x) || is_unlisted(b, y))) return false;
  return !has_levels() || next_level_->same_weights(a, b);
}

bool Collator::begins_with(Bytes text, Bytes prefix) const {
  while (!prefix.empty()) {
    if (text.empty()) return false;
    const char32_t a = next_character(text), b = next_character(prefix);
    if (a != b && !same_weights(a, b)) return false;
  }
  return true;
}

char* Collator::write_key(Bytes text, char* to, std::size_t weights) const {
  to = write_level(text, to, weights);
  if (weights != SIZE_MAX) return to;
  // On further levels, letters may weigh as much as a blank, which the quick way does not expect.
  for (const Collator* level = next_level_.get(); level != nullptr; level = level->next_level_.get())
    to = level->write_any(text, to, weights);
  return to;
}

char* Collator::write_level(Bytes text, char* to, std::size_t weights) const {
  const Bytes quick = !pads() ? text.substr(0, weights) : without_blanks(text.substr(0, weights));
  unsigned seen = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < quick.size(); i++) {
    const unsigned rank = quick_[static_cast<unsigned char>(quick[i])];
    seen |= rank;
    to[i] = static_cast<char>(rank);
  }
  if (seen >= kSlow) return write_any(text, to, weights);
  to[quick.size()] = static_cast<char>(end_);
  return to + quick.size() + 1;
}

char* Collator::write_any(Bytes text, char* to, std::size_t weights) const {
  Reader reader(*this, text);
  for (std::size_t blanks = 0; weights > 0; weights--) {
    const std::uint32_t weight = reader.next();
    if (weight == kNoWeight) break;
    if (weight == blank_ && pads()) {
      blanks++;
      continue;
    }
    for (; blanks > 0; blanks--) *to++ = static_cast<char>(weight < blank_ ? end_ - 1 : end_ + 1);
    to = write_weight(weight, to);
  }
  *to++ = static_cast<char>(end_);
  return to;
}

char* Collator::write_weight(std::uint32_t weight, char* to) const {
  const bool wide = weight > UINT16_MAX;
  const std::uint8_t rank = wide ? wide_ : ranks_[weight];
  *to++ = static_cast<char>(rank);
  if (wide) *to++ = static_cast<char>(weight >> 16);
  if (wide || is_gap_[rank]) {
    *to++ = static_cast<char>(weight >> 8);
    *to++ = static_cast<char>(weight);
  }
  return to;
}

void Collator::append_key(Bytes text, std::string* key) const {
  const std::size_t before = key->size();
  key->resize(before + key_bytes_max(text.size()));
  key->resize(static_cast<std::size_t>(write_key(text, key->data() + before) - key->data()));
}

std::size_t Collator::key_bytes(Bytes keys) const {
  for (std::size_t at = 0; at < keys.size();) {
    const auto rank = static_cast<std::uint8_t>(keys[at++]);
    if (rank == end_) {
      const std::size_t rest = has_levels() ? next_level_->key_bytes(keys.substr(at)) : 0;
      return rest == Bytes::npos ? rest : at + rest;
    }
    at += rank == wide_ ? 3u : is_gap_[rank] ? 2u : 0u;
  }
  return Bytes::npos;
}

std::size_t Collator::bytes_for(Bytes text, std::size_t n) const {
  Bytes rest = text;
  for (std::size_t characters = 0, weights = 0; characters < n || weights < n; characters++) {
    if (rest.empty()) return Bytes::npos;
    Weights w;
    take(rest, &w);
    weights += w.count;
  }
  return text.size() - rest.size();
}

void append_comparable(const meta::Column& column, Bytes stored, std::string* out) {
  if (column.collation == Collation::none)
    out->append(stored);
  else
    Collator::of(column.collation).append_key(stored, out);
}

void* context_of(Collation collation) { return &loaded_collators[static_cast<std::size_t>(collation)]; }

int compare_texts(void* context, int a_bytes, const void* a, int b_bytes, const void* b) {
  const auto collation = static_cast<Collation>(static_cast<std::atomic<const Collator*>*>(context) - loaded_collators);
  return Collator::of(collation).compare({static_cast<const char*>(a), static_cast<std::size_t>(a_bytes)},
                                         {static_cast<const char*>(b), static_cast<std::size_t>(b_bytes)});
}

}  // namespace ndb::store
