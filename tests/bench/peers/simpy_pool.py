"""The pool of floor.cc in SimPy, as people write it: one process for each request, and no network.

  simpy_pool.py REQUESTS    prints the mean latency in nanoseconds
"""
import random
import sys

import simpy

ENDPOINTS, MEAN_GAP, MEAN_SERVICE = 100, 111_111, 10_000_000

world = simpy.Environment()
servers = [simpy.Resource(world) for _ in range(ENDPOINTS)]
loads = [0] * ENDPOINTS
latencies = []


def request():
    invoked = world.now
    chosen = min(random.randrange(ENDPOINTS), random.randrange(ENDPOINTS), key=loads.__getitem__)
    loads[chosen] += 1
    with servers[chosen].request() as turn:
        yield turn
        yield world.timeout(random.expovariate(1 / MEAN_SERVICE))
    loads[chosen] -= 1
    latencies.append(world.now - invoked)


def arrivals(count):
    for _ in range(count):
        yield world.timeout(random.expovariate(1 / MEAN_GAP))
        world.process(request())


random.seed(1)
world.process(arrivals(int(sys.argv[1])))
world.run()
print(round(sum(latencies) / len(latencies)))
