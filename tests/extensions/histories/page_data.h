// Reads the data that the page of a history hands to its script. page_test.py tests the drawing.
#pragma once

#include <string_view>

#include "sim/scenario/json.h"

namespace ballast {

inline Value first_section(std::string_view page) {
  page.remove_prefix(page.find('{', page.rfind("id=\"data\">")));
  Problems problems;
  const Value data = parse_json(page.substr(0, page.find("</script>")), "", problems).value();
  return data.find("result")->find("sections")->children.at(0);
}

}  // namespace ballast
