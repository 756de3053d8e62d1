#include "base/hash.h"

#define XXH_INLINE_ALL  // most inputs are so short that the call into the library costs as much as the hash
#include <xxhash.h>

#include <array>

#if defined(__x86_64__)
#include <nmmintrin.h>
#define NDB_CRC_TARGET __attribute__((target("sse4.2")))
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define NDB_CRC_TARGET __attribute__((target("+crc")))
#endif

namespace ndb {
namespace {

constexpr std::array<std::uint32_t, 256> make_table() {
  std::array<std::uint32_t, 256> t{};
  for (std::uint32_t i = 0; i < 256; i++) {
    std::uint32_t c = i;
    for (int k = 0; k < 8; k++) c = (c & 1u) ? (c >> 1) ^ 0x82f63b78u : c >> 1;
    t[i] = c;
  }
  return t;
}
constexpr auto kTable = make_table();

#if defined(__x86_64__)
const bool kHasCrcInstructions = __builtin_cpu_supports("sse4.2") != 0;
NDB_CRC_TARGET std::uint64_t crc_word(std::uint64_t c, std::uint64_t word) { return _mm_crc32_u64(c, word); }
NDB_CRC_TARGET std::uint32_t crc_byte(std::uint32_t c, std::uint8_t byte) { return _mm_crc32_u8(c, byte); }
#elif defined(__aarch64__)
const bool kHasCrcInstructions = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
NDB_CRC_TARGET std::uint64_t crc_word(std::uint64_t c, std::uint64_t word) {
  return __crc32cd(static_cast<std::uint32_t>(c), word);
}
NDB_CRC_TARGET std::uint32_t crc_byte(std::uint32_t c, std::uint8_t byte) { return __crc32cb(c, byte); }
#endif

#ifdef NDB_CRC_TARGET
// The instruction takes three cycles, but a new one can start in every cycle. So three strips are summed side by side,
// and joined: a checksum is linear, and kSkip gives what each of its bytes becomes over a strip of zeros.
constexpr std::size_t kStrip = 128;
constexpr auto kSkip = [] {
  std::array<std::array<std::uint32_t, 256>, 4> skip{};
  for (unsigned place = 0; place < 4; place++) {
    for (unsigned bit = 1; bit < 256; bit *= 2) {
      std::uint32_t c = bit << 8 * place;
      for (std::size_t i = 0; i < kStrip; i++) c = kTable[c & 0xffu] ^ (c >> 8);
      for (unsigned lower = 0; lower < bit; lower++) skip[place][bit + lower] = c ^ skip[place][lower];
    }
  }
  return skip;
}();
std::uint64_t skip_strip(std::uint64_t c) {
  return kSkip[0][c & 0xff] ^ kSkip[1][c >> 8 & 0xff] ^ kSkip[2][c >> 16 & 0xff] ^ kSkip[3][c >> 24];
}

NDB_CRC_TARGET std::uint32_t crc32c_by_instructions(Bytes data, std::uint32_t seed) {
  std::uint64_t c = ~seed;
  const char* p = data.data();
  std::size_t n = data.size();
  for (; n >= 3 * kStrip; n -= 3 * kStrip, p += 3 * kStrip) {
    std::uint64_t second = 0, third = 0;
    for (std::size_t i = 0; i < kStrip; i += 8) {
      c = crc_word(c, load<std::uint64_t>(p + i));
      second = crc_word(second, load<std::uint64_t>(p + kStrip + i));
      third = crc_word(third, load<std::uint64_t>(p + 2 * kStrip + i));
    }
    c = skip_strip(skip_strip(c) ^ second) ^ third;
  }
  for (; n >= 8; n -= 8, p += 8) c = crc_word(c, load<std::uint64_t>(p));
  auto c32 = static_cast<std::uint32_t>(c);
  for (; n > 0; n--, p++) c32 = crc_byte(c32, static_cast<std::uint8_t>(*p));
  return ~c32;
}
#endif

}  // namespace

std::uint64_t key_hash(Bytes key) noexcept { return XXH3_64bits(key.data(), key.size()); }
std::uint64_t block_hash(Bytes block) noexcept { return XXH3_64bits(block.data(), block.size()); }

std::uint32_t crc32c_portable(Bytes data, std::uint32_t seed) noexcept {
  std::uint32_t c = ~seed;
  for (char b : data) c = kTable[(c ^ static_cast<std::uint8_t>(b)) & 0xffu] ^ (c >> 8);
  return ~c;
}

std::uint32_t crc32c(Bytes data, std::uint32_t seed) noexcept {
#ifdef NDB_CRC_TARGET
  if (kHasCrcInstructions) return crc32c_by_instructions(data, seed);
#endif
  return crc32c_portable(data, seed);
}

}  // namespace ndb
