// The parts of C++20 that Ballast uses and that libc++ 13, the library of Debian's Emscripten,
// lacks. wasm.cmake includes this file before every source.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <compare>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#if defined(_LIBCPP_VERSION) && _LIBCPP_VERSION < 14000

namespace ballast::libcxx13 {

// Lists the element types of each library type that has operator< and no operator<=>.
template <class... T>
struct Elements {};
Elements<> elements(const std::string*);
Elements<> elements(const std::string_view*);
template <class T, std::size_t N>
Elements<T> elements(const std::array<T, N>*);
template <class T>
Elements<T> elements(const std::vector<T>*);
template <class T>
Elements<T> elements(const std::deque<T>*);
template <class T>
Elements<T> elements(const std::set<T>*);
template <class T>
Elements<T> elements(const std::optional<T>*);
template <class K, class V>
Elements<K, V> elements(const std::map<K, V>*);
template <class A, class B>
Elements<A, B> elements(const std::pair<A, B>*);
template <class... T>
Elements<T...> elements(const std::tuple<T...>*);
template <class... T>
Elements<T...> elements(const std::variant<T...>*);

template <class T>
using ElementsOf = decltype(libcxx13::elements(std::declval<const T*>()));
template <class T>
concept Composite = requires {
  typename ElementsOf<T>;
};

// The library declares operator< even if the elements have no order.
template <class T>
constexpr bool ordered = requires(const T& a) {
  a < a;
};
template <class... T>
constexpr bool ordered<Elements<T...>> = (ordered<T> && ...);
template <Composite T>
constexpr bool ordered<T> = ordered<ElementsOf<T>>;

}  // namespace ballast::libcxx13

namespace std {

template <ballast::libcxx13::Composite T, enable_if_t<ballast::libcxx13::ordered<T>, int> = 0>
constexpr strong_ordering operator<=>(const T& a, const T& b) {
  if (std::operator<(a, b)) return strong_ordering::less;
  return std::operator<(b, a) ? strong_ordering::greater : strong_ordering::equal;
}

// A browser starts no thread: the constructor throws, and commands must run with one job.
class jthread : public thread {
 public:
  using thread::thread;
  jthread(jthread&&) = default;
  ~jthread() {
    if (joinable()) join();
  }
};

template <class To, class From>
constexpr To bit_cast(const From& from) {
  return __builtin_bit_cast(To, from);
}

// Writes the fewest digits that identify the value, with an exponent only if that is shorter.
inline to_chars_result to_chars(char* first, char* last, double value) {
  const auto shortest = [&](const char* format) {
    char text[400];
    for (int precision = 0; precision <= 24; ++precision) {
      snprintf(text, sizeof text, format, precision, value);
      if (strtod(text, nullptr) == value) break;
    }
    return string(text);
  };
  const string fixed = shortest("%.*f"), scientific = shortest("%.*e");
  const string& text = fixed.size() <= scientific.size() ? fixed : scientific;
  if (ssize(text) > last - first) return {last, errc::value_too_large};
  return {copy(text.begin(), text.end(), first), errc()};
}

}  // namespace std

#endif
