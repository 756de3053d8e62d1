// Who may ask a management server for what, the record of who has changed what, and certificates that are to expire.
#pragma once
#include <map>

#include "meta/table.h"
#include "mgmt/session.h"

namespace ndb::mgmt {

struct Context;

// The reply to a command that is allowed before TLS; empty for all others.
std::string answer_stranger(NodeId server, std::string_view command);

class Access {
 public:
  explicit Access(const Context& context) : context_(context) {}

  // Checks the session's rights. A change is recorded in the audit log when finish() has its answer.
  Failure begin(Session& session, Request& request);
  void finish(Session& session, std::string_view answer);

  void saw_certificate(const std::string& name, std::int64_t expires_s);
  void on_certificates(NodeId node, Bytes message);  // wire/certificates.h
  void step();                                       // announces expiries, each once a day
  const std::map<std::string, std::int64_t>& certificates() const { return expires_; }  // the one seen last, by name

 private:
  std::vector<meta::Table> tables_of(const Request& request) const;  // with nothing but their names
  bool audits_refusal(const std::string& name);

  const Context& context_;
  std::map<std::string, std::int64_t> expires_, announced_;
  std::map<std::string, Time> in_use_until_;  // a connected client has this expiry, whatever tools show meanwhile
  Time next_look_ = 0;
  std::uint32_t certificates_read_ = 0;
  std::map<std::string, std::int64_t> refusals_;  // by certificate, until this time:
  Time forget_refusals_ = 0;
};

}  // namespace ndb::mgmt
