#include "view/html.h"

#include <algorithm>

#include "view/svg.h"

namespace ndb::view {

namespace {

constexpr std::string_view kPageStyle =
    R"(body{max-width:56rem;margin:2.5rem auto;padding:0 1.5rem;font:15px/1.5 system-ui,sans-serif;color:var(--ink);
background:var(--paper);overflow-wrap:break-word}
h1{font-size:1.4rem;font-weight:600;margin:0}h2{font-size:1rem;font-weight:600;margin:2.5rem 0 .5rem}
p{margin:.35rem 0}.soft{color:var(--soft)}.warning{color:var(--second)}
.critical{color:var(--bad);font-weight:600}
table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}table.small{width:auto;min-width:16rem}
th,td{text-align:left;padding:.35rem 1rem .35rem 0;border-bottom:1px solid var(--line);vertical-align:top}
th{font-weight:400;color:var(--soft);vertical-align:bottom}.n{text-align:right;white-space:nowrap}
td.long{overflow-wrap:anywhere}th.n{white-space:normal}.wide{overflow-x:auto}
.heat1{opacity:.2}.heat2{opacity:.4}.heat3{opacity:.6}.heat4{opacity:.8}
p.waits{border-left:2px solid var(--line);padding-left:.75rem}
p.depth2{margin-left:1rem}p.depth3{margin-left:2rem}p.depth4{margin-left:3rem}
.charts{padding:0 92px 0 52px}.charts svg{overflow:visible}
@media(max-width:44rem){body{margin:1.25rem auto;padding:0 1rem}.band-name{display:none}
.cards tr{display:flex;flex-wrap:wrap;padding:.4rem 0;border-bottom:1px solid var(--line)}
.cards tr:first-child,.cards td.none{display:none}.cards td{border:0;padding:0 1rem 0 0}
.cards td:before{content:attr(data-name) " ";color:var(--soft);font-weight:400}.cards td:first-child{font-weight:600}}
)";

std::string_view column_name(std::string_view name) { return name.substr(name.starts_with('#') ? 1 : 0); }

}  // namespace

Html::Html(std::string_view title, bool renews)
    : out_("<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n") {
  out_ += "<meta name=\"viewport\" content=\"width=device-width\">\n";
  if (renews) out_ += "<meta http-equiv=\"refresh\" content=\"5\">\n";
  out_.append("<title>").append(escape_markup(title)).append("</title>\n<style>").append(picture_style());
  out_.append(kPageStyle).append("</style>\n");
  add("h1", title);
}

Html& Html::add(std::string_view element, std::string_view words, std::string_view of_class) {
  out_.append("<").append(element);
  if (!of_class.empty()) out_.append(" class=\"").append(of_class).append("\"");
  out_.append(">").append(escape_markup(words)).append("</").append(element).append(">\n");
  return *this;
}

Html& Html::picture(std::string_view svg) {
  out_.append("<div class=\"wide\">\n").append(svg).append("</div>\n");
  return *this;
}

Html& Html::charts(std::string_view svg) {
  out_.append("<div class=\"charts\">\n").append(svg).append("</div>\n");
  return *this;
}

Html& Html::table(const std::vector<std::string_view>& names, const std::vector<Row>& rows) {
  out_.append("<div class=\"wide\"><table class=\"").append(names.size() > 3 ? "cards" : "small").append("\">\n<tr>");
  for (const std::string_view name : names)
    out_.append(name.starts_with('#') ? "<th class=\"n\">" : "<th>").append(escape_markup(column_name(name)));
  for (const Row& row : rows) {
    out_ += "\n<tr>";
    for (std::size_t i = 0; i < row.cells.size(); i++) cell(names[i], row.cells[i], row.of_class);
  }
  out_ += "\n</table></div>\n";
  return *this;
}

void Html::cell(std::string_view name, std::string words, std::string_view of_class) {
  constexpr std::size_t kLongBytes = 20;  // a longer text may break within a word, so that it never widens the page
  std::replace(words.begin(), words.end(), '\n', ' ');
  std::string classes(of_class);
  const auto also = [&](std::string_view more) { classes.append(classes.empty() ? "" : " ").append(more); };
  if (name.starts_with('#')) also("n");
  if (words.empty()) also("none");
  if (words.size() > kLongBytes) also("long");
  out_.append("<td data-name=\"").append(escape_markup(column_name(name))).append("\"");
  if (!classes.empty()) out_.append(" class=\"").append(classes).append("\"");
  out_.append(">").append(escape_markup(words));
}

}  // namespace ndb::view
