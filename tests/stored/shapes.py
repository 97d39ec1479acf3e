"""The shape of a stored file is the set of its keys, with their types; see sim/stored/README.md.

    tests/stored/shapes.py scenarios/schema.json > tests/stored/versions/NAME/scenario_keys.txt
"""
import csv
import json
import pathlib
import sys

# The keys below these members are data, such as the names of checks, or belong to the scenario.
OPEN_MEMBERS = {"changed", "checks", "conditions", "coverage", "fault", "fields", "nodes",
                "records", "scenario", "settings", "state", "undecided"}
# The notes of a run depend on what has happened in it.
NOTES = {"findings", "impact", "final_outage", "notes", "observed", "reasons", "reservations",
         "warnings"}


def keys_of(value, path):
    if isinstance(value, list):
        return {key for each in value for key in keys_of(each, path + "[]")}
    if value is None:
        return set()
    if not isinstance(value, dict):
        kind = {bool: "boolean", str: "text"}.get(type(value), "number")
        return {f"{path}: {kind}"}
    keys = set()
    for name, member in value.items():
        is_counts = name == "nodes" and "sent" not in value and "messages" in value
        if name in OPEN_MEMBERS | NOTES and isinstance(member, (dict, list)) and not is_counts:
            keys.add(f"{path}.{name}")
        else:
            keys |= keys_of(member, f"{path}.{name}")
    return keys


def shape_of(file):
    """Returns the format of a file, or None if it names none, and its keys."""
    text = file.read_text()
    if file.suffix == ".csv":
        return None, {f"column {name}" for name in next(csv.reader(text.splitlines()))}
    documents = [json.loads(each) for each in (text.splitlines() if file.suffix == ".jsonl"
                                               else [text])]
    return (documents[0].get("format") if documents else None,
            {key for each in documents for key in keys_of(each, each.get("what", ""))})


def scenario_keys(schema, path=""):
    """Returns a line for each key with its default, and for each word that a key may have."""
    if isinstance(schema, list):
        return {line for each in schema for line in scenario_keys(each, path)}
    if not isinstance(schema, dict):
        return set()
    lines = {f"{path} is {word}" for word in schema.get("enum", [])}
    members = [*schema.get("properties", {}).items(), *schema.get("definitions", {}).items()]
    for name, inner in members:
        if name in ("//", "$comment", "variants") or not isinstance(inner, dict):
            continue
        usual = inner.get("default")
        has_own_keys = isinstance(usual, dict) and len(usual) > 1
        lines.add(f"{path}.{name}" + ("" if has_own_keys else f" = {json.dumps(usual)}"))
        lines |= scenario_keys(inner, f"{path}.{name}")
    for keyword in "anyOf", "oneOf", "allOf", "items", "additionalProperties":
        lines |= scenario_keys(schema.get(keyword), path)
    if "then" in schema:
        chosen = [each.get("const", "") for each in schema["if"].get("properties", {}).values()]
        lines |= scenario_keys(schema["then"], f"{path}({' '.join(chosen)})")
    return lines


if __name__ == "__main__":
    print(*sorted(scenario_keys(json.loads(pathlib.Path(sys.argv[1]).read_text()))), sep="\n")
