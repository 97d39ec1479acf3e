"""Wrong answers, each with a part of the sentence that Ballast must say."""

# Lines that are no JSON object.
LINES = [
    (b"DEBUG: got here", '"DEBUG: got here"; standard output belongs to the protocol'),
    (b"", "standard output belongs to the protocol"),
    (b"[]", "standard output belongs to the protocol"),
    (b"{'effects': []}", "standard output belongs to the protocol"),
    (b"\xff\x1b[2J", "\\u001b[2J"),
    (b'{\n  "effects": []\n}', "not one line of JSON"),
    (b'{"effects":[}', "a syntax error at byte 13"),
    (b'{"state":{"a":"\xff"}}', "a syntax error"),
    (b'{"state":{"a":NaN}}', "a syntax error"),
    (b'{"state":{}}{}', "a syntax error"),
    (b'{"state":' + b"[" * 100_000, "levels of nesting"),
    (b"{}\n{}", "answered one event with two lines"),
]

# The schema rejects the next three lists too.
HELLOS = [
    ({"protocol": 2}, "speaks protocol 2, but this Ballast speaks protocol 1"),
    ({"protocol": None}, 'missing key "protocol"'),
    ({"name": None}, 'missing key "name"'),
    ({"name": 'a"b'}, "expected a name"),
    ({"summary": 1}, "summary is 1"),
    ({"timers": "tick"}, "expected a list"),
    ({"timers": [""]}, "expected a name"),
    ({"timers": [f"t{i}" for i in range(1001)]}, "more than 1000 names"),
    ({"timers": ["a", "a"]}, '"a" twice'),
    ({"operations": ["raed"]}, 'did you mean "read"'),
    ({"max_timeout": 400}, "max_timeout is 400"),
    ({"options": ["batch"]}, "expected an object"),
    ({"options": {"batch": 8}}, "a sentence about the option"),
    ({"reuse": 1}, "expected true or false"),
    ({"timer": []}, 'did you mean "timers"'),
]
ANSWERS = [
    ({"efects": []}, 'did you mean "effects"'),
    ({"effects": {}}, "expected a list"),
    ({"state": 3}, "state is no object"),
]
SEND = {"do": "send", "to": 1, "type": "A"}
TIMER = {"do": "timer", "timer": "tick"}
REPLY = {"do": "reply", "request": [1, 0, 1]}
REQUEST = {"do": "request", "to": 1, "request": [1, 0, 1], "operation": "read"}
EFFECTS = [
    (3, "expected an object"),
    (None, "expected an object"),
    ({}, 'missing key "do"'),
    ({"do": "sned", "body": {"a": 1}}, '"send"?); the program wrote {"do":"sned","body":{"a":1}}'),
    ({"do": "persist"}, 'missing key "type"'),
    ({"do": "persist", "type": "A", "facts": {}}, "expected a list"),
    ({"do": "persist", "type": "A", "replaces": "yes"}, "expected true or false"),
    ({"do": "persist", "type": "A", "ahead": True}, 'unknown key "ahead"'),
    ({"do": "send"}, 'missing key "to" in the effect; missing key "type"'),
    ({**SEND, "to": 0}, "to is 0"),
    ({**SEND, "to": "n1"}, 'to is "n1"'),
    ({**SEND, "type": "a\nb"}, "expected a name"),
    ({**SEND, "bdy": {}}, 'did you mean "body"'),
    ({"do": "timer"}, 'missing key "timer"'),
    ({**TIMER, "after": -1}, "after is -1"),
    ({**TIMER, "after": 0.5}, "after is 0.5"),
    ({**TIMER, "after": "soon"}, "expected a duration"),
    ({**TIMER, "max_after": 5}, 'missing key "after"'),
    ({"do": "reply"}, 'missing key "request"'),
    ({**REPLY, "request": 7}, "[client, session, sequence]"),
    ({**REPLY, "outcome": "fail"}, 'outcome is "fail"'),
    ({**REPLY, "value": "x"}, 'value is "x"'),
    ({**REQUEST, "operation": "get"}, 'operation is "get"'),
    ({**REQUEST, "to": None}, 'missing key "to"'),
    ({**REQUEST, "key": -1}, "key is -1"),
    ({"do": "observe"}, 'missing key "fact"'),
    ({"do": "observe", "fact": "elected"}, "an object with one key"),
    ({"do": "fail"}, 'missing key "sentence"'),
]

# Only the run can tell that these are wrong.
EFFECTS_IN_CONTEXT = [
    ({**SEND, "to": [1, 9]}, "to is 9; expected a whole number from 1 to 1"),
    ({**SEND, "to": [1, 1]}, "name each receiver once"),
    ({**TIMER, "timer": "tik"}, 'did you mean "tick"'),
    ({**TIMER, "after": 5, "max_after": 4}, "max_after is 4"),
    ({**REPLY, "request": [9, 0, 1]}, "request is 9"),
    ({**REPLY, "leader": 9}, "leader is 9"),
    ({**REQUEST, "operation": "administer", "key": 7}, "key is 7"),
    ({"do": "fail", "sentence": "two {} leaders"}, "the program reports: two {} leaders"),
]
FACTS = [
    ({"weight_set": {"endpoint": 1, "weight": 0}}, "weight is 0; expected a whole number from 1"),
    ({"appended": {"index": 0, "term": 1, "value": 1}}, "fact.appended.index is 0"),
    ({"admitted": {"ticket": 1, "request": [1, 0, 1], "deadline": -1}}, "deadline is -1"),
    ({"rules_evaluated": {"at": -2**63}}, "fact.rules_evaluated.at is"),
    ({"electd": {"term": 1}}, 'did you mean "elected"'),
    ({"elected": 1}, "expected an object"),
    ({"elected": {}}, 'missing key "term" in fact.elected'),
    ({"elected": {"term": "1"}}, 'fact.elected.term is "1"'),
    ({"elected": {"term": 1, "node": 1}}, 'unknown key "node"'),
    ({"vote_granted": {"term": 1, "candidate": 9}}, "candidate is 9"),
    ({"decided": {"slot": 2**60, "value": 1}}, "fact.decided.slot is"),
    ({"prepared": {"ballot": 3}}, "a list of its 2 fields"),
    ({"policy_set": {"rule": "randm"}}, 'did you mean "random"'),
    ({"checkpointed": {"slot": 1, "content": "", "taken_over": 0}}, "expected true or false"),
    ({"returned": {"request": [1, 0, 1], "outcome": "ok", "value": 0}}, "only clients state"),
]
