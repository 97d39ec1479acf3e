// Reads lines by the format that wrote them: nginx's log_format, HAProxy's log-format, or a format
// string of Envoy.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/proxies/logs/fields.h"

namespace ballast::logs {

class LogFormat {
 public:
  explicit LogFormat(std::string_view format);

  // Nothing if the line has another format. It may have a prefix, as from syslog.
  std::optional<LoggedRequest> read(std::string_view line, std::string_view unit) const;
  std::size_t size() const { return parts_.size(); }

 private:
  struct Part {
    Field field;
    std::string then = {};  // the literal text after the field
  };
  std::string& literal() { return parts_.empty() ? opening_ : parts_.back().then; }
  void add(std::string_view name, bool is_of_envoy = false);
  void take_envoy(std::string_view& rest);
  void take_haproxy(std::string_view& rest);
  // Whether the line has all literal texts in their order. Most other formats fail this at once.
  bool has_literals(std::string_view line) const;
  std::optional<LoggedRequest> match(std::size_t part, std::string_view rest,
                                     const LineFields& fields, int& tries) const;

  bool is_json_;  // HAProxy writes the fields that have a key as an object
  std::string opening_;
  std::vector<Part> parts_;
};

}  // namespace ballast::logs
