// Reads the published traces of Mooncake (JSON Lines) and of Azure and BurstGPT (CSV).
#include <algorithm>
#include <utility>

#include "algorithms/balancing/inference/workload.h"
#include "sim/base/measured.h"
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

std::vector<TracedPrompt> import_mooncake(RecordingFile& file) {
  std::vector<TracedPrompt> all;
  Reader reader(file.problems(), "request");
  do {
    const std::optional<Value> line = file.json();
    if (!line) continue;
    TracedPrompt& each = all.emplace_back();
    ObjectReader object(*line, reader);
    object.must_have("timestamp", each.timestamp);
    object.must_have("input_length", each.input_length, token_limits);
    object.must_have("output_length", each.output_length, token_limits);
    object.may_have("hash_ids", each.hash_ids);
    for (const Value& member : line->children) {
      const std::string& key = member.key;
      if (key != "timestamp" && key != "input_length" && key != "output_length" &&
          key != "hash_ids")
        file.skip_column(key);
    }
  } while (file.next());
  return all;
}

// Nothing if the header lacks a column. Times are dates or seconds, and count from the first.
std::optional<std::vector<TracedPrompt>> import_csv(RecordingFile& file) {
  const std::vector<std::string_view> columns[] = {
      {"timestamp", "arrived_at"},
      {"contexttokens", "request_tokens", "input_tokens", "prompt_tokens", "num_prefill_tokens"},
      {"generatedtokens", "response_tokens", "output_tokens", "completion_tokens",
       "num_decode_tokens"}};
  std::vector<TracedPrompt> all;
  Reader reader(file.problems(), "a number of tokens");
  const auto take = [&](std::span<const Value> cells) {
    TracedPrompt& each = all.emplace_back();
    if (const std::optional<TimeStamp> stamp = parse_time_stamp(cells[0].text, "s")) {
      each.timestamp = static_cast<std::uint64_t>(stamp->time / 1_ms);
    } else {
      file.problems().add(ErrorCode::wrong_value, file.at(),
                          "expected a time such as 2023-11-16 18:15:46.680, or seconds");
    }
    read(cells[1], each.input_length, reader, token_limits);
    read(cells[2], each.output_length, reader, token_limits);
  };
  if (!file.read_rows(columns, take)) return {};
  if (all.empty()) file.problems().add(ErrorCode::no_data, file.at(), "the trace has no requests");
  return all;
}

}  // namespace

Value InferenceWorkload::import(RecordingFile& file) {
  std::vector<TracedPrompt> all;
  std::optional<std::vector<TracedPrompt>> rows = import_csv(file);
  if (rows) {
    all = std::move(*rows);
  } else if (file.line().contains("\"input_length\"")) {
    all = import_mooncake(file);
  } else {
    file.problems().add(
        ErrorCode::syntax, file.at(),
        "the file is not a trace; expected JSON Lines with timestamp, input_length and "
        "output_length, or CSV with the columns " +
            std::string(azure_header));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.timestamp < b.timestamp; });
  // Times since 1970 count from the first.
  if (!all.empty() && (rows || all[0].timestamp > Packing<TracedPrompt>::latest)) {
    const std::uint64_t first = all[0].timestamp;
    for (TracedPrompt& each : all) each.timestamp -= first;
  }
  return packed_value(SharedList(std::move(all)));
}

}  // namespace ballast::balancing
