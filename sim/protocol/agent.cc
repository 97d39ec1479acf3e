#include "sim/protocol/agent.h"

#include "sim/base/flat_map.h"

namespace ballast {
namespace {

FlatMap<std::string_view, InstallAgent>& agents() {
  static FlatMap<std::string_view, InstallAgent> all;
  return all;
}

}  // namespace

InstallAgent find_agent(std::string_view algorithm) {
  const InstallAgent* install = agents().find(algorithm);
  return install != nullptr ? *install : nullptr;
}

RegisterAgent::RegisterAgent(std::string_view algorithm, InstallAgent install) {
  agents()[algorithm] = install;
}

}  // namespace ballast
