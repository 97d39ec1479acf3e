"""Maelstrom's unique-ids. Each id holds the order of four threads, a random number and the time."""
import json
import os
import random
import sys
import threading
import time


def answer(message):
    order = []
    threads = [threading.Thread(target=lambda i=i: (time.sleep(0.01), order.append(str(i))))
               for i in range(4)]
    for each in threads:
        each.start()
    for each in threads:
        each.join()
    body = {"type": message["body"]["type"] + "_ok", "in_reply_to": message["body"]["msg_id"],
            "id": ["".join(order), f"{random.random()} {id(order)} {os.getcwd()}",
                   int(time.time() * 1000)]}
    line = json.dumps({"src": message["dest"], "dest": message["src"], "body": body})
    os.write(1, f"{line}\n".encode())


for request in sys.stdin:
    threading.Thread(target=answer, args=(json.loads(request),)).start()
