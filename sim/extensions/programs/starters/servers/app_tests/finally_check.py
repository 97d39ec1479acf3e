#!/usr/bin/env -S python3 -u
"""Runs when the faults are healed and the drivers have ended. Any exit code but 0 is a bug."""
import http.client
import json
import os

with open(os.environ["BALLAST_EVENTS"], encoding="utf-8") as file:
    events = [json.loads(line) for line in file]
accepted = [each["fields"]["job"] for each in events if each["event"] == "job_accepted"]
assert len(set(accepted)) == len(accepted), f"two jobs have the same number: {accepted}"

api = http.client.HTTPConnection("api", 8080, timeout=10)
api.request("POST", "/jobs")
assert api.getresponse().status == 202, "the API has not recovered"
