#include "sim/base/work_meter.h"

namespace ballast {
namespace {

thread_local std::uint64_t units_of_thread = 0;

}  // namespace

void count_work(std::uint64_t more) { units_of_thread += more; }

WorkMeter::WorkMeter() : units_before_(units_of_thread) {}

std::uint64_t WorkMeter::units() const { return units_of_thread - units_before_; }

UncountedWork::UncountedWork() : units_before_(units_of_thread) {}

UncountedWork::~UncountedWork() { units_of_thread = units_before_; }

}  // namespace ballast
