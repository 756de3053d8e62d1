// The certificate of this process, and those that it trusts. If it has one, every link of every os::Loop uses TLS.
//
// They are in the first directory of $NDB_TLS_SEARCH_PATH (default: ~/ndb-tls) that has a certificate. Changed files
// are read again within a second; if they cannot be used, the earlier ones stay in force. Thread-safe.
#pragma once
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/errors.h"
#include "env/identity.h"

struct ssl_ctx_st;
struct x509_st;
struct X509_crl_st;

namespace ndb::os {

inline constexpr const char* kSearchPathVariable = "NDB_TLS_SEARCH_PATH";

class Credentials {
 public:
  // Null: there is no certificate. A client's, unless for_server() was called.
  static std::shared_ptr<Credentials> of_process();
  // Also looks in the subdirectory "node-ID". REQUIRES: no other thread runs.
  static std::shared_ptr<Credentials> for_server(NodeId id, bool management);
  // The certificate `directory` + `name` + "-cert", whatever the search path has. REQUIRES: no other thread runs.
  static std::shared_ptr<Credentials> use(const std::string& directory, const std::string& name);
  static std::vector<std::string> search_path();

  Credentials(std::string directory, std::string name, NodeId node = 0)
      : directory_(std::move(directory)), stem_(directory_ + name), node_(node) {}

  struct Loaded {
    std::shared_ptr<ssl_ctx_st> context;  // null: nothing could ever be loaded
    std::vector<std::shared_ptr<X509_crl_st>> revoked;
    std::size_t revocations = 0;  // the entries of these lists
    env::Identity own;
    std::vector<std::shared_ptr<x509_st>> authorities;  // from the certificate's issuer up to a trusted one
    std::vector<std::string> addresses;                 // from which the certificate is valid; none: from all
    Failure trouble;                                    // with the newest files
  };
  std::shared_ptr<const Loaded> current();  // another object after each change of the files
  const std::string& directory() const { return directory_; }

 private:
  Failure load(Loaded* into) const;
  Failure check_successor(const Loaded& old, ssl_ctx_st* context, const env::Identity& own) const;

  const std::string directory_, stem_;
  const NodeId node_;  // 0: a client
  std::mutex mutex_;
  std::shared_ptr<const Loaded> loaded_;
  std::string stamps_;  // of the files
  Time next_look_ = 0;
};

}  // namespace ndb::os
