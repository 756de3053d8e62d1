#include "feed/tar.h"

#include <cstdlib>

#include "base/text.h"

namespace ndb::feed {

namespace {
constexpr std::size_t kMode = 100, kOwner = 108, kGroup = 116, kSize = 124, kTime = 136, kSum = 148, kType = 156,
                      kTarMagic = 257;
constexpr char kBase256 = '\x80';  // a size of 8 GiB or more follows as a binary number

std::uint64_t header_sum(Bytes block) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < kTarBlock; i++)
    sum += i >= kSum && i < kType ? ' ' : static_cast<unsigned char>(block[i]);
  return sum;
}
std::uint64_t octal(Bytes field) { return std::strtoull(std::string(field).c_str(), nullptr, 8); }
}  // namespace

std::string tar_header(const TarMember& member, std::int64_t time_s) {
  std::string block(kTarBlock, '\0');
  const auto set = [&](std::size_t at, const std::string& text) { block.replace(at, text.size(), text); };
  set(0, member.name);
  set(kMode, "0000640");
  set(kOwner, "0000000");
  set(kGroup, "0000000");
  if (member.size >> 33 == 0) {
    set(kSize, fmt::format("{:011o}", member.size));
  } else {
    block[kSize] = kBase256;
    save(&block[kTime - 8], __builtin_bswap64(member.size));
  }
  set(kTime, fmt::format("{:011o}", time_s));
  set(kType, "0");
  set(kTarMagic, "ustar  ");
  set(kSum, fmt::format("{:07o}", header_sum(block)));
  return block;
}

std::optional<TarMember> parse_tar_header(Bytes block) {
  if (block.size() != kTarBlock || octal(block.substr(kSum, kType - kSum)) != header_sum(block)) return {};
  const Bytes name = block.substr(0, std::min(kMode, block.find('\0')));
  return TarMember{std::string(name), block[kSize] == kBase256
                                          ? __builtin_bswap64(load<std::uint64_t>(&block[kTime - 8]))
                                          : octal(block.substr(kSize, kTime - kSize))};
}

}  // namespace ndb::feed
