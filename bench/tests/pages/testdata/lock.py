"""A kazoo client that holds a lock and writes. It answers each line of input with "ok", or fails.
With the line "kafka", it also checks that the broker has kept its session, and still creates topics."""
import itertools, json, sys, threading, time
from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, SessionMovedError
from kazoo.retry import KazooRetry

# By default, the pause between two attempts grows beyond the session timeout while a rollback has all servers stopped.
zk = KazooClient(sys.argv[1], timeout=18, connection_retry={"max_tries": -1, "max_delay": 1}, **json.loads(sys.argv[2]))
zk.start(180)
retry = KazooRetry(max_tries=-1, max_delay=1)
session = zk.client_id[0]
zk.create("/kazoo")
lock = zk.Lock("/lock")
lock.acquire()
acknowledged = []
broker_sessions = set()


def write():
    for i in itertools.count():
        time.sleep(0.1)
        try:
            zk.create(f"/kazoo/{i}")
            acknowledged.append(str(i))
        except (ConnectionLoss, SessionMovedError) as e:
            print(f"write {i} is not acknowledged: {e!r}", file=sys.stderr)


def until(condition):
    while not (result := condition()):
        time.sleep(0.1)
    return result


writer = threading.Thread(target=write, daemon=True)
writer.start()
for line in sys.stdin:
    before = len(acknowledged)
    until(lambda: len(acknowledged) >= before + 2 or not writer.is_alive())
    assert writer.is_alive(), "the writer has failed"
    lost = set(acknowledged) - set(retry(zk.get_children, "/kazoo"))
    assert not lost, f"lost the writes {lost}"
    held = retry(zk.exists, "/lock/" + lock.node)
    assert held and held.ephemeralOwner == session, "the session has expired"
    if line.strip() == "kafka":
        for path in "/brokers/ids/1", "/controller":
            broker_sessions.add(until(lambda: retry(zk.exists, path)).ephemeralOwner)
        assert len(broker_sessions) == 1, "Kafka's session has expired"
        topic = zk.create(f"/brokers/topics/t{before}", b'{"version":1,"partitions":{"0":[1]}}')
        until(lambda: retry(zk.exists, topic + "/partitions/0/state"))
    print("ok", flush=True)
