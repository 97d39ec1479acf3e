#include "sim/curve/fit.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

using Vector = std::vector<double>;
using Matrix = std::vector<Vector>;

constexpr int max_iterations = 20;
// No measurement is taken to be more exact than this, even if the fit is perfect.
constexpr double least_error = 0.03;

double dot(const Vector& a, const Vector& b) {
  return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}

// Close to the logarithm of a / b, but from -2 to 2, so that no outlier decides the fit.
double distance(double a, double b) { return 2 * (a - b) / (a + b); }

// The whole number, at least 1, at this distance from x. A step changes x threefold at most.
double moved(double x, double by) {
  const double d = std::clamp(by, -1.0, 1.0);
  const double exact = std::clamp(x * (2 + d) / (2 - d), 1.0, 1e15);
  // NOLINTNEXTLINE(bugprone-incorrect-roundings): in this range, adding a half rounds correctly.
  return static_cast<double>(static_cast<std::int64_t>(exact + 0.5));
}

// Solves (J'J + damping I) x = b, where `columns` are those of J. The matrix is positive definite,
// so Gauss and Jordan need no pivoting.
Vector solve(const Matrix& columns, double damping, Vector b) {
  const std::size_t n = columns.size();
  Matrix a(n, Vector(n));
  for (std::size_t i = 0; i < n; ++i) {
    for (std::size_t k = 0; k < n; ++k)
      a[i][k] = dot(columns[i], columns[k]) + (i == k ? damping : 0);
  }
  for (std::size_t i = 0; i < n; ++i) {
    for (std::size_t row = 0; row < n; ++row) {
      if (row == i) continue;
      const double factor = a[row][i] / a[i][i];
      for (std::size_t k = 0; k < n; ++k) a[row][k] -= factor * a[i][k];
      b[row] -= factor * b[i];
    }
  }
  for (std::size_t i = 0; i < n; ++i) b[i] /= a[i][i];
  return b;
}

bool is_far(const Vector& error) {
  return dot(error, error) > 0.25 * static_cast<double>(error.size());
}

// Replaces x by the best of `sets`, if that is better.
void take_best(const FitModel& errors, const std::vector<FitParameters>& sets, FitParameters& x,
               Vector& error) {
  const Matrix tried = errors(sets);
  for (std::size_t i = 0; i < tried.size(); ++i) {
    if (dot(tried[i], tried[i]) >= dot(error, error)) continue;
    x = sets[i];
    error = tried[i];
  }
}

// Far from the answer, a setting may be too small to have a slope. This tries other magnitudes,
// and returns whether one was clearly better.
bool leap(const FitModel& errors, FitParameters& x, Vector& error) {
  std::vector<FitParameters> sets;
  for (std::size_t k = 0; k < x.size(); ++k) {
    for (const double factor : {0.1, 10.0, 100.0}) {
      sets.push_back(x);
      sets.back()[k] = moved(x[k] * factor, 0);
    }
  }
  const double before = dot(error, error);
  take_best(errors, sets, x, error);
  return dot(error, error) < 0.8 * before;
}

// The change of each error with each parameter. The model is noisy, so the steps are wide. With
// `error`, that of x, the differences are one-sided and cost half as much.
Matrix slopes(const FitModel& errors, const FitParameters& x, double width, const Vector* error) {
  const std::size_t n = x.size();
  std::vector<FitParameters> sets(error == nullptr ? 2 * n : n, x);
  for (std::size_t k = 0; k < n; ++k) {
    sets[k][k] = std::max(moved(x[k], width), x[k] + 1);
    if (error == nullptr) sets[n + k][k] = moved(x[k], -width);
  }
  Matrix columns = errors(sets);
  for (std::size_t k = 0; k < n; ++k) {
    const Vector& below = error == nullptr ? columns[n + k] : *error;
    const double step = distance(sets[k][k], error == nullptr ? sets[n + k][k] : x[k]);
    for (std::size_t i = 0; i < below.size(); ++i)
      columns[k][i] = (columns[k][i] - below[i]) / step;
  }
  columns.resize(n);
  return columns;
}

// Takes the best of a bold, a middling and a careful step, if any is better than x.
void improve(const FitModel& errors, FitParameters& x, Vector& error) {
  const Matrix columns = slopes(errors, x, 0.2, &error);
  Vector downhill;
  for (const Vector& column : columns) downhill.push_back(-dot(column, error));
  std::vector<FitParameters> sets;
  for (const double damping : {0.003, 0.05, 1.0}) {
    const Vector step = solve(columns, damping, downhill);
    sets.push_back(x);
    for (std::size_t k = 0; k < x.size(); ++k) sets.back()[k] = moved(x[k], step[k]);
  }
  take_best(errors, sets, x, error);
}

// The covariance of the parameters is the variance of the errors times the inverse of J'J.
std::vector<FittedParameter> assess(const FitModel& errors, const FitParameters& x,
                                    const Vector& error) {
  const Matrix columns = slopes(errors, x, 0.4, nullptr);
  const std::size_t n = columns.size();
  const std::size_t freedom = error.size() > n ? error.size() - n : 1;
  const double variance =
      std::max(dot(error, error) / static_cast<double>(freedom), least_error * least_error);
  std::vector<FittedParameter> fitted;
  for (std::size_t k = 0; k < n; ++k) {
    Vector unit(n);
    unit[k] = 1;
    const Vector covariance = solve(columns, 1e-9, unit);
    FittedParameter each{x[k], __builtin_sqrt(variance * covariance[k])};
    each.has_effect = dot(columns[k], columns[k]) > least_error * least_error;
    double strongest = 0.25 * __builtin_sqrt(dot(columns[k], columns[k])) * covariance[k];
    for (std::size_t other = 0; other < n; ++other) {
      const double effect =
          __builtin_fabs(covariance[other]) * __builtin_sqrt(dot(columns[other], columns[other]));
      if (other == k || effect <= strongest) continue;
      strongest = effect;
      each.partner = other;
    }
    fitted.push_back(each);
  }
  return fitted;
}

}  // namespace

std::vector<FittedParameter> fit_parameters(const FitModel& model, FitParameters start,
                                            const std::vector<double>& measured) {
  // Returns for each set how far the model's values lie from the measurements.
  const FitModel errors = [&](const std::vector<FitParameters>& sets) {
    Matrix all = model(sets);
    SIM_ASSERT(all.size() == sets.size(), "the model answers each set of parameters");
    for (Vector& values : all) {
      SIM_ASSERT(values.size() == measured.size(), "the model predicts each measurement");
      std::ranges::transform(values, measured, values.begin(), distance);
    }
    return all;
  };
  FitParameters x = std::move(start);
  Vector error = errors({x}).front();
  while (is_far(error) && leap(errors, x, error)) continue;
  for (int i = 0; i < max_iterations; ++i) {
    const double before = dot(error, error);
    improve(errors, x, error);
    if (dot(error, error) > 0.98 * before || dot(error, error) < 1e-5) break;
  }
  return assess(errors, x, error);
}

}  // namespace ballast
