// Bytes as a tar file, with the checksum of every block made right.
// Seeds: the output of `ndb-mgm backup fetch`, and of tar with --format=pax and --format=gnu.
#include "base/check.h"
#include "base/text.h"
#include "feed/tar.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kSum = 148, kSumBytes = 8;
  std::string bytes(reinterpret_cast<const char*>(data), size);
  for (std::size_t at = 0; at + feed::kTarBlock <= size; at += feed::kTarBlock) {
    bytes.replace(at + kSum, kSumBytes, kSumBytes, ' ');
    unsigned sum = 0;
    for (const char c : Bytes(bytes).substr(at, feed::kTarBlock)) sum += static_cast<unsigned char>(c);
    bytes.replace(at + kSum, kSumBytes - 1, fmt::format("{:07o}", sum));
  }
  feed::MemoryPart tar("tar", bytes);
  const auto members = feed::list_tar(tar);
  if (!members) return 0;
  for (const feed::TarMember& m : *members) NDB_CHECK(m.offset <= size && m.size <= size - m.offset);
  return 0;
}
