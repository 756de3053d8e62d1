// The disks under the workers of one data node: delays a MemoryDisk's orders, reports them to the process, and decides
// at its death which had reached the device.
#pragma once
#include <memory>
#include <vector>

#include "base/prng.h"
#include "sim/memory_data_files.h"
#include "sim/memory_disk.h"
#include "sim/world.h"

namespace ndb::sim {

class RowDisks {
 public:
  RowDisks(World& world, std::uint64_t seed, std::uint8_t workers, store::RedoLayout layout)
      : world_(world), prng_(seed), seed_(seed), layout_(layout) {
    set_workers(workers);
  }
  void set_workers(std::uint8_t workers) {  // REQUIRES: they are new, or were wiped
    while (disks_.size() < workers) disks_.push_back(std::make_unique<Device>(layout_));
    disks_.resize(workers);
  }
  // The process that they belong to, before its first start. Call stepped() after each of its steps.
  void attach(ProcessId p) { process_ = p; }
  MemoryDisk& disk(std::size_t worker) { return disks_[worker]->disk; }
  std::vector<store::Disk*> disks() {
    std::vector<store::Disk*> all;
    for (auto& d : disks_) all.push_back(&d->disk);
    return all;
  }
  MemoryDataFiles& data_files(std::size_t worker) { return disks_[worker]->files; }
  std::vector<store::DataFiles*> data_files() {
    std::vector<store::DataFiles*> all;
    for (auto& d : disks_) all.push_back(&d->files);
    return all;
  }
  // For one disk in four: other programs take all the room for a few seconds.
  void may_fill_up() {
    Prng prng(seed_ ^ 0x66756c6c);
    if (!prng.chance(0.25)) return;
    const auto from = static_cast<Time>(prng.below(10 * kSecond)), lasts = static_cast<Time>(prng.below(5 * kSecond));
    world_.after(from, [this] { set_full(true); });
    world_.after(from + lasts, [this] { set_full(false); });
  }
  void set_full(bool full) {
    for (auto& d : disks_) {
      d->disk.set_full(full);
      d->files.set_full(full);
    }
  }
  // While no process uses them.
  bool hold_rows() {
    bool any = false;
    for (auto& d : disks_) {
      const auto found = d->disk.list();
      any = any || !found.checkpoints.empty() || found.redo_end > found.redo_begin;
    }
    return any;
  }
  void stepped() {
    for (std::size_t w = 0; w < disks_.size(); w++) {
      work(w);
      work_on_files(w);
    }
  }
  // While it hangs, a device completes nothing. That outlasts the process.
  void set_hung(std::size_t worker, bool hung) {
    disks_[worker]->hung = hung;
    work(worker);
    work_on_files(worker);
  }
  void set_slowness(std::size_t worker, Time more) { disks_[worker]->slowness = more; }  // for each request
  void crashed(bool power) {
    round_++;
    for (auto& d : disks_) {
      d->busy = false;
      d->disk.crash(prng_, power);
      d->files_busy = 0;
      d->files.crash(prng_);
    }
  }
  void wipe() {  // the files are gone
    crashed(true);
    for (auto& d : disks_) {
      d->disk.wipe();
      d->files.wipe();
    }
  }

 private:
  struct Device {
    explicit Device(store::RedoLayout layout) : disk(layout) {}
    MemoryDisk disk;
    MemoryDataFiles files;
    std::size_t files_busy = 0;  // requests whose ends are scheduled
    bool busy = false;
    bool hung = false;
    Time slowness = 0;
  };
  void work(std::size_t w) {
    if (disks_[w]->busy || disks_[w]->hung || disks_[w]->disk.pending() == 0) return;
    disks_[w]->busy = true;
    const Time delay = world_.draw_store_delay(process_) + disks_[w]->slowness;
    world_.after(delay, [this, w, delay, start_number = world_.start_number(process_), round = round_] {
      if (round != round_) return;
      disks_[w]->busy = false;
      MemoryDisk::Completion c;
      if (disks_[w]->disk.complete(&c, delay)) world_.stored_now(process_, start_number, c.tag, c.status);
      if (round == round_) work(w);
    });
  }
  // Most requests are as fast as those of an SSD; some take as long as a sync.
  void work_on_files(std::size_t w) {
    Device& d = *disks_[w];
    for (; !d.hung && d.files_busy < d.files.pending(); d.files_busy++) {
      const Time delay = prng_.chance(0.1) ? world_.draw_store_delay(process_)
                                           : static_cast<Time>(prng_.between(20, 400)) * kMicrosecond;
      world_.after(delay, [this, &d, w, start_number = world_.start_number(process_), round = round_] {
        if (round != round_) return;
        d.files_busy--;
        d.files.complete_one(prng_);
        world_.stored_now(process_, start_number, store::DataFiles::wake_tag(static_cast<WorkerId>(w)), 0);
      });
    }
  }

  World& world_;
  Prng prng_;
  std::uint64_t seed_;
  store::RedoLayout layout_;
  std::vector<std::unique_ptr<Device>> disks_;
  ProcessId process_ = 0;
  std::uint64_t round_ = 0;
};

}  // namespace ndb::sim
