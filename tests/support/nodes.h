// Short names for the nodes of a small group.
#pragma once

#include "sim/base/ids.h"

namespace ballast {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

}  // namespace ballast
