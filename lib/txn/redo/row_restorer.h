// Restores replicas from the checkpoint and the redo log of this worker (engine/recover.h). What belongs to replicas
// that are no longer here is skipped.
#pragma once
#include "engine/recover.h"
#include "txn/context.h"
#include "txn/commit/record_effects.h"
#include "txn/replicas.h"
#include "txn/redo/remnant_restorer.h"

namespace ndb::txn {

class RowRestorer final : public store::RecoverySink {
 public:
  RowRestorer(Context& context, Replicas& replicas, RecordEffects& effects)
      : context_(context), replicas_(replicas), effects_(effects), remnants_(replicas) {}

  void reset() override;
  Failure fragment(const store::CheckpointFragment& f, Bytes state) override;
  Failure state(const FragmentRef& ref, Bytes state) override;
  Failure row(const FragmentRef& ref, Sequence sequence, Bytes image) override;
  Failure cold_entry(const FragmentRef& ref, Sequence sequence, Bytes entry) override;
  Failure fragment_end(const FragmentRef&) override { return {}; }
  Failure created(const FragmentRef& ref) override;
  Failure dropped(const FragmentRef& ref) override;
  Failure apply(const FragmentRef& ref, Sequence sequence, Epoch epoch, Bytes record) override;
  bool continue_reset() override;
  bool unfinished() const override { return unfinished_; }

 private:
  Failure packed_row(const FragmentRef& ref, Sequence sequence, Bytes packed);
  void empty(Replica& r, bool logged);

  Context& context_;
  Replicas& replicas_;
  RecordEffects& effects_;
  RemnantRestorer remnants_;
  Writer unpacked_;
  bool unfinished_ = false;
};

}  // namespace ndb::txn
