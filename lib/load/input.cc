#include "load/input.h"

#include <algorithm>
#include <cstring>

#include "base/text.h"
#include "load/tsv.h"

namespace ndb::loading {

namespace {

constexpr int kSamplePauseMs = 500;  // a pipe that is silent for so long has delivered its sample

bool holds_bytes(Bytes text, Bytes part) {
  return ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

// A reader begins an unfinished record anew. A long one is therefore offered only when it has doubled, or when the
// input pauses.
bool is_worth_offering(const TextSource& source, std::size_t offered, std::size_t held, std::size_t held_max) {
  if (source.ended() || offered < kPieceBytes) return true;
  return held >= std::min(2 * offered, held_max) || source.pauses(kSamplePauseMs);
}

}  // namespace

Input::Input(int fd, std::string name, const FileOptions& o, std::function<Failure()> before_read)
    : name_(std::move(name)), options_(o), source_(fd, name_, encoding_of(o), &assumed_, std::move(before_read)) {}

Failure Input::read() {
  buffer_.erase(0, begin_);
  begin_ = 0;
  inspected_ = false;
  if (buffer_.size() > kRecordBytesMax || rejects_text_.size() > 2 * kRecordBytesMax) {
    const std::uint64_t line = (reader_ ? reader_->line() : skipped_) + 1;
    return {Error::bad_message,
            fmt::format("'{}': the record on line {} does not end within {} MiB", name_, line, kRecordBytesMax >> 20)};
  }
  if (!options_.rejects) return source_.read(&buffer_);
  const std::size_t offered = rejects_text_.size();
  do {
    if (Failure f = source_.read(&rejects_text_)) return f;
  } while (!is_worth_offering(source_, offered, rejects_text_.size(), 2 * kRecordBytesMax));
  const Failure f = rejects_.restore(&rejects_text_, source_.ended(), options_.line_end.value_or("\n"), &buffer_);
  return f ? Failure{f.error, fmt::format("'{}': {}", name_, f.sentence())} : f;
}

Failure Input::skip_lines(std::uint64_t lines, Bytes line_end) {
  while (lines > 0) {
    if (const auto rest = behind_line(unread(), line_end)) {
      begin_ = buffer_.size() - rest->size();
      skipped_++;
      lines--;
    } else if (source_.ended()) {
      begin_ = buffer_.size();
      break;
    } else if (Failure f = read_more()) {
      return f;
    }
  }
  return {};
}

Failure Input::read_sample() {
  const std::string line_ends = options_.line_end.value_or("\r\n");
  while (!source_.ended() && unread().size() < kPieceBytes) {
    const Bytes text = trim(unread());
    const bool telling = !text.empty() && text != "[" && text != "{";
    const bool has_row = unread().find_first_of(line_ends) != Bytes::npos || text.ends_with('}');
    if (telling && has_row && source_.pauses(kSamplePauseMs)) break;
    if (Failure f = read()) return f;
  }
  return {};
}

Failure Input::open(const meta::Table& table) {
  if (Failure f = read_sample()) return f;
  if (options_.skip_lines > 0) {
    if (Failure f = skip_lines(options_.skip_lines, options_.line_end.value_or(std::string(plain_line_end(unread())))))
      return f;
    if (Failure f = read_sample()) return f;
  }
  const Bytes text = unread().substr(0, kPieceBytes);
  const Sample sample{text, source_.ended() && text.size() == unread().size(), options_.rejects ? Bytes() : name_,
                      source_.wide()};
  layout_ = detect_layout(sample, table, options_, &assumed_);
  const DelimitedOptions& s = layout_.syntax;
  if (layout_.rival_separator != 0) {
    const auto spelled = [](char separator) { return separator == '\t' ? std::string("\\t") : std::string{separator}; };
    return {Error::bad_definition,
            fmt::format("the rows of '{0}' fit with '{1}' and with '{2}' between fields; give --delimiter='{1}' or "
                        "--delimiter='{2}'",
                        name_, spelled(s.separator[0]), spelled(layout_.rival_separator))};
  }
  if (Failure f = skip_lines(layout_.title_lines, s.line_end)) return f;
  plain_tsv_ = layout_.format == InputFormat::tsv && s.separator == "\t" && s.line_end.empty() && s.quote == 0 &&
               s.escape == '\\' && s.escapes == DelimitedOptions::Escapes::strict;
  reader_ = plain_tsv_ ? std::make_unique<TsvReader>(s.comment) : make_reader(layout_);
  reader_->begin_behind(skipped_);
  return {};
}

void Input::inspect(Bytes text) {
  inspected_ = true;
  // The piece may end within a character, which belongs to a later record.
  while (!source_.ended() && !text.empty() && static_cast<unsigned char>(text.back()) >= 0x80) text.remove_suffix(1);
  const bool backslash = text.find('\\') != Bytes::npos;
  const bool quote = layout_.format == InputFormat::tsv && text.find('"') != Bytes::npos;
  may_be_ambiguous_ = holds_bytes(text, "NULL") || find_not_utf8(text) != Bytes::npos ||
                      (backslash && layout_.syntax.escape == 0 && holds_bytes(text, "\\N")) ||
                      (!layout_.sure_of_syntax && (backslash || quote));
}

Result<Input::State> Input::next(Record* r) {
  while (true) {
    std::size_t consumed = 0;
    const State s = reader_->next(unread(), source_.ended(), r, &consumed);
    if (s == State::broken && plain_tsv_) {  // MySQL puts a backslash before the tab or the line end itself
      plain_tsv_ = false;
      assumed_.add("backslashes before tabs and line ends, as MySQL writes them");
      begin_ = static_cast<std::size_t>(r->raw.data() - buffer_.data());
      reader_ = make_reader(layout_);
      reader_->begin_behind(r->line - 1);
      continue;
    }
    if (s == State::record && !inspected_) inspect(unread());
    begin_ += consumed;
    if (s == State::record && reader_->took_stray_quote()) assumed_.add("quotes inside unquoted fields are text");
    if (s != State::more || source_.ended()) return s;
    if (Failure f = read_more()) return f;
  }
}

void Input::peek(const std::function<void(const Record&)>& see) const {
  const std::unique_ptr<RecordReader> reader = make_reader(layout_);
  Bytes rest = unread();
  Record r;
  for (std::size_t n = 0; n < kSampleRows; n++) {
    std::size_t consumed = 0;
    if (reader->next(rest, source_.ended(), &r, &consumed) != State::record) return;
    see(r);
    rest.remove_prefix(consumed);
  }
}

Failure Input::read_more() {
  const std::size_t offered = unread().size();
  while (true) {
    if (Failure f = read()) return f;
    if (is_worth_offering(source_, offered, buffer_.size(), kRecordBytesMax)) return {};
  }
}

bool Input::perhaps_cut() const {
  const std::string& end = layout_.syntax.line_end;
  return source_.ended() && layout_.format != InputFormat::json && !buffer_.empty() && !buffer_.ends_with('\n') &&
         (end.empty() || !buffer_.ends_with(end));
}

}  // namespace ndb::loading
