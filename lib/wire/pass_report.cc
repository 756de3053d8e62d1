#include "wire/pass_report.h"

#include "base/text.h"

namespace ndb::wire {

void PassResult::add(const Failure& misfit) {
  if (misfits.size() < limits::kNamesShown)
    misfits.push_back({misfit.error, misfit.sentence().substr(0, limits::kOutcomeTextBytesMax)});
}

void PassResult::add(const PassResult& other) {
  rows += other.rows;
  if (other.obstacle != Error::ok) obstacle = other.obstacle;
  for (const Failure& f : other.misfits) add(f);
}

Failure PassResult::failure() const {
  if (obstacle != Error::ok) return {obstacle, fmt::format("{} after {} rows", error_info(obstacle).sentence, rows)};
  Failure all;
  for (const Failure& f : misfits) all = {f.error, all.text + (all ? "; " : "") + f.text};
  return all;
}

void encode(Writer& w, const PassReport& p) {
  w.u64(p.job);
  w.u64(p.view);
  w.u64(p.placement);
  w.u16(p.fragment);
  w.u8(p.ended ? 1 : 0);
  w.u64(p.result.rows);
  w.put(p.result.obstacle);
  w.u8(static_cast<std::uint8_t>(p.result.misfits.size()));
  for (const Failure& f : p.result.misfits) {
    w.put(f.error);
    w.bytes16(f.text);
  }
}

bool decode(Reader& r, PassReport* p) {
  p->job = r.u64();
  p->view = r.u64();
  p->placement = r.u64();
  p->fragment = r.u16();
  p->ended = r.u8() != 0;
  p->result.rows = r.u64();
  p->result.obstacle = r.get<Error>();
  for (unsigned n = r.u8(); n > 0 && !r.bad(); n--) {
    const auto error = r.get<Error>();
    if (error == Error::ok) return false;
    p->result.add(Failure{error, std::string(r.bytes16())});
  }
  return r.done() && p->fragment < limits::kFragmentsMax;
}

}  // namespace ndb::wire
