#include "disk/read_ring.h"

#include <liburing.h>
#include <poll.h>

#include <utility>

namespace ndb::os {

namespace {
// The device starts on the first reads of a step while the kernel prepares the next. Fewer cost more system calls.
constexpr unsigned kReadsSubmittedTogether = 4;
constexpr int kPollMs = 10;
}  // namespace

ReadRing::ReadRing() = default;

std::unique_ptr<ReadRing> ReadRing::open() {
  std::unique_ptr<ReadRing> r(new ReadRing);
  auto ring = std::make_unique<io_uring>();
  // An ended read need not interrupt the thread, which soon calls the system anyway. Kernels before 5.19 insist.
  if (::io_uring_queue_init(kReadsMax, ring.get(), IORING_SETUP_COOP_TASKRUN) != 0 &&
      ::io_uring_queue_init(kReadsMax, ring.get(), 0) != 0)
    return nullptr;
  r->ring_ = std::move(ring);
  // Kernels before 5.7 have neither this feature nor, for the most part, plain reads.
  return (r->ring_->features & IORING_FEAT_FAST_POLL) == 0 ? nullptr : std::move(r);
}

int ReadRing::fd() const { return ring_->ring_fd; }

ReadRing::~ReadRing() {
  if (ring_ == nullptr) return;
  for (int result = 0; under_way_ > 0;) {  // the kernel writes to their buffers
    pollfd ended{fd(), POLLIN, 0};
    if (take(&result) == nullptr) ::poll(&ended, 1, kPollMs);
  }
  ::io_uring_queue_exit(ring_.get());
}

bool ReadRing::read(int fd, char* to, std::size_t bytes, std::uint64_t offset, void* request) {
  const bool has_room = !refused_ && under_way_ + queued_.size() < kReadsMax;
  io_uring_sqe* sqe = has_room ? ::io_uring_get_sqe(ring_.get()) : nullptr;
  if (sqe == nullptr) return false;
  ::io_uring_prep_read(sqe, fd, to, static_cast<unsigned>(bytes), offset);
  ::io_uring_sqe_set_data(sqe, request);
  queued_.push_back(request);
  if (queued_.size() >= kReadsSubmittedTogether) enter();
  return true;
}

// A filter of system calls may allow io_uring_setup and forbid io_uring_enter. Refused entries stay in the ring, so it
// must never be entered again.
void ReadRing::enter() {
  while (!queued_.empty() && !refused_) {
    const int taken = ::io_uring_submit(ring_.get());
    refused_ = taken <= 0;
    if (refused_) return;
    queued_.erase(queued_.begin(), queued_.begin() + taken);
    under_way_ += static_cast<unsigned>(taken);
  }
}

std::vector<void*> ReadRing::submit() {
  enter();
  return refused_ ? std::exchange(queued_, {}) : std::vector<void*>();
}

void* ReadRing::take(int* result) {
  io_uring_cqe* cqe = nullptr;
  if (under_way_ == 0 || ::io_uring_peek_cqe(ring_.get(), &cqe) != 0) return nullptr;
  void* request = ::io_uring_cqe_get_data(cqe);
  *result = cqe->res;
  ::io_uring_cqe_seen(ring_.get(), cqe);
  under_way_--;
  return request;
}

}  // namespace ndb::os
