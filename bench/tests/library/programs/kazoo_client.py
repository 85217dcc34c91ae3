"""kazoo_client.py SERVERS PATH CA SASL USER PASSWORD CERTIFICATE: see library.go."""
import logging
import queue
import sys
import threading
import time

from kazoo import exceptions as errors
from kazoo.client import KazooClient, KazooState
from kazoo.protocol.states import EventType
from kazoo.security import CREATOR_ALL_ACL

servers, path, ca, sasl, user, password, certificate = sys.argv[1:]


def say(*words: object) -> None:
    print(*words, flush=True)


def write_once(zk: KazooClient) -> None:
    events: queue.Queue = queue.Queue()
    try:
        _, stat = zk.get(path, watch=events.put)
    except errors.NoNodeError:
        zk.create(path)
        return
    say("read", stat.version)
    say("acked", zk.set(path, b"", stat.version).version)
    if events.get().type == EventType.CHANGED:  # kazoo drops its watches with the connection, and sends them NONE
        say("notified")


def run_session(zk: KazooClient) -> None:
    expired = threading.Event()
    zk.add_listener(lambda state: expired.set() if state == KazooState.LOST else None)
    zk.start(timeout=20)
    ephemeral = None
    while not expired.wait(0.2):
        try:
            zk.sync(path)
            ephemeral = ephemeral or zk.create(path + "-alive-", ephemeral=True, sequence=True)
            if not zk.exists(ephemeral) and not expired.is_set():
                say("lost")
            write_once(zk)
        except (errors.ConnectionLoss, errors.SessionMovedError):
            pass
        except (errors.BadVersionError, errors.NodeExistsError):  # a write of the previous connection was still in flight
            pass


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    identity = dict(auth_data=[("digest", f"{user}:{password}")])
    if sasl == "true":
        identity = dict(sasl_options={"mechanism": "DIGEST-MD5", "username": user, "password": password})
    while True:
        zk = KazooClient(servers, default_acl=CREATOR_ALL_ACL, use_ssl=bool(ca), ca=ca or None,
                         certfile=certificate or None, keyfile=certificate or None,
                         connection_retry={"max_tries": -1, "max_delay": 1}, **identity)
        try:
            run_session(zk)
        # kazoo takes a connection that is lost during SASL for a wrong password, and closes the client.
        except (errors.SessionExpiredError, errors.AuthFailedError, zk.handler.timeout_exception) as error:
            logging.info("opening a new session after %r", error)
        zk.stop()
        zk.close()
        time.sleep(0.2)


main()
