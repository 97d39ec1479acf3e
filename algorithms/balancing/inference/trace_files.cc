// Reads the published traces of Mooncake (JSON Lines) and of Azure and BurstGPT (CSV).
#include <algorithm>
#include <utility>

#include "algorithms/balancing/inference/workload.h"
#include "sim/base/packed_list.h"

namespace ballast {

template <>
struct Packing<balancing::TracedPrompt> {
  static void pack(const balancing::TracedPrompt& each, PackedRow& row) {
    row = {each.timestamp, each.input_length, each.output_length};
    row.insert(row.end(), each.hash_ids.begin(), each.hash_ids.end());
  }
  static bool unpack(const PackedRow& row, balancing::TracedPrompt& each) {
    if (row.size() < 3 || row[0] > latest ||
        std::max(row[1], row[2]) > balancing::CountDistribution::most)
      return false;
    each = {row[0],
            static_cast<std::uint32_t>(row[1]),
            static_cast<std::uint32_t>(row[2]),
            {row.begin() + 3, row.end()}};
    return true;
  }
  static constexpr std::uint64_t latest = 100'000'000'000;  // the limit of `timestamp`
};
BALLAST_SHARED_LIST(balancing::TracedPrompt);

}  // namespace ballast

namespace ballast::balancing {
namespace {

constexpr std::string_view azure_header = "TIMESTAMP,ContextTokens,GeneratedTokens";
constexpr Limits token_limits{0, CountDistribution::most};

}  // namespace

Value InferenceWorkload::import(RecordingFile& file) {
  const TraceFormat mooncake{.times = {"timestamp"},
                             .unit = "ms",
                             .is_json = true,
                             .others = {{"input_length"}, {"output_length"}},
                             .optional = "hash_ids"};
  const TraceFormat azure_or_burst{
      .times = {"timestamp", "arrived_at"},
      .unit = "s",
      .others = {{"contexttokens", "request_tokens", "input_tokens", "prompt_tokens",
                  "num_prefill_tokens"},
                 {"generatedtokens", "response_tokens", "output_tokens", "completion_tokens",
                  "num_decode_tokens"}}};
  std::vector<TracedPrompt> all;
  Reader reader(file.problems(), "a number of tokens");
  const auto take = [&](Duration at, std::span<const Value> cells) {
    TracedPrompt& each = all.emplace_back();
    each.timestamp = static_cast<std::uint64_t>(at / 1_ms);
    read(cells[0], each.input_length, reader, token_limits);
    read(cells[1], each.output_length, reader, token_limits);
    if (cells.size() > 2 && !cells[2].is(Value::Kind::null)) read(cells[2], each.hash_ids, reader);
  };
  const bool is_of_mooncake = file.read_rows(mooncake, take);
  if (!is_of_mooncake && !file.read_rows(azure_or_burst, take)) {
    file.problems().add(
        ErrorCode::syntax, file.at(),
        "the file is not a trace; expected JSON Lines with timestamp, input_length and "
        "output_length, or CSV with the columns " +
            std::string(azure_header));
  } else if (all.empty() && file.problems().empty()) {
    file.problems().add(ErrorCode::no_data, file.at(), "the trace has no requests");
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.timestamp < b.timestamp; });
  // Times since 1970 count from the first.
  if (!all.empty() && (!is_of_mooncake || all[0].timestamp > Packing<TracedPrompt>::latest)) {
    const std::uint64_t first = all[0].timestamp;
    for (TracedPrompt& each : all) each.timestamp -= first;
  }
  return packed_value(SharedList(std::move(all)));
}

}  // namespace ballast::balancing
