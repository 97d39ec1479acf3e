// Short names of the two models of transactions.
#pragma once

#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {

inline constexpr TransactionModel list = TransactionModel::list_append;
inline constexpr TransactionModel reg = TransactionModel::rw_register;

}  // namespace ballast::history
