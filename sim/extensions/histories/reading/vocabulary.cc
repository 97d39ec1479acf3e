#include "sim/extensions/histories/reading/vocabulary.h"

#include "sim/base/describe.h"

namespace ballast::history {
namespace words {

constexpr std::string_view returned = "null; returns the value that it saw";
constexpr std::string_view from_to = "[from, to], or [key, from, to]";

constexpr Spelling reg[] = {{"read", Action::read, returned},
                            {"write", Action::write, "the value"}};
constexpr Spelling cas[] = {{"read", Action::read, returned},
                            {"write", Action::write, "the value"},
                            {"cas", Action::cas, from_to}};
constexpr Spelling kv[] = {
    {"get", Action::read, returned},
    {"put", Action::write, "the value"},
    {"append", Action::append, "the text or the list element to append"},
    {"delete", Action::delete_, "null; \"applied\" says whether there was something"},
    {"read", Action::read, "as get"},
    {"write", Action::write, "as put"},
    {"cas", Action::cas, from_to}};
constexpr Spelling queue[] = {
    {"enqueue", Action::enqueue, "the value"},
    {"dequeue", Action::dequeue, "null; returns the value, or null if the queue is empty"}};
constexpr Spelling lock[] = {
    {"acquire", Action::acquire, "null; returns the fencing token, if there is one"},
    {"release", Action::release, "null"}};
constexpr Spelling counter[] = {
    {"add", Action::add, "a whole number, also a negative one; without a value, 1"},
    {"read", Action::read, "null; returns the sum"}};
constexpr Spelling set[] = {{"add", Action::add, "the element"},
                            {"read", Action::read, "null; returns all elements"}};
constexpr Spelling full_set[] = {set[0], set[1], {"broadcast", Action::add, "as add"}};
constexpr Spelling append[] = {{"append", Action::append, "the element"},
                               {"read", Action::read, "null; returns the list"}};
constexpr Spelling propose[] = {
    {"propose", Action::propose, "the proposed value; returns the decided value"}};

constexpr std::string_view accesses =
    "a list of [\"w\", key, value] and of [\"r\", key, null], which returns the value";
// Transactions go by any of these names, or none.
constexpr Spelling txn[] = {{"txn", Action::txn, accesses},
                            {"read", Action::txn, "the same"},
                            {"write", Action::txn, "the same"}};
constexpr Spelling bank[] = {
    {"transfer", Action::transfer,
     "the transfer, such as {\"from\":\"a\",\"to\":\"b\",\"amount\":5}"},
    {"read", Action::read, "null; returns the balances, such as {\"a\":60,\"b\":40}"}};

constexpr std::string_view any_value = "any value, such as 0";
constexpr std::string_view any_list = "a list, such as [1,2]";

}  // namespace words

std::span<const Spelling> spellings(Model model) {
  switch (model) {
    case Model::reg:
      return words::reg;
    case Model::cas_register:
      return words::cas;
    case Model::kv:
      return words::kv;
    case Model::queue:
      return words::queue;
    case Model::lock:
    case Model::fenced_lock:
      return words::lock;
    case Model::counter:
      return words::counter;
    case Model::set:
      return words::set;
    case Model::append_list:
      return words::append;
    case Model::consensus:
      return words::propose;
    case Model::multi_register:
    case Model::long_fork:
      return words::txn;
    case Model::bank:
      return words::bank;
    case Model::set_full:
      return words::full_set;
  }
  return {};
}

std::string model_hint(std::string_view f) {
  if (f == "txn") return ", or --model list-append or rw-register";
  for (std::size_t i = 0; i < enumerators(Model{}).size(); ++i) {
    for (const Spelling& each : spellings(static_cast<Model>(i))) {
      if (each.word == f) return ", or --model " + std::string(enumerators(Model{})[i]);
    }
  }
  return "";
}

ModelInfo model_info(Model model) {
  switch (model) {
    case Model::reg:
      return {"register", "One value, which each write replaces.", words::any_value,
              R"({"process":0,"type":"invoke","f":"write","value":5})"};
    case Model::cas_register:
      return {"cas-register", "A register with compare-and-set.", words::any_value,
              R"({"process":0,"type":"invoke","f":"cas","value":[5,6]})"};
    case Model::kv:
      return {"kv", "A key-value store: each key is an object by itself.", words::any_value,
              R"({"process":0,"type":"invoke","f":"put","key":"x","value":5})"};
    case Model::queue:
      return {"queue", "First in, first out.", words::any_list,
              R"({"process":0,"type":"invoke","f":"enqueue","value":5})"};
    case Model::lock:
      return {"lock", "A lock that only its holder releases.",
              "the holder, such as 3, or [3,7] with its token",
              R"({"process":0,"type":"invoke","f":"acquire"})"};
    case Model::counter:
      return {"counter", "A sum.", "a whole number, such as 10",
              R"({"process":0,"type":"invoke","f":"add","value":5})"};
    case Model::set:
      return {"set", "A set that only grows.", words::any_list,
              R"({"process":0,"type":"invoke","f":"add","value":5})"};
    case Model::append_list:
      return {"append-list", "A list that only grows.", words::any_list,
              R"({"process":0,"type":"invoke","f":"append","value":5})"};
    case Model::fenced_lock:
      return {"fenced-lock", "A lock whose fencing tokens count its grants from 1.",
              "the holder and its token, such as [3,7], or [null,7] for a free lock",
              R"({"process":0,"type":"ok","f":"acquire","value":8})"};
    case Model::consensus:
      return {"consensus", "A decision: the first proposal wins, and every call returns it.",
              words::any_value, R"({"process":0,"type":"invoke","f":"propose","value":5})"};
    case Model::multi_register:
      return {"multi-register",
              "Registers that transactions read and write together. A read that returns null is "
              "not checked.",
              "a value for every register, or an object with one for each, such as {\"x\":1}",
              R"({"process":0,"type":"ok","f":"txn","value":[["w","x",3],["r","y",1]]})"};
    case Model::bank:
      return {"bank", "Jepsen's bank: transfers between accounts, and reads of all balances.",
              "the total, such as 100, or the balances, such as {\"a\":60,\"b\":40}",
              R"({"process":0,"type":"ok","f":"read","value":{"a":60,"b":40}})"};
    case Model::long_fork:
      return {"long-fork",
              "Jepsen's long fork: registers that are written once, and reads of several.",
              "a value for every register, or an object with one for each, such as {\"x\":1}",
              R"({"process":0,"type":"ok","f":"read","value":[["r","x",1],["r","y",null]]})"};
    case Model::set_full:
      return {"set-full", "Jepsen's set-full: no element that was added may be lost.",
              words::any_list, R"({"process":0,"type":"ok","f":"read","value":[1,2,3]})"};
  }
  return {};
}

ModelInfo model_info(TransactionModel model) {
  if (model == TransactionModel::list_append) {
    return {"list-append", "Transactions that read lists and append to them.", words::any_list,
            R"({"process":0,"type":"ok","f":"txn","value":[["append","x",3],["r","y",[1,2]]]})"};
  }
  return {"rw-register", "Transactions that read and write registers.", words::any_value,
          R"({"process":0,"type":"ok","f":"txn","value":[["w","x",3],["r","y",1]]})"};
}

std::string_view value_of_txn(TransactionModel model) {
  return model == TransactionModel::list_append
             ? R"(a list of ["append", key, element] and ["r", key, null], which returns the list)"
             : R"(a list of ["w", key, value] and ["r", key, null], which returns the value)";
}

}  // namespace ballast::history
