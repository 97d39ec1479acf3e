// The headers that the build precompiles for the tests. No source includes this file: each still
// includes what it uses.
#pragma once

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "sim/protocol/precompiled.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
