"""Plays a job of a GitHub workflow on this machine, with its composite actions.

Only the expressions that Ballast's workflows use are understood. GitHub's own actions for caches
and artifacts are replaced by copies between folders.
"""
import os
import pathlib
import re
import shutil

import yaml

from simulator import ROOT, call


class Job:
    def __init__(self, workspace, cache, **variables):
        self.workspace, self.cache = pathlib.Path(workspace), pathlib.Path(cache)
        self.context = {f"vars.{name}": str(value) for name, value in variables.items()}
        self.environment = {"PATH": os.environ["PATH"]}
        self.has_failed = False
        self.artifacts = {}  # This maps the name of each artifact to its path.
        self.steps_run = []
        self.log = ""

    def play(self, workflow_text, job):
        workflow = yaml.safe_load(workflow_text)
        self.environment |= workflow["env"]
        self.context |= {f"env.{name}": value for name, value in workflow["env"].items()}
        self.play_steps(workflow["jobs"][job]["steps"])

    def play_action(self, folder, inputs):
        action = yaml.safe_load((folder / "action.yml").read_text())
        assert inputs.keys() <= action["inputs"].keys()
        for name, declared in action["inputs"].items():
            self.context[f"inputs.{name}"] = inputs.get(name, declared.get("default", ""))
        self.environment["GITHUB_ACTION_PATH"] = str(folder)
        self.play_steps(action["runs"]["steps"])

    def evaluate(self, expression):
        python = re.sub(r"\b(vars|env|inputs|steps)\.[\w.-]+",
                        lambda name: repr(self.context.get(name[0], "")),
                        expression.replace("&&", "and").replace("||", "or"))
        return eval(python, {"always": lambda: True, "failure": lambda: self.has_failed})

    def expanded(self, values):
        def text(value):
            return str(value).lower() if isinstance(value, bool) else value
        return {name: re.sub(r"\${{ (.*?) }}", lambda found: self.evaluate(found[1]), text(value))
                for name, value in values.items()}

    def play_steps(self, steps):
        for step in steps:
            condition = step.get("if", "True")
            checks_status = "()" in condition
            if (self.has_failed and not checks_status) or not self.evaluate(condition):
                continue
            self.steps_run.append(step.get("uses", step.get("name")))
            outputs = self.run(step) if "run" in step else self.use(step)
            for name, value in outputs.items():
                self.context[f"steps.{step['id']}.outputs.{name}"] = value

    def run(self, step):
        files = {name: self.workspace / name for name in ("GITHUB_OUTPUT", "GITHUB_PATH")}
        for file in files.values():
            file.write_text("")
        done = call("bash", "-eo", "pipefail", "-c", step["run"], code=None, cwd=self.workspace,
                    env=self.environment | files | self.expanded(step.get("env", {})))
        self.log += done.stdout + done.stderr
        self.has_failed |= done.returncode != 0
        for folder in files["GITHUB_PATH"].read_text().splitlines():
            self.environment["PATH"] = folder + os.pathsep + self.environment["PATH"]
        return dict(line.split("=", 1) for line in files["GITHUB_OUTPUT"].read_text().splitlines())

    def use(self, step):
        action, inputs = step["uses"].partition("@")[0], self.expanded(step.get("with", {}))
        path = self.workspace / inputs.get("path", "")
        if action == "actions/upload-artifact":
            assert path.exists(), self.log
            self.artifacts[inputs["name"]] = path
        elif action == "actions/cache/save":
            shutil.copytree(path, self.cache / inputs["key"])
        elif action == "actions/cache/restore":
            if (self.cache / inputs["key"]).exists():
                shutil.copytree(self.cache / inputs["key"], path)
                return {"cache-hit": "true"}
        elif action.startswith("./"):
            self.play_action(self.workspace / action, inputs)
        elif action != "actions/checkout":
            _owner, _repository, folder = action.split("/", 2)
            self.play_action(ROOT / folder, inputs)
        return {}
