#include "sim/extensions/histories/reading/operation_reader.h"

#include <algorithm>
#include <utility>

#include "sim/base/describe.h"
#include "sim/base/measured.h"
#include "sim/base/similar_names.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"

namespace ballast::history {
namespace {

constexpr std::array<std::string_view, 4> types{"invoke", "ok", "fail", "info"};

std::string quoted(std::string_view word) { return in_quotes(word); }

std::string text_of(const Datum& datum) {
  return datum.kind == Datum::Kind::integer ? std::to_string(datum.integer) : datum.text;
}

// A date is a stamp under any name. Another number may be a duration, unless its name is one of
// these, perhaps with a unit.
bool looks_like_stamp(const std::string& member, const std::string& text) {
  constexpr std::string_view names[] = {"time",     "timestamp", "ts",       "t",
                                        "at",       "end",       "endtime",  "eventtime",
                                        "walltime", "clock",     "monotonic"};
  std::string letters = lower(member);
  std::erase_if(letters, [](char c) { return c < 'a' || c > 'z'; });
  const auto is_called = [&](std::string_view name) {
    return letters == name ||
           (letters.starts_with(name) && !unit_named(letters.substr(name.size())).empty());
  };
  return parse_date(text) || std::ranges::any_of(names, is_called);
}

std::optional<Stamp> stamp_of(const std::string& text) {
  const std::size_t colon = text.find(':');
  const bool is_time_of_day = colon == 1 || colon == 2;
  const std::string whole_date =
      is_time_of_day ? (colon == 1 ? "2001-01-01T0" : "2001-01-01T") + text : text;
  return parse_time_stamp(whole_date, "ns").transform([&](const TimeStamp& whole) {
    return Stamp{whole.time, parse_measured(text, "s")};
  });
}

}  // namespace

void ParsedLine::clear() {
  std::vector<Word> kept = std::move(value.list);
  std::vector<ParsedMicro> kept_micros = std::move(micro_ops);
  kept.clear();
  kept_micros.clear();
  *this = ParsedLine{};
  value.list = std::move(kept);
  micro_ops = std::move(kept_micros);
}

std::string_view OperationReader::Labels::clash_with(const Labels& other) const {
  const auto differ = [](Word a, Word b) { return a != nil && b != nil && a != b; };
  if (differ(key, other.key)) return "key";
  if (differ(client, other.client)) return "client";
  return differ(session, other.session) ? "session" : "";
}

void OperationReader::complain(ErrorCode code, const ParsedLine& line, std::string sentence,
                               std::string_view meant) {
  problems_.add(code, {source_, line.number, line.column}, std::move(sentence), std::string(meant));
}

Word word_of(const Datum& datum, Values& values) {
  switch (datum.kind) {
    case Datum::Kind::null:
      return nil;
    case Datum::Kind::boolean:
      return values.text(datum.integer != 0 ? "true" : "false");
    case Datum::Kind::integer:
      return datum.integer;
    case Datum::Kind::text:
    case Datum::Kind::other:
      return values.text(datum.text);
    case Datum::Kind::list:
    case Datum::Kind::set: {
      std::vector<Word> words;
      for (const Datum& item : datum.items) words.push_back(word_of(item, values));
      // Sort a set, so that equal sets get equal words.
      if (datum.kind == Datum::Kind::set) sort_ascending(words);
      return values.list(words);
    }
    case Datum::Kind::map: {
      std::vector<Word> words;
      for (std::size_t i = 0; i + 1 < datum.items.size(); i += 2) {
        words.push_back(values.list(
            std::array{word_of(datum.items[i], values), word_of(datum.items[i + 1], values)}));
      }
      sort_ascending(words);
      return values.list(words);
    }
  }
  return nil;
}

void OperationReader::fill(ParsedLine& line, const Datum& map) {
  const auto text = [&](std::string_view key) {
    const Datum* found = map.find(key);
    return found == nullptr ? std::string_view() : std::string_view(found->text);
  };
  line.type = text("type");
  line.f = text("f");
  line.is_custom = map.find("other_key") != nullptr;
  line.is_final = map.find("final?") != nullptr;
  if (const Datum* process = map.find("process"); process != nullptr) {
    const bool is_text = process->kind == Datum::Kind::text && !process->text.empty();
    line.by_nemesis = is_text && process->text == "nemesis";
    line.has_process = (is_text && !line.by_nemesis) || process->kind == Datum::Kind::integer;
    if (line.has_process) line.process = word(*process);
  }
  if (const Datum* time = map.find("time"); time != nullptr) {
    line.has_time = time->kind == Datum::Kind::integer;
    if (!line.has_time && time->kind != Datum::Kind::null) {
      line.wrong = "the \"time\" of an operation is a whole number of nanoseconds";
    }
    line.time = time->integer;
  }
  if (!line.has_time) fill_stamps(line, map);
  if (const Datum* key = map.find("key"); key != nullptr && key->kind != Datum::Kind::null) {
    line.has_key = true;
    line.key = word(*key);
  }
  if (const Datum* client = map.find("client"); client != nullptr) {
    line.has_client = true;
    line.client = word(*client);
  }
  if (const Datum* session = map.find("session"); session != nullptr) {
    line.has_session = session->kind != Datum::Kind::null;
    line.session = word(*session);
  }
  if (const Datum* sum = map.find("sum"); sum != nullptr && sum->kind != Datum::Kind::null) {
    line.has_sum = sum->kind == Datum::Kind::integer;
    line.sum = sum->integer;
    if (!line.has_sum) line.wrong = "the \"sum\" of an add is a whole number of less than 2^61";
  }
  // `ballast export --to edn` writes a refusal as a failure, although it observed the object.
  if (line.type == "fail" && map.find("ballast/refused") != nullptr) line.type = "ok";
  if (const Datum* applied = map.find("applied");
      applied != nullptr && applied->kind != Datum::Kind::null) {
    line.has_applied = applied->kind == Datum::Kind::boolean;
    line.applied = applied->integer != 0;
    if (!line.has_applied) line.wrong = "\"applied\" of an operation is true or false";
  }
  if (const Datum* value = map.find("value"); value != nullptr) {
    if (transactional()) return fill_micros(line, *value);
    line.value.is_list = value->kind == Datum::Kind::list || value->kind == Datum::Kind::set;
    if (line.value.is_list) {
      line.value.list = values().elements(word(*value));
    } else {
      line.value.word = word(*value);
    }
  }
}

void OperationReader::fill_stamps(ParsedLine& line, const Datum& map) const {
  constexpr std::string_view data[] = {"value", "key", "process", "client", "session", "sum"};
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    const std::string& name = map.items[i].text;
    if (!may_be_stamp(name) || std::ranges::contains(data, name)) continue;
    const std::string text = text_of(map.items[i + 1]);
    if (!last_stamps_ && !looks_like_stamp(name, text)) continue;
    if (const std::optional<Stamp> stamp = stamp_of(text)) line.stamps.emplace_back(name, *stamp);
  }
}

// The order of the lines stands for the time, which is wrong if their own stamps have another.
void OperationReader::note_stamps(const ParsedLine& line) {
  if (!last_stamps_) last_stamps_.emplace();
  for (const auto& [name, stamp] : line.stamps) {
    if (std::exchange((*last_stamps_)[std::string(name)], stamp) <= stamp) continue;
    last_stamps_->clear();  // One error is enough.
    return complain(
        ErrorCode::inconsistent_history, line,
        "the lines are not in the order of their " + quoted(name) +
            "; if that is the time of each line, give it as \"time\" in whole nanoseconds, and "
            "otherwise leave it out");
  }
}

void OperationReader::note_time(const ParsedLine& line) {
  if (line.has_time) {
    if (timed_ == 0) first_time_ = last_time_ = line.time;
    first_time_ = std::min(first_time_, line.time);
    last_time_ = std::max(last_time_, line.time);
    ++timed_;
  } else {
    lines_.push_back(line.number);
  }
  if (!line.by_nemesis) note_stamps(line);
}

void OperationReader::add(const ParsedLine& line) {
  if (std::find(types.begin(), types.end(), line.type) == types.end()) {
    if (line.type.empty()) {
      return complain(ErrorCode::missing_key, line,
                      "an operation without \"type\"; expected invoke, ok, fail or info");
    }
    return complain(ErrorCode::unknown_name, line,
                    "unknown type " + quoted(line.type) + "; expected invoke, ok, fail or info",
                    closest(line.type, types));
  }
  if (!line.wrong.empty()) return complain(ErrorCode::wrong_value, line, std::string(line.wrong));
  note_time(line);
  if (line.is_custom && !is_operation(line)) return;
  if (line.has_process) return take(line);
  if (line.by_nemesis && line.f == "history_cut_short")
    return complain(ErrorCode::too_large, line,
                    "the run has cut this history short; repeat it with --trace full");
  if (line.by_nemesis || (line.type == "info" && !is_operation(line))) {
    coverage_.nemesis_acted(std::string(line.f));
    return remark(line);
  }
  add_nameless(line);
}

// Gives an operation without a process a new process.
void OperationReader::add_nameless(const ParsedLine& line) {
  if (++nameless_ == 1) first_nameless_ = {line.number, line.column, 0};
  if (events_ >= nameless_) return;  // finish_reading() reports the mixture
  ParsedLine named = line;
  named.has_process = true;
  named.process = line.type == "invoke" ? nil : find_invocation(line);
  if (named.process == nil) named.process = next_process_++;
  if (line.type == "invoke") {
    anonymous_open_.push_back(
        {named.process, std::string(line.f), line.value, line.micro_ops, Labels::of(line)});
    // The line's string views are about to dangle.
    for (ParsedMicro& micro : anonymous_open_.back().micro_ops)
      micro.f = is_read(micro.f) ? "r" : "w";
  }
  take(named);
}

// Returns the process of the first open invocation that the line may complete, or nil.
Word OperationReader::find_invocation(const ParsedLine& line) {
  const auto same = [](Word asked, Word answer) { return asked == nil || asked == answer; };
  const auto answers = [&](const Invocation& question) {
    if (!line.f.empty() && question.f != line.f) return false;
    if (!question.labels.clash_with(Labels::of(line)).empty()) return false;
    if (transactional()) {
      return std::equal(
          question.micro_ops.begin(), question.micro_ops.end(), line.micro_ops.begin(),
          line.micro_ops.end(), [&](const ParsedMicro& a, const ParsedMicro& b) {
            const bool reads = is_read(b.f);
            return is_read(a.f) == reads && a.key == b.key && (reads || a.value == b.value);
          });
    }
    const ParsedValue& asked = question.value;
    if (!asked.is_list)
      return asked.word == nil || (!line.value.is_list && asked.word == line.value.word);
    return std::equal(asked.list.begin(), asked.list.end(), line.value.list.begin(),
                      line.value.list.end(), same);
  };
  auto found = std::find_if(anonymous_open_.begin(), anonymous_open_.end(), answers);
  if (found == anonymous_open_.end() && anonymous_open_.size() == 1)
    found = anonymous_open_.begin();
  if (found == anonymous_open_.end()) return nil;
  const Word process = found->process;
  anonymous_open_.erase(found);
  return process;
}

void OperationReader::take(const ParsedLine& line) {
  const std::uint32_t process = processes_.number(line.process);
  if (process == open_.size()) open_.emplace_back();
  const bool is_idle = open_[process].operation == never;
  if (line.type == "info" && is_idle && Values::is_text(line.process) &&
      (invocations_ > 0 || !is_operation(line))) {
    return remark(line);
  }
  ++events_;
  if (is_idle) coverage_.invoked(process);
  if (line.type == "invoke") return invoke(line, open_[process]);
  coverage_.completed(process, line.type == "ok");
  complete(line, open_[process]);
}

void OperationReader::fill_micros(ParsedLine& line, const Datum& value) {
  line.has_micros = value.kind == Datum::Kind::list;
  for (const Datum& item : value.items) {
    // The invocation of a read may omit the null.
    const std::size_t size = item.kind == Datum::Kind::list ? item.items.size() : 0;
    const bool fits = size >= 2 && item.items[0].kind == Datum::Kind::text &&
                      (size == 3 || (size == 2 && is_read(item.items[0].text)));
    line.has_micros = line.has_micros && fits;
    if (!line.has_micros) return;
    line.micro_ops.push_back(
        {item.items[0].text, word(item.items[1]), size == 3 ? word(item.items[2]) : nil});
  }
}

void OperationReader::invoke(const ParsedLine& line, Open& open) {
  ++invocations_;
  if (open.retired) {
    return complain(ErrorCode::inconsistent_history, line,
                    who(line) + " is retired: its operation of line " + std::to_string(open.line) +
                        " ended as info and may still be under way. Use a new process for "
                        "the client's next operation");
  }
  if (open.operation != never) {
    return complain(ErrorCode::inconsistent_history, line,
                    who(line) + " has two operations open; the other began in line " +
                        std::to_string(open.line));
  }
  open = {
      begin(line, time_of(line)), false, line.number, time_of(line), long_ago, Labels::of(line)};
}

void OperationReader::complete(const ParsedLine& line, Open& open) {
  if (open.operation == never) {
    uninvoked_.push_back({line.number, line.column, line.process});
    if (invocations_ > 0) return;
    const Time invoked = std::min(open.free, time_of(line));
    open = {begin(line, invoked), false, line.number, invoked};
  }
  const Open was = open;
  open = {never, line.type == "info", line.number, {}, time_of(line) + Duration{1}};
  if (time_of(line) < was.invoked) {
    complain(ErrorCode::inconsistent_history, line,
             "the operation of " + who(line) + " ends before it began, in line " +
                 std::to_string(was.line));
  }
  if (const std::string_view member = was.labels.clash_with(Labels::of(line)); !member.empty()) {
    return complain(ErrorCode::inconsistent_history, line,
                    who(line) + " completes an operation with another " + quoted(member) +
                        " than it had invoked in line " + std::to_string(was.line) +
                        "; repeat it, or leave it out");
  }
  end(line, was.operation, was.line);
}

void OperationReader::finish_reading() {
  if (timed_ > 0 && !lines_.empty()) {
    problems_.add(ErrorCode::missing_key, {source_, lines_.front(), 1},
                  "an operation without \"time\", which others of this history have");
  }
  if (nameless_ > 0 && events_ > nameless_) {
    problems_.add(ErrorCode::missing_key, {source_, first_nameless_.line, first_nameless_.column},
                  "an operation without \"process\", which others of this history have: a whole "
                  "number or a word");
  }
  // A history without any invocations is valid. If it has other errors, report only one completion.
  const std::size_t wrong = invocations_ > 0 ? uninvoked_.size() : problems_.empty() ? 0 : 1;
  for (std::size_t i = 0; i < wrong && i < uninvoked_.size(); ++i) {
    const Place& place = uninvoked_[i];
    problems_.add(
        ErrorCode::inconsistent_history, {source_, place.line, place.column},
        say_process(place.process, values()) + " completes an operation that it has not invoked");
  }
  // Line numbers can serve as times only if each line holds one event.
  const bool shared = std::adjacent_find(lines_.begin(), lines_.end()) != lines_.end();
  unit_ = timed_ > 0 ? TimeUnit::nanosecond : shared ? TimeUnit::event : TimeUnit::line;
}

Time OperationReader::final_time(Time at) const {
  if (at == Time::max()) return at;
  if (timed_ > 0) return at == long_ago ? Time{first_time_} : at;
  const std::int64_t event = at == long_ago ? 1 : at.ns / 2;
  if (unit_ == TimeUnit::event) return Time{event};
  return Time{lines_[static_cast<std::size_t>(event) - 1]};
}

}  // namespace ballast::history
