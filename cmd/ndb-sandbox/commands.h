// The subcommands of ndb-sandbox, and what they share.
#pragma once
#include <memory>
#include <utility>

#include "cli/tool.h"
#include "sandbox/sandbox.h"

namespace ndb::cli {

std::unique_ptr<Command> make_start();
std::unique_ptr<Command> make_env();
std::unique_ptr<Command> make_add();
std::unique_ptr<Command> make_stop();
std::unique_ptr<Command> make_destroy();
std::unique_ptr<Command> make_run();
// What follows "--" on the command line.
std::vector<std::string>& words_of_command();

class SandboxCommand : public Command {
 public:
  std::vector<std::string> formats() const override { return {"table", "json"}; }
  bool takes_connectstring() const override { return false; }
  int run(Tool& tool) override;

 protected:
  virtual int act(Tool& tool, sandbox::Sandbox& box) = 0;
  void declare_directory(Options& o);
  void declare_password(Options& o);
  int fail(const Tool& tool, const Failure& failure);
  sandbox::Interruption& interruption();
  sandbox::Sandbox::Options options_;

 private:
  std::optional<sandbox::Interruption> interruption_;
};

void declare_shape(Options& o, sandbox::Shape* shape, std::uint64_t* sql_servers);
// The variables that lead programs to a sandbox.
std::vector<std::pair<std::string, std::string>> variables_of(const sandbox::Sandbox& box, const std::string& address);

}  // namespace ndb::cli
