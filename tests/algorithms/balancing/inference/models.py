"""Models that share no code with the simulator: formulas, and a plain server without shortcuts."""
import collections
import math

STEP, PROMPT_TOKEN, RUNNING_REQUEST = 7_051_797, 19_538, 25_432  # ns, as in formula.json
BATCH = 256


def step_seconds(requests):
    return (STEP + RUNNING_REQUEST * requests) / 1e9


def mean_seconds(tokens_per_second, answer):
    """Processor sharing with a rate that depends on the batch, plus the wait for the next step."""
    weights = [1.0]
    for n in range(1, 5000):
        running = min(n, BATCH)
        weights.append(weights[-1] * tokens_per_second * step_seconds(running) / running)
    present = sum(n * w for n, w in enumerate(weights)) / sum(weights)
    wait = sum(step_seconds(min(n, BATCH)) / 2 * w for n, w in enumerate(weights) if n > 0)
    return present * answer / tokens_per_second + wait / sum(weights)


def che_hit_rate(keys, exponent, size):
    """Che, Tung and Wang 2002: an LRU cache keeps each key for one characteristic time."""
    weights = [k ** -exponent for k in range(1, keys + 1)]
    low, high = 0, 1e9
    for _ in range(60):
        time = (low + high) / 2
        cached = [1 - math.exp(-w * time) for w in weights]
        low, high = (time, high) if sum(cached) < size else (low, time)
    return sum(w * c for w, c in zip(weights, cached)) / sum(weights)


class Request:
    def __init__(self, number, line):
        self.number, self.line = number, line
        self.arrival = line["timestamp"] * 1_000_000
        self.length, self.position, self.blocks, self.times = line["input_length"], 0, [], []
        self.decodes = False


class PlainServer:
    """Visits every step, every request and every block."""

    def __init__(self, trace_block, blocks, block_size, max_batch, token_budget, context_token=0,
                 request_overhead=0):
        self.context_token, self.request_overhead = context_token, request_overhead
        self.trace_block, self.empty, self.size = trace_block, blocks, block_size
        self.max_batch, self.token_budget = max_batch, token_budget
        self.users, self.evictable = collections.Counter(), collections.OrderedDict()
        self.waiting, self.running, self.preemptions = [], [], 0

    def name(self, request, block):
        hashes, depth = request.line["hash_ids"], ((block + 1) * self.size - 1) // self.trace_block
        return block, tuple(hashes[:depth + 1]) if depth < len(hashes) else request.number

    def grow(self, request, hits, tokens):
        """Gives the request its cached blocks, and new ones for `tokens`, if there are enough."""
        position = request.position + len(hits) * self.size + tokens
        names = [self.name(request, block)
                 for block in range(len(request.blocks) + len(hits), -(-position // self.size))]
        if len(names) > self.empty + len(self.evictable.keys() - hits):
            return False
        for name in hits:
            self.evictable.pop(name, None)
        for _ in names:
            if self.empty:
                self.empty -= 1
            else:
                self.evictable.popitem(last=False)
        request.blocks += hits + names
        self.users.update(request.blocks[request.position // self.size:position // self.size])
        request.position = position
        return True

    def stop(self, request):
        self.running.remove(request)
        self.empty += request.position % self.size > 0
        for name in reversed(request.blocks[:request.position // self.size]):
            self.users[name] -= 1
            if not self.users[name]:
                self.evictable[name] = True
        request.position, request.blocks, request.decodes = 0, [], False

    def chunks(self):
        budget, chunks = self.token_budget, {}
        for request in self.running:
            chunks[request] = min(request.length - request.position, budget)
            budget -= chunks[request]
        return chunks

    def schedule(self):
        """Returns the tokens of each request in the next step."""
        before = self.preemptions
        while self.empty + len(self.evictable) < sum(
                -(-(r.position + n) // self.size) - len(r.blocks)
                for r, n in self.chunks().items()):
            self.waiting.insert(0, self.running[-1])
            self.stop(self.running[-1])
            self.preemptions += 1
        chunks = self.chunks()
        for request, tokens in chunks.items():
            self.grow(request, [], tokens)
        while self.waiting and len(chunks) < self.max_batch and self.preemptions == before:
            request, hits = self.waiting[0], []
            for block in range((request.length - 1) // self.size):
                name = self.name(request, block)
                if not self.users[name] and name not in self.evictable:
                    break
                hits.append(name)
            tokens = min(request.length - len(hits) * self.size,
                         self.token_budget - sum(chunks.values()))
            if tokens == 0 or not self.grow(request, hits, tokens):
                break
            chunks[request] = tokens
            self.running.append(self.waiting.pop(0))
        return chunks

    def serve(self, trace):
        """Returns the times of all tokens of each request."""
        requests = [Request(*each) for each in enumerate(trace)]
        for request in requests:
            request.arrival += self.request_overhead
        coming, now = collections.deque(requests), 0
        while coming or self.waiting or self.running:
            if not self.waiting and not self.running:
                now = max(now, coming[0].arrival)
            while coming and coming[0].arrival <= now:
                self.waiting.append(coming.popleft())
            chunks = self.schedule()
            now += STEP + RUNNING_REQUEST * len(chunks)
            now += PROMPT_TOKEN * sum(n for r, n in chunks.items() if not r.decodes)
            now += self.context_token * sum(r.position for r in chunks)
            for request in chunks:
                if request.position == request.length:
                    request.length, request.decodes = request.length + 1, True
                    request.times.append(now)
                    if len(request.times) == request.line["output_length"]:
                        self.stop(request)
        return [r.times for r in requests]
