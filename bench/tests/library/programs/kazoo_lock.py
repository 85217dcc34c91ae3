"""kazoo_lock.py SERVERS PATH CA SASL USER PASSWORD CERTIFICATE HOLDER_SERVER TIMEOUT_MS: see lock.go."""
import logging
import os
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

servers, path, ca, sasl, user, password, certificate, holder_server, timeout_ms = sys.argv[1:]
lost = threading.Event()


def say(word: str) -> None:
    logging.info(word)
    os.write(1, word.encode() + b"\n")


def connect(hosts: str, timeout: float) -> KazooClient:
    identity = dict(auth_data=[("digest", f"{user}:{password}")])
    if sasl == "true":
        identity = dict(sasl_options={"mechanism": "DIGEST-MD5", "username": user, "password": password})
    while True:
        zk = KazooClient(hosts, timeout=timeout, use_ssl=bool(ca), ca=ca or None, certfile=certificate or None, keyfile=certificate or None,
                         connection_retry={"max_tries": -1, "max_delay": 1}, **identity)
        try:
            zk.start()
            return zk
        except (KazooException, zk.handler.timeout_exception) as error:
            logging.info("connecting again after %r", error)


def on_state(state: str) -> None:
    if state == KazooState.LOST:
        lost.set()
    if not lost.is_set() and state == KazooState.CONNECTED:
        say("held")
    else:
        say("told")


def wait_for_lock(zk: KazooClient) -> None:
    while True:
        try:
            zk.Lock(path).acquire()
            break
        except KazooException as error:
            logging.info("queuing again after %r", error)
            zk.stop()
            zk = connect(servers, 10)
    time.sleep(0.1)  # after a stall of this process, the holder's thread may be due too
    say("granted")


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    waiter = connect(servers, 10)
    holder = connect(holder_server, int(timeout_ms) / 1000)
    lock = holder.Lock(path)
    lock.acquire()
    say("held")
    holder.add_listener(on_state)
    if not holder.connected:
        say("told")
    threading.Thread(target=wait_for_lock, args=[waiter], daemon=True).start()
    while len(waiter.retry(waiter.get_children, path)) < 2:
        time.sleep(0.05)
    say("waiting")
    threading.Event().wait()


main()
