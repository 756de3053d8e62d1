#include "cluster_backup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/text.h"
#include "client/text.h"

namespace ndb::restore {

namespace {
constexpr Bytes kMagic{"NDBPART1", 8};
constexpr int kDepthMax = 8;

Failure find_in(const std::string& directory, int depth, std::vector<std::string>* paths) {
  auto names = os::list_directory(directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    const std::string path = directory + "/" + name;
    if (os::is_directory(path)) {
      if (depth < kDepthMax) {
        if (Failure f = find_in(path, depth + 1, paths)) return f;
      }
    } else if (name.starts_with("part.") && !name.ends_with(".new")) {
      auto part = FilePart::open(path);
      if (!part) return part.failure();
      auto begin = (*part)->read(0, std::min<std::uint64_t>((*part)->size(), kMagic.size()));
      if (begin && *begin == kMagic) paths->push_back(path);
    }
  }
  return {};
}
}  // namespace

Result<std::unique_ptr<FilePart>> FilePart::open(const std::string& path) {
  auto part = std::make_unique<FilePart>();
  part->path_ = path;
  part->file_ = os::Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat s {};
  if (!part->file_ || ::fstat(part->file_.get(), &s) != 0) return os::os_failure("open", path, errno);
  part->size_ = static_cast<std::uint64_t>(s.st_size);
  return part;
}

Result<Bytes> FilePart::read(std::uint64_t offset, std::size_t n) {
  buffer_.resize(n);
  for (std::size_t done = 0; done < n;) {
    const ssize_t got = ::pread(file_.get(), buffer_.data() + done, n - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return os::os_failure("read", path_, errno);
    if (got == 0) return Failure{Error::bad_message, name() + " was cut off while it was read"};
    done += static_cast<std::size_t>(got);
  }
  return Bytes(buffer_);
}

Result<std::vector<std::string>> find_parts(const std::string& directory) {
  std::vector<std::string> paths;
  if (Failure f = find_in(directory, 0, &paths)) return f;
  return paths;
}

Failure ClusterBackup::open(const std::vector<std::string>& paths, std::uint64_t backup) {
  for (const std::string& path : paths) {
    auto part = FilePart::open(path);
    if (!part) return part.failure();
    reader_.add(**part);
    files_.push_back(std::move(*part));
  }
  if (Failure f = reader_.open(backup, options_.password)) return f;
  std::vector<Candidate> tables;
  for (const auto& [id, t] : reader_.tables()) {
    if (t.index_of == 0) tables.push_back({id, t.name, t.name});
  }
  rows_ = reader_.rows();
  return choose(tables);
}

Failure ClusterBackup::run() {
  if (Failure f = reader_.check()) return f;  // before anything is made
  if (Failure f = reader_.read_changes()) return f;
  for (const auto& [id, r] : restored_) {
    meta::Table t = reader_.tables().at(id);
    t.name = r.name;
    if (!options_.dry_run && options_.schema) {
      if (Failure f = create(id, t)) return f;
    }
  }
  if (!options_.data) return {};
  for (auto& [id, r] : restored_) {
    if (Failure f = write_table(id, r)) return f;
  }
  return {};
}

Failure ClusterBackup::write_table(std::uint32_t id, Restored& r) {
  auto count = [&] {
    r.rows++;
    if (++done_ % 1024 == 0 && progress) progress(done_);
  };
  if (options_.dry_run) {  // reads and checks everything
    return reader_.each_row(id, [&](Bytes) -> Failure {
      count();
      return {};
    });
  }
  if (Failure f = open_loader(r)) return f;
  if (Failure f = prepare(id)) return f;
  std::string why;
  const Failure f = reader_.each_row(id, [&](Bytes image) -> Failure {
    count();
    why.clear();
    const Bytes row = column_of_.empty() ? image : convert(image, &why);
    if (why.empty()) return loader_->add({&place_, r.rows, {}}, row);
    r.rejected++;
    reject(fmt::format("table '{}', row {}: {}", r.name, r.rows, why));
    return {};
  });
  const Failure end = close_loader();
  return f ? f : end;
}

// Compares the table in the backup with the one here. Columns are found by their names.
Failure ClusterBackup::prepare(std::uint32_t id) {
  const meta::Table& then = reader_.tables().at(id);
  const meta::Table& now = *loader_->table();
  column_of_.clear();
  auto shape = store::RowShape::make(then);
  if (!shape) return shape.failure();
  from_ = std::move(*shape);
  if (then.columns == now.columns && then.primary_key == now.primary_key) return {};
  values_.assign(now.columns.size(), store::Value::null());
  texts_.assign(now.columns.size(), {});
  scratch_.assign(now.columns.size(), {});
  for (std::size_t i = 0; i < now.columns.size(); i++) {
    const meta::Column& c = now.columns[i];
    const auto same = std::find_if(then.columns.begin(), then.columns.end(),
                                   [&](const meta::Column& x) { return same_name(x.name, c.name); });
    column_of_.push_back(same == then.columns.end() ? -1 : static_cast<int>(same - then.columns.begin()));
    if (same != then.columns.end()) continue;
    if (!c.default_value && !c.nullable)
      return {Error::no_such_column, "table '" + now.name + "': the backup has no column '" + c.name +
                                         "', which cannot be null and has no default"};
    if (c.default_value && client::value_from_text(c, *c.default_value, &values_[i], &texts_[i]) != Error::ok)
      return {Error::bad_definition, "table '" + now.name + "': the default of column '" + c.name + "' is no value"};
  }
  return {};
}

// Values of another type go through their text.
Bytes ClusterBackup::convert(Bytes image, std::string* why) {
  const meta::Table& now = *loader_->table();
  for (std::size_t i = 0; i < column_of_.size(); i++) {
    if (column_of_[i] < 0) continue;
    const auto from = static_cast<std::uint16_t>(column_of_[i]);
    const meta::Column &was = from_.column(from).column, &is = now.columns[i];
    values_[i] = from_.get(image, from);
    const bool same = was.type == is.type && was.precision == is.precision && was.scale == is.scale;
    if (same || values_[i].is_null()) continue;
    texts_[i].clear();
    client::value_to_text(was, values_[i], &texts_[i]);
    if (client::value_from_text(is, texts_[i], &values_[i], &scratch_[i]) == Error::ok) continue;
    *why = "column '" + is.name + "': '" + texts_[i] + "' is no value of its type";
    return {};
  }
  image_.clear();
  if (const Error e = loader_->shape().encode(values_, image_); e != Error::ok) *why = error_info(e).sentence;
  return image_.view();
}

}  // namespace ndb::restore
