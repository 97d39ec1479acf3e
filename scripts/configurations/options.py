"""Reads the options of scenarios from `ballast schema`, and those of policies from `describe`.

A path names an option, as in network.links.loss, or one of its values, as in raft.reads=lease. The
options of an algorithm begin with its name.
"""
import dataclasses
import json
import subprocess


@dataclasses.dataclass
class Option:
    path: str
    kind: str  # a type or a definition of the schema, or enum, ratio or either
    default: object = None
    bounds: tuple = (0, 1_000_000)
    values: tuple = ()  # of an enum
    fields: dict = dataclasses.field(default_factory=dict)  # of an object
    required: tuple = ()
    parts: tuple = ()  # the forms of an either, or the item of an array

    def paths(self):
        """The paths of this option and of everything below it."""
        found = {self.path, *(f"{self.path}={value}" for value in self.values)}
        return found.union(*(each.paths() for each in (*self.fields.values(), *self.parts)))

    def paths_in(self, value):
        """The paths that this value of the option sets."""
        found = {self.path}
        if value in self.values:
            found.add(f"{self.path}={value}")
        if self.kind == "array" and isinstance(value, list):
            return found.union(*(self.parts[0].paths_in(item) for item in value))
        if isinstance(value, dict):
            for name in value.keys() & self.fields.keys():
                found |= self.fields[name].paths_in(value[name])
        return found.union(*(form.paths_in(value) for form in self.parts))


def option(path, schema):
    default = schema.get("default")
    if "$ref" in schema:
        return Option(path, schema["$ref"].rpartition("/")[2])
    if forms := schema.get("anyOf") or schema.get("allOf"):
        forms = [option(path, each) for each in forms if each.get("type") != "null"]
        if forms[0].kind == "object":  # the other forms are shorthands
            forms = [each for each in forms if each.kind == "object"]
        if len(forms) == 1 or forms[0].kind == "ratio":
            return dataclasses.replace(forms[0], default=default)
        return Option(path, "either", default, parts=tuple(forms))
    if "enum" in schema:
        return Option(path, "enum", default, values=tuple(schema["enum"]))
    fields = {name: option(f"{path}.{name}".lstrip("."), each)
              for name, each in schema.get("properties", {}).items()}
    return Option(path, "ratio" if schema["type"] == "number" else schema["type"], default,
                  (schema.get("minimum", 0), schema.get("maximum", 1_000_000)), fields=fields,
                  required=tuple(schema.get("required", ())),
                  parts=(option(path, schema["items"]),) if "items" in schema else ())


class Options:
    """All options of one build of Ballast."""

    def __init__(self, ballast):
        def ask(*words):
            return subprocess.run([ballast, *words], stdout=subprocess.PIPE, text=True,
                                  check=True).stdout

        schema = json.loads(ask("schema"))
        group = schema["properties"].pop("nodes")["additionalProperties"]
        # A variant takes the options of its group's algorithm.
        for holder in (group, group["properties"]["variants"]["items"]):
            holder["properties"]["config"] = {"type": "object"}
        # Distributions occur in many places; the network's latency stands for all of them.
        latency = schema["properties"]["network"]["properties"]["latency"]
        latency["anyOf"] = schema["definitions"]["distribution"]["anyOf"]
        self.scenario = option("", schema)
        self.distribution = self.scenario.fields["network"].fields["latency"]
        self.algorithms = {}
        for case in group.pop("allOf"):
            name = case["if"]["properties"]["algorithm"]["const"]
            self.algorithms[name] = option(name, case["then"]["properties"]["config"])
        self.group = option("nodes", group)
        self.policy = option("balancer.policy", {"anyOf": [
            {"type": "object", "required": [each["name"]],
             "properties": {each["name"]: each["schema"]}}
            for each in json.loads(ask("describe", "policies", "--json"))["items"]]})
        self.algorithms["balancer"].fields["policy"] = self.policy
        faults = json.loads(ask("list", "faults", "--json"))["faults"]
        self.instant_faults = {each["name"] for each in faults if not each["has_duration"]}

    def paths(self):
        roots = (self.scenario, self.group, *self.algorithms.values())
        return set().union(*(root.paths() for root in roots)) - {""}

    def paths_in(self, scenario):
        found = self.scenario.paths_in(scenario)
        for group in scenario["nodes"].values():
            found |= self.group.paths_in(group)
            found |= self.algorithms[group["algorithm"]].paths_in(group.get("config", {}))
        return found
