// Any bytes as each record of wire/activity.h and wire/drain.h, and as the JSON of `ndb activity`.
#include "base/check.h"
#include "mgmt/activity.h"
#include "view/activity_tables.h"
#include "wire/disk_speed.h"
#include "wire/drain.h"

using namespace ndb;

namespace {

template <class... Records>
void read_and_write(Bytes input) {
  const auto check = []<class T>(const std::optional<T>& record) {
    if (!record) return;
    Writer once, twice;
    wire::put_field(once, *record);
    wire::put_field(twice, wire::read_record<T>(once.view()).value());
    NDB_CHECK(once.view() == twice.view());
  };
  (check(wire::read_record<Records>(input)), ...);
}

void show(std::string_view json) {
  const auto activity = view::parse_activity(json);
  view::open_rows(*activity, false);
  for (const auto& [depth, line] : view::chain_lines(*activity)) NDB_CHECK(line.find_first_of("\n\x1b") == line.npos);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  Writer record;
  record.bytes32(input);
  read_and_write<wire::ClientName, wire::TransactionUser, wire::SnapshotUsers, wire::LoadReport, wire::SqlServers,
                 wire::Survey, wire::WorkerSurvey, wire::NodeSurvey, wire::Kill, wire::Killed>(record.view());
  read_and_write<wire::DrainOrders, wire::DrainReports, wire::DrainNotes>(record.view());
  read_and_write<wire::DiskSpeed, wire::DiskVerdict>(record.view());
  show(input);
  if (const auto survey = wire::read_record<wire::WorkerSurvey>(record.view())) {
    mgmt::Answers answers;
    answers.workers[{1, 0}] = *survey;
    show(view::activity_json(mgmt::activity_of(answers, {}, [](const meta::Table&) { return true; })));
  }
  return 0;
}
