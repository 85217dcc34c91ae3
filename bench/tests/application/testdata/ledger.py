"""ledger.py partition|pause buggy|fixed: three processes register, and compete for a lock. Its holder appends to a ledger.

The bug "partition": the holder goes on while it is disconnected.
The bug "pause": the ledger does not check fencing tokens.
"""
import logging
import multiprocessing
import os
import signal
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.retry import KazooRetry

ignores_suspension = sys.argv[1:3] == ["partition", "buggy"]
is_fenced = sys.argv[1:3] == ["pause", "fixed"]


def work(ledger):
    zk = KazooClient(os.environ["TROUPE_SERVER"], timeout=6, connection_retry=dict(max_tries=-1, max_delay=1))
    retry = KazooRetry(max_tries=-1, max_delay=1)
    stop = threading.Event()
    reasons = [KazooState.LOST] if ignores_suspension else [KazooState.LOST, KazooState.SUSPENDED]
    zk.add_listener(lambda state: stop.set() if state in reasons else None)
    zk.start(120)
    party = zk.Party("/workers")
    lock = zk.Lock("/ledger")
    while True:
        stop.clear()
        retry(party.join)
        retry(lock.acquire)
        token = int(lock.node[-10:])
        while not stop.is_set():
            time.sleep(0.1)  # prepares the entry
            os.write(ledger, b"%d\n" % token)
        retry(lock.release)


logging.disable(logging.WARNING)
entries, ledger = os.pipe()
for _ in range(3):
    multiprocessing.get_context("fork").Process(target=work, args=[ledger], daemon=True).start()
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
newest = -1
for token in map(int, os.fdopen(entries)):
    if token >= newest:
        newest = token
    elif is_fenced:
        print(f"the ledger refuses holder {token}")
    else:
        sys.exit(f"holder {token} has written after holder {newest}")
