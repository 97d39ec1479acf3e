// Builds a History from parsed lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/histories/reading/operation_reader.h"
#include "sim/extensions/histories/reading/read.h"
#include "sim/extensions/histories/reading/vocabulary.h"

namespace ballast::history {

class HistoryBuilder final : public OperationReader {
 public:
  HistoryBuilder(const ReadOptions& options, Problems& problems, std::uint32_t source)
      : OperationReader(problems, source), options_(options) {}

  Values& values() override { return history_.values; }
  History finish();

 private:
  const Spelling* spelling_of(std::string_view f) const;
  bool is_operation(const ParsedLine& line) const override;
  std::uint32_t begin(const ParsedLine& line, Time invoked) override;
  void end(const ParsedLine& line, std::uint32_t operation, std::uint32_t began) override;
  void remark(const ParsedLine& line) override;
  Word owner_of(const ParsedLine& line);
  bool has_key_in_value(const ParsedLine& line, const RecordedOperation& operation) const;
  Word key_named(const ParsedLine& line, Action action) const;
  bool returns_another(const ParsedLine& line, const RecordedOperation& operation);
  bool set_argument(const ParsedLine& line, RecordedOperation& operation);
  bool set_accesses(const ParsedLine& line, RecordedOperation& operation);
  bool set_result(const ParsedLine& line, RecordedOperation& operation);
  Word whole(const ParsedValue& value);
  std::uint32_t object_of(const ParsedLine& line, ParsedValue& value, Action action);
  void set_initial();

  ReadOptions options_;
  History history_;
  WordTable objects_;
  std::vector<bool> absent_;  // by operation: it did not happen
  std::vector<Remark> remarks_;
  ParsedValue scratch_;
};

}  // namespace ballast::history
