// The headers that the build precompiles for algorithms and the simulator. No source includes this
// file: each still includes what it uses.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <numeric>
#include <set>

#include "sim/base/distribution.h"
#include "sim/base/sort.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/register.h"
#include "sim/protocol/register_fact.h"
