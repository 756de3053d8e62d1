#include "view/certificates.h"

#include "env/identity.h"

namespace ndb::view {

namespace {

std::string end_in_words(std::int64_t seconds_left) {
  constexpr std::int64_t kMinute_s = 60, kHour_s = 3600;
  const auto within = [&](std::int64_t unit_s, std::string_view unit) {
    const std::int64_t count = (seconds_left + unit_s - 1) / unit_s;
    return fmt::format("expires within {} {}{}", count, unit, count == 1 ? "" : "s");
  };
  if (seconds_left <= 0) return "has expired";
  if (seconds_left <= kHour_s) return within(kMinute_s, "minute");
  if (seconds_left <= env::kDay_s) return within(kHour_s, "hour");
  return within(env::kDay_s, "day");
}

std::int64_t expiry_notice_s(const Certificates& all, const Certificates::Item& item) {
  if (item.is_authority) return kAuthorityNoticeDays * env::kDay_s;
  if (all.renewer == 0) return env::kExpiryNotice_s;
  return renewal_period_s(item.lifetime_s) / 2;
}

std::string expiry_advice(const Certificates& all, const Certificates::Item& item) {
  const auto ends_it = [&](const Certificates::Item& other) {
    return other.is_authority && other.seconds_left <= item.seconds_left;
  };
  if (std::ranges::any_of(all.items, ends_it))
    return "no certificate outlasts its authority; change to a new one as ndb-cert(1) describes";
  if (item.seconds_left <= 0) return "run 'ndb-cert renew', and copy the new certificate to its holder";
  if (all.renewer != 0) return "its holder has not renewed it; run 'ndb-cert refresh' on its host";
  return "no running management server can use the authority's key; give it to one, or run 'ndb-cert renew'";
}

}  // namespace

void write_certificates(text::Json& json, const Certificates& certificates) {
  json.name("certificates").array();
  for (const Certificates::Item& item : certificates.items) {
    json.object().member("name", item.name).member("seconds_left", item.seconds_left);
    json.member("lifetime_s", item.lifetime_s).member("authority", item.is_authority).end_object();
  }
  json.end_array();
  if (certificates.renewer != 0) json.member("renewer", certificates.renewer);
  if (!certificates.trouble.empty()) json.member("renewal_trouble", certificates.trouble);
}

Certificates read_certificates(const JsonValue& status) {
  const auto seconds = [](const JsonValue& value) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(value.number(), INT64_MAX));
  };
  Certificates all{{}, static_cast<NodeId>(status["renewer"].number()), status["renewal_trouble"].text};
  for (const JsonValue& item : status["certificates"].items) {
    all.items.push_back(
        {item["name"].text, seconds(item["seconds_left"]), seconds(item["lifetime_s"]), item["authority"].boolean()});
  }
  return all;
}

std::int64_t renewal_period_s(std::int64_t lifetime_s) {
  return lifetime_s > 0 ? std::min(lifetime_s / 2, env::kExpiryNotice_s) : env::kExpiryNotice_s;
}

std::vector<Expiry> expiries_of(const Certificates& certificates) {
  std::vector<Expiry> found;
  if (!certificates.trouble.empty())
    found.push_back({{}, certificates.trouble, "correct that, or take the key away from that server"});
  for (const Certificates::Item& item : certificates.items) {
    if (item.seconds_left > expiry_notice_s(certificates, item)) continue;
    const std::string_view what = item.is_authority ? "certificate authority" : "certificate";
    const bool concerns_server = item.is_authority || item.name.starts_with("node-");
    found.push_back({item.name, fmt::format("{} '{}' {}", what, item.name, end_in_words(item.seconds_left)),
                     expiry_advice(certificates, item), concerns_server && item.seconds_left <= 0});
  }
  return found;
}

}  // namespace ndb::view
