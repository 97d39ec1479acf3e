// Reads and checks the histories of other tools, and explains the result.
//
//   Problems problems;
//   const std::optional<History> history = read_history(text, "a.edn", {Model::kv}, problems);
//   if (!history) return problems.to_text();
//   LinearizabilityCheck check(*history, Model::kv, {});
//   check.finish();
//   return as_text(judge(*history, Model::kv, check, 5));
#pragma once

#include "sim/extensions/histories/explanations/report.h"     // as_text, as_json, as_html
#include "sim/extensions/histories/reading/initial.h"         // parse_initial, guess_initial
#include "sim/extensions/histories/reading/read.h"            // read_history, read_transactions
#include "sim/extensions/histories/reading/vocabulary.h"      // model_info, spellings
#include "sim/extensions/histories/reading/workload.h"        // read_history, read_transactions
#include "sim/extensions/histories/transactions/isolation.h"  // judge_transactions
