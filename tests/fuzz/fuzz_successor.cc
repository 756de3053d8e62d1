// Any bytes as a certificate that asks for its successor, as the answer, and as what servers tell each other of
// certificates. They also damage real certificates, which random bytes would never resemble.
#include "../unit/os/os_certificates.h"
#include "view/certificates.h"
#include "wire/certificates.h"

using namespace ndb;

namespace {

std::string overlaid(std::string real, Bytes input) {
  for (std::size_t i = 0; i < std::min(real.size(), input.size()); i++) real[i] = static_cast<char>(real[i] ^ input[i]);
  return real;
}

void renew_and_accept(Bytes input) {
  static const os::Signer authority = test::certify("authority", 1, 1000);
  static const os::Certificate first = test::certify("ann", 2, 60, &authority).authority;
  static const std::string der = os::der_of(first.get());
  static const std::string pem = os::pem_of(*os::make_successor(der, authority, {}, test::kIssued_s));
  const auto is_accepted = [](std::string_view answer) {
    return os::read_successor(answer, first.get(), authority.authority.get(), test::kIssued_s).ok();
  };
  for (const std::string& asking : {std::string(input), overlaid(der, input)}) {
    const auto made = os::make_successor(asking, authority, {}, test::kIssued_s);
    NDB_CHECK(!made || is_accepted(os::pem_of(*made)));
  }
  NDB_CHECK(!is_accepted(input));
  is_accepted(overlaid(pem, input));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  renew_and_accept(input);
  Writer record;
  record.bytes32(input);
  wire::read_record<wire::CertificateReport>(record.view());
  if (const auto status = view::JsonValue::parse(input)) view::expiries_of(view::read_certificates(*status));
  return 0;
}
