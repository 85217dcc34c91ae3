"""Small services that behave as real ones were seen to. The argument names one."""
import itertools, os, queue, sys, time
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError
from kazoo.retry import KazooRetry

retry = KazooRetry(max_tries=-1, max_delay=1)
states = queue.Queue()


def connect():
    client = KazooClient(os.environ["TROUPE_SERVER"])
    client.start(60)
    return client


def register(path="/members/a"):
    try:
        retry(zk.create, path, ephemeral=True, makepath=True)
    except NodeExistsError:
        pass


def await_state(wanted):
    while states.get() != wanted:
        pass


def late():
    """Never registers again. A set-up step connects long before the service."""
    zk.ensure_path("/members")
    zk.stop()
    time.sleep(35)
    zk.start(60)
    register()


def unrelated():
    """Never registers again, but creates an ephemeral znode elsewhere."""
    register()
    await_state("CONNECTED")
    register("/queue/replies/waiting")


def deaf(delay=0):
    """Two of three sessions watch /tasks, and one never renews its watch."""
    zk.ensure_path("/tasks")
    zk.get_children("/tasks", watch=print)
    controller, idle = connect(), connect()
    register()
    time.sleep(delay)
    controller.ChildrenWatch("/tasks", print)
    while True:
        await_state("CONNECTED")
        register()


def deaf_late():
    """The same, but the other session sets its watch after everything else has started."""
    deaf(3)


def moves_on():
    """Is correct: after an expiry, it claims the next task."""
    for task in itertools.cycle(["orders", "payments", "inventory"]):
        register(f"/tasks/{task}/owner")
        await_state("LOST")


def steps_down():
    """Contends again after an expiry, but gives up after a mere disconnection."""
    session = None
    while session != zk.client_id:
        session = zk.client_id
        register()
        await_state("CONNECTED")
    retry(zk.delete, "/members/a")


def exits():
    """Leaves the recovery from an expiry to its supervisor."""
    register()
    await_state("LOST")
    os._exit(1)


zk = connect()
zk.add_listener(states.put)
globals()[sys.argv[1]]()
time.sleep(3600)
