// Finds positive parameters that make a model reproduce measurements: least squares of relative
// errors, by the method of Levenberg (1944) and Marquardt (1963). It uses only the arithmetic that
// IEEE 754 rounds exactly, so its results are the same on every machine.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace ballast {

// Whole numbers, such as nanoseconds.
using FitParameters = std::vector<double>;
// Returns the model's value for each measurement, for each set of parameters.
using FitModel = std::function<std::vector<std::vector<double>>(const std::vector<FitParameters>&)>;

struct FittedParameter {
  double value = 0;
  double uncertainty = 0;  // the standard error, as a share of the value
  bool has_effect = true;  // on any measurement
  // The parameter that makes up for a change of this one best.
  std::optional<std::size_t> partner = {};

  bool is_determined() const { return has_effect && uncertainty <= 0.5; }
};

// REQUIRES that the start and the measurements are positive.
std::vector<FittedParameter> fit_parameters(const FitModel& model, FitParameters start,
                                            const std::vector<double>& measured);

}  // namespace ballast
