"""Acquires a lock, prints its token, and holds the lock until the standard input is closed."""
import sys

from kazoo.client import KazooClient

zk = KazooClient(sys.argv[1], timeout=30)
zk.start(timeout=60)
lock = zk.Lock(sys.argv[2], "kazoo", extra_lock_patterns=["-lock-"])
with lock:
    print("token", zk.exists(lock.path + "/" + lock.node).czxid, flush=True)
    sys.stdin.read()
zk.stop()
