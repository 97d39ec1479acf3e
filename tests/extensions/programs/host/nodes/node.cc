// Maelstrom's unique-ids. Each id holds the order of four threads, a random number and the time.
#include <chrono>
#include <iostream>
#include <mutex>
#include <random>
#include <regex>
#include <thread>
#include <vector>

std::string member(const std::string& line, const std::string& key) {
  std::smatch found;
  std::regex_search(line, found, std::regex('"' + key + R"(":"?(\w+))"));
  return found[1];
}

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    std::string order;
    std::mutex lock;
    std::vector<std::thread> threads;
    for (const char i : {'0', '1', '2', '3'}) {
      threads.emplace_back([&, i] {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
        const std::lock_guard guard(lock);
        order += i;
      });
    }
    for (std::thread& each : threads) each.join();
    std::cout << R"({"src":")" << member(line, "dest") << R"(","dest":")" << member(line, "src")
              << R"(","body":{"type":")" << member(line, "type") << R"(_ok","in_reply_to":)"
              << member(line, "msg_id") << R"(,"id":[")" << order << R"(",")"
              << std::random_device()() << R"(",)"
              << std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)
              << "]}}" << std::endl;
  }
}
