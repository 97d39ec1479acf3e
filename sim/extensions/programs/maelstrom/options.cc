#include "sim/extensions/programs/maelstrom/options.h"

#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/extensions/programs/maelstrom/bridge.h"
#include "sim/extensions/programs/program.h"

namespace ballast::maelstrom {

bool read_options(const Value& v, Options& options, Reader& r) {
  constexpr Limits up_to_a_day{1'000'000, 86'400'000'000'000};
  ObjectReader object(v, r);
  object.may_have("workload", options.workload);
  if (v.is(Value::Kind::object) && v.find("workload") == nullptr) {
    object.fail();
    r.error(ErrorCode::missing_key, v.at,
            std::string(r.path()) +
                " needs Maelstrom's \"workload\": " + one_of(enumerators(WorkloadKind{})));
  }
  object.may_have("isolation", options.isolation);
  object.may_have("topology", options.topology);
  object.may_have("settle", options.settle, up_to_a_day);
  object.may_have("max_timeout", options.max_timeout, up_to_a_day);
  object.may_have("first_id", options.first_id, {0, 1});
  return object.finish();
}

Options parse_options(std::string_view json) {
  Problems none;
  Reader r(none, "config");
  Options options;
  read_options(parsed(json), options, r);
  return options;
}

std::optional<Options> options_of(const std::any& config) {
  const external::Settings* settings = external::settings_of(config);
  if (settings == nullptr || settings->program->launch().protocol != dialect) return std::nullopt;
  return parse_options(settings->program->launch().options);
}

}  // namespace ballast::maelstrom
