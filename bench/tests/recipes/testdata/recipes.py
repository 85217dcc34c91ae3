"""Three sessions contend in each recipe. Prints "holds PATH SESSION" for each that wins, and runs until its input is closed."""
import os
import sys
import threading

from kazoo.client import KazooClient


def hold(zk, path):
    os.write(1, f"holds {path} {zk.client_id[0]:#x}\n".encode())
    threading.Event().wait()


def contend(zk, lock):
    lock.acquire()
    hold(zk, lock.path)


for _ in range(3):
    zk = KazooClient(sys.argv[1], timeout=30)
    zk.start(timeout=60)
    for lock in zk.Lock("/r/lock"), zk.ReadLock("/r/read"), zk.WriteLock("/r/write"), zk.Semaphore("/r/semaphore", max_leases=2):
        threading.Thread(target=contend, args=(zk, lock), daemon=True).start()
    threading.Thread(target=zk.Election("/r/election").run, args=(hold, zk, "/r/election"), daemon=True).start()
sys.stdin.read()
