#include "wire/access.h"

#include "base/errors.h"
#include "base/text.h"
#include "wire/frame.h"
#include "wire/messages.h"

namespace ndb::wire {

std::string access_denied_frame(std::string_view sentence) {
  Writer payload;
  const std::size_t at = begin_message(payload, Type::refused, kControl, kControl);
  payload.u16(static_cast<std::uint16_t>(Error::not_authorised));
  payload.bytes32(sentence);
  end_message(payload, at);
  std::string frame(kFrameHeaderBytes, '\0');
  seal_frame(frame.data(), payload.view(), 0);
  frame += payload.view();
  return frame;
}

std::string access_denied_text(std::string_view sentence) {
  return fmt::format("{}\nresult: {}-{}\n\n", kAccessDenied, static_cast<int>(Error::not_authorised), sentence);
}

}  // namespace ndb::wire
