"""Two workers that never exit and check nothing. Each registers under a random name, watches /config, stands for election,
and often takes a lock. The argument names their bug: registration, watch, orphan or none."""
import os, sys, threading, time, uuid
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

bug = sys.argv[1]


def connect():
    zk = KazooClient(os.environ["TROUPE_SERVER"], connection_retry={"max_tries": -1, "max_delay": 1})
    zk.start(60)
    for path in "/config", "/workers", "/election":
        zk.ensure_path(path)
    return zk


def owns_child(zk, parent):
    zk.sync(parent)
    stats = [zk.exists(f"{parent}/{child}") for child in zk.get_children(parent)]
    return any(stat and stat.ephemeralOwner == session_of(zk) for stat in stats)


def session_of(zk):
    client_id = zk.client_id
    if not client_id:
        raise KazooException("disconnected")
    return client_id[0]


def on_change(event):
    print("the configuration may have changed")


def work(zk):
    lock = f"/lock-{uuid.uuid4()}"
    first_session = session_of(zk)
    candidate_in = None
    while True:
        try:
            session = session_of(zk)
            is_first = session == first_session
            if (is_first or bug != "registration") and not owns_child(zk, "/workers") and session == session_of(zk):
                zk.create(f"/workers/{uuid.uuid4()}", ephemeral=True)
            if is_first or bug != "watch":
                zk.get("/config", watch=on_change)
            is_candidate = candidate_in == session if bug == "orphan" else owns_child(zk, "/election")
            if not is_candidate:
                zk.create("/election/n-", ephemeral=True, sequence=True)
                candidate_in = session
            if zk.exists(lock):
                zk.delete(lock)
            else:
                zk.create(lock, ephemeral=True)
        except KazooException as e:
            print("retrying after", repr(e))
        time.sleep(1)


for client in connect(), connect():
    threading.Thread(target=work, args=[client]).start()
