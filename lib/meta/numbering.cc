#include "meta/numbering.h"

#include "base/text.h"
#include "meta/catalog.h"

namespace ndb::meta {

Numbering numbering_of(const Catalog& c) {
  Numbering numbering;
  const StoredConfig* config = c.config();
  if (config == nullptr) return numbering;
  for (const auto& [name, text] : config->system) {
    std::uint16_t* value = name == kIncrementParameter ? &numbering.increment
                           : name == kOffsetParameter  ? &numbering.offset
                                                       : nullptr;
    if (std::int64_t n = 0; value != nullptr && parse_number(text, &n) && n > 0 && n <= UINT16_MAX)
      *value = static_cast<std::uint16_t>(n);
  }
  return numbering;
}

void tell_numbering(Catalog* of_client, Numbering numbering) {
  auto config = std::make_shared<StoredConfig>();
  config->system = {{kIncrementParameter, std::to_string(numbering.increment)},
                    {kOffsetParameter, std::to_string(numbering.offset)}};
  auto generation = std::make_shared<Generation>();
  generation->number = of_client->generation = 1;
  generation->image = std::move(config);
  of_client->generations.put(1, std::move(generation));
}

}  // namespace ndb::meta
