// The encoding of a configuration in the catalog.
#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"

namespace ndb::meta {

namespace {

using codec::count;
using codec::flag;
using codec::number;
using codec::text;

void encode_values(Writer& w, const std::map<std::string, std::string>& values) {
  count(w, values.size());
  for (const auto& [name, value] : values) {
    w.bytes32(name);
    w.bytes32(value);
  }
}

std::map<std::string, std::string> decode_values(Reader& r) {
  std::map<std::string, std::string> values;
  for (std::uint32_t n = count(r, limits::kParametersMax, 8); n > 0 && !r.bad(); n--) {
    std::string name = text(r);
    std::string value = text(r);
    if (!values.empty() && name <= values.rbegin()->first) r.fail();
    values.emplace_hint(values.end(), std::move(name), std::move(value));
  }
  return values;
}

}  // namespace

void encode(Writer& w, const StoredConfig& image) {
  w.bytes32(image.text);
  w.bytes32(image.name);
  w.u32(image.replicas);
  encode_values(w, image.system);
  count(w, image.nodes.size());
  for (const ConfigNode& n : image.nodes) {
    w.u16(n.id);
    w.u8(static_cast<std::uint8_t>(n.type));
    w.bytes32(n.host);
    flag(w, n.disabled);
    w.u32(n.wished_group);
    flag(w, n.has_group_wish);
    encode_values(w, n.values);
  }
}

bool decode(Reader& r, StoredConfig* image) {
  StoredConfig v;
  v.text = text(r, limits::kConfigTextBytesMax);
  v.name = text(r);
  v.replicas = r.u32();
  v.system = decode_values(r);
  v.nodes.resize(count(r, limits::kNodeIdMax, 17));
  for (ConfigNode& n : v.nodes) {
    if (r.bad()) return false;
    n.id = r.u16();
    n.type = number(r, NodeType::mgm);
    n.host = text(r);
    n.disabled = flag(r);
    n.wished_group = r.u32();  // the rules check its range
    n.has_group_wish = flag(r);
    n.values = decode_values(r);
  }
  if (r.bad()) return false;
  *image = std::move(v);
  return true;
}

namespace codec {

void encode(Writer& w, const Generation& g) {
  w.u64(g.number);
  w.u64(static_cast<std::uint64_t>(g.when_s));
  w.bytes32(g.who);
  w.bytes32(g.source);
  w.bytes32(g.message);
  flag(w, g.image != nullptr);
  if (g.image) meta::encode(w, *g.image);
}

void decode(Reader& r, Generation* g) {
  g->number = r.u64();
  g->when_s = static_cast<std::int64_t>(r.u64());
  g->who = text(r);
  g->source = text(r);
  g->message = text(r);
  if (!flag(r)) return;
  auto image = std::make_shared<StoredConfig>();
  if (!meta::decode(r, image.get())) r.fail();
  g->image = std::move(image);
}

}  // namespace codec

}  // namespace ndb::meta
