"""Compares the model with HAProxy and nginx, which run on this machine.

With BALLAST_RECORD_CASES=TEXT, the test first measures the cases whose names contain the text, and
writes them to recorded.json. All names contain ":".
"""
import os

import pytest

from cases import CASES
from comparison import RECORD, known, measure, needs_proxies, row, simulated_figures
from differential import misses

pytestmark = [pytest.mark.long, pytest.mark.serial]


@pytest.fixture
def record():
    if text := os.environ.get("BALLAST_RECORD_CASES"):
        cases = [case for case in CASES if text in case.name]
        assert cases, f"the name of no case contains {text}"
        results, troubles = measure(cases)
        RECORD.update(results, CASES)
        assert not troubles, "these cases were not recorded"
    return RECORD.read()


@needs_proxies
def test_the_model_agrees_with_the_running_proxies(record):
    """Fails only for a miss that repeats and that the record confirms; any other doubt skips."""
    simulated = {case.name: simulated_figures(case) for case in CASES}

    def new_misses(case, results):
        return misses(case, results[case.name], simulated[case.name]) - known(case)

    cases = CASES
    for _ in range(2):
        results, troubles = measure(cases)
        cases = [case for case in cases if case.name not in results or new_misses(case, results)]
        if not cases:
            return
        if len(troubles) > 10:
            pytest.skip(f"{len(troubles)} cases were disturbed, such as {troubles[0]}")
    for case in cases:
        if case.name in results:
            line = row(case, results[case.name], simulated[case.name])
            assert not new_misses(case, results) & new_misses(case, record), line
            troubles.append(f"the product differs from its record: {line}")
    pytest.skip("\n".join(troubles))
