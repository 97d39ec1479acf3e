"""Wrong answers. Whole lines and answers come with the code of their violation."""

# Lines that are no JSON object.
LINES = [
    (b"DEBUG: got here", "stray_output"),
    (b"", "stray_output"),
    (b"[]", "stray_output"),
    (b"{'effects': []}", "stray_output"),
    (b"\xff\x1b[2J", "stray_output"),
    (b'{\n  "effects": []\n}', "not_json"),
    (b'{"effects":[}', "not_json"),
    (b'{"state":{"a":"\xff"}}', "not_json"),
    (b'{"state":{"a":NaN}}', "not_json"),
    (b'{"state":{}}{}', "not_json"),
    (b'{"state":' + b"[" * 100_000, "not_json"),
    (b"{}\n{}", "two_answers"),
]

# The schema rejects the next three lists too.
HELLOS = [
    {"protocol": 2},
    {"protocol": None},
    {"name": None},
    {"name": 'a"b'},
    {"summary": 1},
    {"timers": "tick"},
    {"timers": [""]},
    {"timers": [f"t{i}" for i in range(1001)]},
    {"timers": ["a", "a"]},
    {"operations": ["read\nall"]},
    {"max_timeout": 400},
    {"options": ["batch"]},
    {"options": {"batch": 8}},
    {"reuse": 1},
    {"timer": []},
]
ANSWERS = [
    ({"efects": []}, "unknown_answer_key"),
    ({"effects": {}}, "effects_not_a_list"),
    ({"state": 3}, "state_not_an_object"),
]
SEND = {"do": "send", "to": 1, "type": "A"}
TIMER = {"do": "timer", "timer": "tick"}
REPLY = {"do": "reply", "request": [1, 0, 1]}
REQUEST = {"do": "request", "to": 1, "request": [1, 0, 1], "operation": "read"}
EFFECTS = [
    3,
    None,
    {},
    {"do": "sned", "body": {"a": 1}},
    {"do": "persist"},
    {"do": "persist", "type": "A", "facts": {}},
    {"do": "persist", "type": "A", "replaces": "yes"},
    {"do": "persist", "type": "A", "ahead": True},
    {"do": "send"},
    {**SEND, "to": 0},
    {**SEND, "to": "n1"},
    {**SEND, "type": "a\nb"},
    {**SEND, "bdy": {}},
    {"do": "timer"},
    {**TIMER, "after": -1},
    {**TIMER, "after": 0.5},
    {**TIMER, "after": "soon"},
    {**TIMER, "max_after": 5},
    {"do": "reply"},
    {**REPLY, "request": 7},
    {**REPLY, "outcome": "fail"},
    {**REPLY, "value": "x"},
    {**REQUEST, "operation": "get\nall"},
    {**REQUEST, "to": None},
    {**REQUEST, "key": -1},
    {"do": "observe"},
    {"do": "observe", "fact": "elected"},
    {"do": "fail"},
]

# Only the run can tell that these are wrong.
EFFECTS_IN_CONTEXT = [
    {**SEND, "to": [1, 9]},
    {**SEND, "to": [1, 1]},
    {**TIMER, "timer": "tik"},
    {**TIMER, "after": 5, "max_after": 4},
    {**REPLY, "request": [9, 0, 1]},
    {**REPLY, "leader": 9},
    {**REQUEST, "operation": "administer", "key": 7},
]
FACTS = [
    {"weight_set": {"endpoint": 1, "weight": 0}},
    {"appended": {"index": 0, "term": 1, "value": 1}},
    {"admitted": {"ticket": 1, "request": [1, 0, 1], "deadline": -1}},
    {"rules_evaluated": {"at": -2**63}},
    {"elected": {"trem": 1}},
    {"elected": 1},
    {"elected": {"term": "1"}},
    {"elected": {"term": 1, "node": 1}},
    {"vote_granted": {"term": 1, "candidate": 9}},
    {"decided": {"slot": 2**60, "value": 1}},
    {"prepared": {"ballot": 3}},
    {"policy_set": {"rule": "randm"}},
    {"checkpointed": {"slot": 1, "content": "", "taken_over": 0}},
    {"returned": {"request": [1, 0, 1], "outcome": "ok", "value": 0}},
]
