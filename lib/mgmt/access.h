// Who may ask a management server for what, and the record of who has changed what.
#pragma once
#include <map>

#include "meta/table.h"
#include "mgmt/certificate_watch.h"
#include "mgmt/session.h"

namespace ndb::mgmt {

struct Context;

// The reply to a command that is allowed before TLS; empty for all others.
std::string answer_stranger(NodeId server, std::string_view command);

class Access {
 public:
  explicit Access(const Context& context) : context_(context), certificates_(context) {}

  // Checks the session's rights. A change is recorded in the audit log when finish() has its answer.
  Failure begin(Session& session, Request& request);
  void finish(Session& session, std::string_view answer);

  CertificateWatch& certificates() { return certificates_; }

 private:
  std::vector<meta::Table> tables_of(const Request& request) const;  // with nothing but their names
  bool audits_refusal(const std::string& name);

  const Context& context_;
  CertificateWatch certificates_;
  std::map<std::string, std::int64_t> refusals_;  // by certificate, until this time:
  Time forget_refusals_ = 0;
};

}  // namespace ndb::mgmt
