"""An error blames an option only if the option is at fault, and otherwise the group."""
import json

import pytest

import simulator


def blamed(folder, **group):
    """Returns the path with which each error begins."""
    (folder / "s.json").write_text(json.dumps({"nodes": {"a": group}}))
    errors = json.loads(simulator.ballast("run", "s.json", "--json", code=65).stdout)["errors"]
    return [each["message"].split()[0] for each in errors if each["code"] == "invalid_config"]


@pytest.mark.parametrize("algorithm", ["shard_directory", "shard_server", "cluster_store", "worker",
                                       "controller", "replica", "pager"])
def test_a_missing_partner_or_a_wrong_count_is_blamed_on_the_group(folder, algorithm):
    assert blamed(folder, algorithm=algorithm, count=3) == ["nodes.a:"]


def test_a_wrong_option_beside_it_keeps_its_path(folder):
    paths = blamed(folder, algorithm="replica", count=3, config={"min_insync_replicas": 4})
    assert sorted(paths) == ["nodes.a.config.min_insync_replicas", "nodes.a:"]
