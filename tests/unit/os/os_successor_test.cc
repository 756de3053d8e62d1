// Who gets a successor, what a holder accepts as one, and what a revocation reaches.
#include <catch2/catch.hpp>

#include "unit/os/os_certificates.h"

namespace ndb::test {
namespace {

struct Line {
  os::Signer authority = certify("authority", 1, 1000);
  os::Certificate first = certify("ann", 2, 60, &authority).authority;
  std::vector<os::RevocationList> revoked;

  Result<os::Certificate> renew(const os::Certificate& certificate, std::int64_t after_s) const {
    return os::make_successor(os::der_of(certificate.get()), authority, revoked, kIssued_s + after_s);
  }
  bool refuses(const os::Certificate& certificate, std::int64_t after_s, std::string_view words) const {
    return renew(certificate, after_s).failure().text.contains(words);
  }
  bool accepts(std::string_view pem, std::int64_t after_s = 40) const {
    return os::read_successor(pem, first.get(), authority.authority.get(), kIssued_s + after_s).ok();
  }
  void revoke_only(const os::Certificate& certificate) {
    revoked = {{X509_CRL_new(), X509_CRL_free}};
    X509_CRL_set_issuer_name(revoked[0].get(), X509_get_issuer_name(certificate.get()));
    X509_REVOKED* entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(certificate.get()));
    X509_CRL_add0_revoked(revoked[0].get(), entry);
  }
};

TEST_CASE_METHOD(Line, "successors keep their lifetime until the authority ends") {
  os::Certificate present = first;
  for (std::int64_t after_s = 40; after_s < 1000; after_s += 40) {
    const auto next = renew(present, after_s);
    REQUIRE(next.ok());
    CHECK(accepts(os::pem_of(*next), after_s));
    CHECK(os::identity_of(next->get()).serial != os::identity_of(present.get()).serial);
    CHECK(os::identity_of(next->get()).expires_s == kIssued_s + std::min<std::int64_t>(after_s + 60, 1000));
    present = *next;
  }
  CHECK(refuses(present, 990, "as long as its authority"));
}

TEST_CASE_METHOD(Line, "successors are only for valid certificates of this authority") {
  CHECK(renew(first, 59).ok());
  CHECK(refuses(first, 60, "expired"));
  CHECK(refuses(first, -3601, "not valid yet"));
  const os::Signer namesake = certify("authority", 1, 1000);
  CHECK(refuses(certify("ann", 2, 60, &namesake).authority, 40, "another authority"));
  CHECK(os::make_successor("", authority, {}, kIssued_s).error() == Error::bad_message);
}

TEST_CASE_METHOD(Line, "successors are revoked with any certificate of their line, and with no other") {
  const os::Certificate second = *renew(first, 40);
  const os::Certificate third = *renew(second, 80);
  const os::Certificate other = *renew(certify("ann", 3, 60, &authority).authority, 40);
  for (const os::Certificate& listed : {first, second, third}) {
    revoke_only(listed);
    CHECK(os::is_revoked(revoked, third.get()));
    CHECK(refuses(third, 120, "revoked"));
    CHECK(!os::is_revoked(revoked, other.get()));
  }
}

TEST_CASE_METHOD(Line, "successors that differ in more than their term are not accepted") {
  const auto altered = [&](const std::function<void(X509*)>& change, const os::Signer& signer) {
    const os::Certificate successor = *renew(first, 40);
    change(successor.get());
    X509_sign(successor.get(), signer.key.get(), EVP_sha256());
    return os::pem_of(successor);
  };
  const os::Signer stranger = certify("bob", 4, 60);
  const std::string good = altered([](X509*) {}, authority);
  CHECK(accepts(good));
  CHECK(!accepts(good, 100));
  CHECK(!accepts(good + good));
  CHECK(!accepts(good + std::string(os::kSuccessorBytesMax, '\n')));
  CHECK(!accepts(good.substr(0, good.size() / 2)));
  CHECK(!accepts(altered([](X509*) {}, stranger)));
  CHECK(!accepts(altered([&](X509* c) { X509_set_pubkey(c, stranger.key.get()); }, authority)));
  CHECK(!accepts(altered([&](X509* c) { os::continue_line(stranger.authority.get(), c); }, authority)));
  const X509_NAME* name = X509_get_subject_name(stranger.authority.get());
  CHECK(!accepts(altered([&](X509* c) { X509_set_subject_name(c, name); }, authority)));
  const std::shared_ptr<X509_EXTENSION> host(X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, "DNS:db1"),
                                             X509_EXTENSION_free);
  CHECK(!accepts(altered([&](X509* c) { X509_add_ext(c, host.get(), -1); }, authority)));
}

}  // namespace
}  // namespace ndb::test
