// The certificates of a cluster as one management server sees them: when they expire, and who can renew them.
#pragma once
#include <map>

#include "env/identity.h"
#include "mgmt/issuer.h"
#include "view/certificates.h"

namespace ndb::mgmt {

struct Context;

class CertificateWatch {
 public:
  explicit CertificateWatch(const Context& context) : context_(context) {}

  void saw(const env::Identity& peer);
  void on_message(NodeId node, Bytes message);  // wire/certificates.h
  void step();                                  // tells the other servers, and announces each expiry once a day
  view::Certificates known() const;
  // The successor of the peer's certificate, in PEM. Error::wrong_node_type: this server has no key of an authority.
  Result<std::string> renew(const env::Identity& peer);

 private:
  struct Term {
    std::int64_t expires_s = 0, lifetime_s = 0;
    std::string certificate{};  // in DER; empty: only a data node has seen it
  };
  struct Offer {  // of a management server
    bool renews = false;
    std::string trouble;
  };
  void note(const std::string& name, Term term);
  bool may_be_revoked(const Term& term) const;
  void forget_unused();
  void look_at_issuer();
  void tell_servers() const;
  void announce();

  const Context& context_;
  std::map<std::string, Term> terms_;  // of the one seen last, by name
  std::map<std::string, std::int64_t> announced_;
  std::map<std::string, Time> in_use_until_;  // a connected client has this expiry, whatever tools show meanwhile
  Issuer::State issuer_;
  std::map<NodeId, Offer> offers_;
  std::map<std::string, int> renewals_;  // by name, until this time:
  Time forget_renewals_ = 0;
  Time next_look_ = 0;
  std::uint32_t revocations_read_ = 0;
};

}  // namespace ndb::mgmt
