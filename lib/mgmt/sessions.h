// The sessions of the text protocol: requests in, each answered once, in order.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mgmt/session.h"
#include "mgmt/waiting.h"

namespace ndb::mgmt {

struct Context;

class Sessions {
 public:
  explicit Sessions(Context& context) : context_(context) {}

  void open(env::LinkId link, std::string address);
  void close(env::LinkId link);  // also what it waits for
  void on_text(const env::Event& event);
  void make_room(std::size_t n);
  // Marks the session as waiting; the answer comes from check_waiting(), at the deadline at the latest.
  Waiting& wait(Session& session, const Request& request, Time deadline);
  void check_waiting();

  Session* find(env::LinkId link, std::uint64_t number);  // null: it has ended
  const std::map<env::LinkId, std::unique_ptr<Session>>& all() const { return sessions_; }
  std::vector<std::unique_ptr<Waiting>>& waiting() { return waiting_; }
  std::uint64_t opened() const { return next_session_ - 1; }  // so far

 private:
  void read_requests(Session& session);
  void postpone(Session& session, Request& request, Waiting::Kind kind, Time deadline);
  void resume(Waiting& w);
  void serve(Session& session, const Request& request);
  // A certificate below the role operator gets one request in a step, and a quarter of the time if they are costly.
  Time next_turn(const Session& session) const;
  void charge();

  Context& context_;
  std::map<env::LinkId, std::unique_ptr<Session>> sessions_;
  std::vector<std::unique_ptr<Waiting>> waiting_;
  std::map<std::string, Time> turns_;  // by certificate
  std::vector<std::string> served_;    // certificates, in the step that began at served_at_
  Time served_at_ = 0;
  std::uint64_t next_session_ = 1;
};

}  // namespace ndb::mgmt
