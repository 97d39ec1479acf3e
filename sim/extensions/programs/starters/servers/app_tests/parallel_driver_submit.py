#!/usr/bin/env -S python3 -u
"""Submits a few jobs. Ballast starts this again and again, and injects faults meanwhile."""
import http.client
import random
import time

for _ in range(5):
    try:
        api = http.client.HTTPConnection("api", 8080, timeout=2)
        api.request("POST", "/jobs")
        print("the API answered", api.getresponse().status)
    except (OSError, http.client.HTTPException) as error:
        print(error)  # Under faults that is no bug, so the exit code must stay 0.
    time.sleep(random.random() / 2)
