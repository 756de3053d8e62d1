// The cluster log: events, kept in memory, written to the log, and streamed to sessions that listen (`listen event`).
#pragma once
#include <array>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "control/member.h"
#include "mgmt/session.h"

namespace ndb::mgmt {

struct Context;

// Categories of events, with the numbers that stock clients know.
inline constexpr int kStartup = 250, kShutdown = 251, kStatistics = 252, kNodeRestart = 254, kConnection = 255,
                     kInfo = 256, kBackup = 261, kSchema = 262;

struct EventRecord {
  std::uint64_t number = 0;
  std::int64_t when_s = 0;
  env::Severity severity = env::Severity::info;
  int category = 0;
  NodeId node = 0;
  std::string text;
  stock::Body body;  // as NDB's clients read it
};

class ClusterLog {
 public:
  explicit ClusterLog(const Context& context) : context_(context) {}

  void add(env::Severity severity, int category, NodeId node, std::string text);
  void add(env::Severity severity, int category, NodeId node, std::string text, stock::Body body);
  void applied(const control::Member::Applied& applied);  // the event of a log entry, if it has one
  // A node's disk is full, or, without words, no longer.
  bool has_disk_trouble(NodeId id) const { return disk_trouble_.contains(id); }
  void disk_trouble(NodeId id, std::string_view trouble);
  const std::deque<EventRecord>& events() const { return events_; }  // the last ones, oldest first
  Time begun() const { return begun_; }  // the time of the first event; each process numbers its own

  int level(int category) const;
  void set_level(int category, int level) { levels_[category] = level; }
  void forget_level(std::string_view parameter);

  void listen(Session& session);  // until forget()
  void forget(env::LinkId link) { listeners_.erase(link); }
  void ping();  // shows listeners that the server lives

  std::array<bool, 7> enabled{true, false, true, true, true, true, true};  // whole, debug .. alert

 private:
  std::string line(const EventRecord& e) const;
  void write(Session& session, const EventRecord& e);

  const Context& context_;
  std::deque<EventRecord> events_;
  std::uint64_t next_event_ = 1;
  Time begun_ = 0;
  std::map<int, int> levels_;  // category -> level, as told by `set cluster loglevel`
  std::map<env::LinkId, Session*> listeners_;
  Time next_ping_ = 0;
  std::map<NodeId, std::string> disk_trouble_;  // as events have told it
};

}  // namespace ndb::mgmt
