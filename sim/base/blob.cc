#include "sim/base/blob.h"

#include <mutex>
#include <set>

namespace ballast {

Blob::Blob(std::string_view bytes) {
  if (bytes.empty()) return;
  static std::mutex mutex;
  static std::set<std::string, std::less<>> all;
  const std::lock_guard lock(mutex);
  const auto found = all.find(bytes);
  held_ = &*(found != all.end() ? found : all.emplace(bytes).first);
}

}  // namespace ballast
