#include "output.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>

#include "os/files.h"

namespace ndb::changes {

namespace {

constexpr int kPipeBytes = 1 << 20;

bool has_huge_pages() {
  const auto setting = os::read_file("/sys/kernel/mm/transparent_hugepage/enabled");
  return setting && setting->find("[never]") == std::string::npos;
}

}  // namespace

// A larger pipe lets both ends work longer between two switches. The system may refuse it.
Output::Output() {
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  ::fcntl(STDOUT_FILENO, F_SETPIPE_SZ, kPipeBytes);
  void* mapped = ::mmap(nullptr, 2 * kPageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  mapping_ = static_cast<char*>(mapped);
  begin_ = end_ = page_ = mapping_ + (kPageBytes - reinterpret_cast<std::uintptr_t>(mapping_) % kPageBytes);
  splices_ = ::fcntl(STDOUT_FILENO, F_GETPIPE_SZ) > 0 && has_huge_pages() &&
             ::madvise(page_, kPageBytes, MADV_HUGEPAGE) == 0 && ::madvise(page_, kPageBytes, MADV_DONTNEED) == 0;
}

Output::~Output() { ::munmap(mapping_, 2 * kPageBytes); }

void Output::put(Bytes text) {
  for (std::size_t n = 0; !text.empty(); text.remove_prefix(n)) {
    n = std::min<std::size_t>(text.size(), kPieceBytes);
    end_at(std::copy_n(text.data(), n, room(n)));
  }
}

void Output::flush() {
  const bool by_reference = splices_ && end_ - begin_ >= kPieceBytes;
  while (by_reference && begin_ < end_ && std::ferror(stdout) == 0) {
    const iovec piece{begin_, static_cast<std::size_t>(end_ - begin_)};
    const ssize_t taken = ::vmsplice(STDOUT_FILENO, &piece, 1, 0);
    if (taken <= 0) break;  // fwrite() takes the rest, or notes the failure
    begin_ += taken;
  }
  if (std::ferror(stdout) == 0) std::fwrite(begin_, 1, static_cast<std::size_t>(end_ - begin_), stdout);
  end_ = begin_;
}

void Output::renew() {
  flush();
  if (begin_ != page_) NDB_CHECK(::madvise(page_, kPageBytes, MADV_DONTNEED) == 0);
  begin_ = end_ = page_;
}

}  // namespace ndb::changes
