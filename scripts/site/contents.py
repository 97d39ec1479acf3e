"""Gives the site the parts and the order of the guide's index, which lists every page."""
import pathlib
import re


def on_config(config):
    index = pathlib.Path(config["docs_dir"], "README.md").read_text("utf-8")
    config["nav"], listed = ["README.md"], set()
    for part in index.split("\n## ")[1:]:
        linked = dict.fromkeys(re.findall(r"\]\(([^)#]+\.md)", part))
        config["nav"].append({part.partition("\n")[0]: [p for p in linked if p not in listed]})
        listed.update(linked)
    return config
