// Fuzzes the readers of histories, in all their formats. The last byte of an input is no part of
// the history: it chooses the model and the options.
#include "sim/base/assert.h"
#include "sim/extensions/histories/reading/read.h"

namespace {

// Takes a value of an enumeration from `choices`, as one takes the last digit from a number.
template <class Enum>
Enum take(std::size_t& choices) {
  const std::size_t count = enumerators(Enum{}).size();
  const auto value = static_cast<Enum>(choices % count);
  choices /= count;
  return value;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const char* data, std::size_t size) {
  using namespace ballast::history;
  if (size == 0) return 0;
  const std::string_view text(data, size - 1);
  std::size_t choices = static_cast<unsigned char>(data[size - 1]);
  const ReadOptions options{.model = take<Model>(choices),
                            .fail = take<FailReading>(choices),
                            .partition = take<Partition>(choices)};
  if (ballast::Problems problems; !read_history(text, "input", options, problems))
    SIM_ASSERT(!problems.to_text().empty(), "a refusal has a reason");
  const auto model = take<TransactionModel>(choices);
  if (ballast::Problems problems; !read_transactions(text, "input", model, problems))
    SIM_ASSERT(!problems.to_text().empty(), "a refusal has a reason");
  return 0;
}
