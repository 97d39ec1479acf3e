#include "algorithms/balancing/policies/prefix_index.h"

#include <algorithm>

#include "sim/base/random.h"

namespace ballast::balancing {

PrefixIndex::PrefixIndex(std::uint32_t block_size, std::uint32_t capacity)
    : block_size_(block_size), capacity_(capacity) {}
PrefixIndex::PrefixIndex(const PrefixIndex&) = default;
PrefixIndex::~PrefixIndex() = default;

void PrefixIndex::changed(const Change& change) {
  for (std::size_t i = 0; i < change.hosts.size(); ++i) {
    if (i == caches_.size()) caches_.push_back({0, block_size_});
    if (!change.hosts[i].up) caches_[i] = {0, block_size_};
  }
}

std::uint32_t PrefixIndex::match(const Pick& p, const Candidate& at) const {
  if (p.inference == nullptr) return 0;
  return caches_[at.endpoint].match(p.inference->text, p.prompt().tokens).blocks * block_size_;
}

void PrefixIndex::insert(const Pick& p, const Candidate& at, std::uint32_t tokens) {
  if (p.inference == nullptr) return;
  const PromptText& text = p.inference->text;
  const std::uint32_t capacity = capacity_ > 0 ? capacity_ : p.engine(at).report.capacity;
  BlockCache& cache = caches_[at.endpoint];
  if (cache.capacity() != capacity / block_size_) cache = {capacity / block_size_, block_size_};
  tokens = std::min(tokens, capacity);
  cache.extend(hold_, text, cache.match(text, tokens).blocks);
  cache.allocate(tokens / block_size_ - hold_.blocks);
  cache.publish(hold_, text, tokens);
  cache.release(hold_, 0);
  history_ = draw(history_ ^ text.back().id, std::uint64_t{at.endpoint} << 32 | tokens);
}

}  // namespace ballast::balancing
