"""The clients that Python can drive: driver.py KIND ADDRESS TIMEOUT_MS. See matrix_clients_test.go."""
import asyncio
import ctypes as C
import os
import queue
import sys
import threading
import time

CACHE = "/cache"
IDENTITY, CA, USER, PASSWORD = (os.environ.get("DRIVER_" + name) for name in ("IDENTITY", "CA", "USER", "PASSWORD"))
DEFAULTS = "DRIVER_DEFAULTS" in os.environ


class Kazoo:
    def __init__(self, address, timeout):
        from kazoo.client import KazooClient
        from kazoo.recipe.cache import TreeCache

        sasl = USER and {"mechanism": "DIGEST-MD5", "username": USER, "password": PASSWORD}
        tuning = {} if DEFAULTS else {"connection_retry": {"max_tries": -1, "max_delay": 1}}
        self.zk = KazooClient(address, timeout=timeout / 1000, **tuning,
                              use_ssl=bool(IDENTITY), certfile=IDENTITY, keyfile=IDENTITY, ca=CA, sasl_options=sasl)
        self.zk.start(timeout=60)
        self.cache = TreeCache(self.zk, CACHE)
        self.cache.start()

    def write(self, paths, data):
        replies = [self.zk.create_async(path, data, sequence=True) for path in paths]
        for reply in replies:
            reply.wait()
        return sum(reply.successful() for reply in replies)

    def values(self):
        nodes = [self.cache.get_data(CACHE + "/" + name) for name in self.cache.get_children(CACHE, [])]
        return [node.data for node in nodes if node]


class Aiozk:
    def __init__(self, address, timeout):
        self.loop, self.cached = asyncio.new_event_loop(), {}
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        self.run(self.start(address, timeout))

    def run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result()

    async def start(self, address, timeout):
        import aiozk

        # The default policy resends a write after a lost connection, which makes duplicates on any server.
        tuning = {} if DEFAULTS else {"retry_policy": aiozk.RetryPolicy.once(), "read_timeout": 60}
        self.zk = aiozk.ZKClient(address, session_timeout=timeout / 1000, **tuning)
        await self.zk.start()
        self.refresher = asyncio.create_task(self.refresh(aiozk))

    async def refresh(self, aiozk):
        stale, session, event = asyncio.Queue(), self.zk.session, aiozk.WatchEvent
        stale.put_nowait(CACHE)
        session.add_watch_callback(event.CHILDREN_CHANGED, CACHE, stale.put_nowait)
        while True:
            path = await stale.get()
            try:
                if path != CACHE:
                    self.cached[path] = await self.zk.get_data(path, watch=True)
                    continue
                for child in {CACHE + "/" + name for name in await self.zk.get_children(path, watch=True)} - set(self.cached):
                    self.cached[child] = b""
                    stale.put_nowait(child)
                    for kind in event.DATA_CHANGED, event.DELETED:
                        session.add_watch_callback(kind, child, stale.put_nowait)
            except aiozk.exc.NoNode:
                self.cached.pop(path, None)
                for kind in event.DATA_CHANGED, event.DELETED:
                    session.remove_watch_callback(kind, path, stale.put_nowait)
            except aiozk.exc.FailedRetry:
                stale.put_nowait(path)

    def write(self, paths, data):
        async def create_all():
            results = await asyncio.gather(*(self.zk.create(path, data, sequential=True) for path in paths), return_exceptions=True)
            return sum(not isinstance(result, Exception) for result in results)

        return self.run(create_all())

    def values(self):
        return list(self.cached.values())


class CLibrary:
    CONNECTION_LOSS, OPERATION_TIMEOUT, NO_NODE, SEQUENCE, SESSION_EVENT = -4, -7, -101, 2, -1
    Watcher = C.CFUNCTYPE(None, C.c_void_p, C.c_int, C.c_int, C.c_char_p, C.c_void_p)
    Completion = C.CFUNCTYPE(None, C.c_int, C.c_char_p, C.c_void_p)

    class Strings(C.Structure):
        _fields_ = [("count", C.c_int32), ("data", C.POINTER(C.c_char_p))]

    def __init__(self, address, timeout):
        self.lib, self.cached, self.stale, self.codes = C.CDLL("libzookeeper_mt.so.2"), {}, queue.Queue(), queue.Queue()
        self.lib.zookeeper_init.restype = C.c_void_p
        self.lib.zoo_set_debug_level(1)
        self.watcher = self.Watcher(lambda handle, kind, state, path, context: kind == self.SESSION_EVENT or self.stale.put(path))
        self.completion = self.Completion(lambda code, name, context: self.codes.put(code))
        self.handle = C.c_void_p(self.lib.zookeeper_init(address.encode(), self.watcher, timeout, None, None, 0))
        self.stale.put(CACHE.encode())
        threading.Thread(target=self.refresh, daemon=True).start()

    def read(self, path):
        if path != CACHE.encode():
            data, size = C.create_string_buffer(1000), C.c_int(1000)
            code = self.lib.zoo_get(self.handle, path, 1, data, C.byref(size), None)
            if code == 0:
                self.cached[path] = data.value
            return code
        names = self.Strings()
        code = self.lib.zoo_get_children(self.handle, path, 1, C.byref(names))
        if code == 0:
            for child in {path + b"/" + name for name in names.data[:names.count]} - set(self.cached):
                self.cached[child] = b""
                self.stale.put(child)
            self.lib.deallocate_String_vector(C.byref(names))
        return code

    def refresh(self):
        while True:
            path = self.stale.get()
            code = self.read(path)
            if code == self.NO_NODE:
                self.cached.pop(path, None)
            elif code in (self.CONNECTION_LOSS, self.OPERATION_TIMEOUT):
                time.sleep(0.1)
                self.stale.put(path)
            elif code != 0:
                print("reading", path, "failed with", code, file=sys.stderr)
                os._exit(1)

    def write(self, paths, data):
        acl = C.byref(C.c_int.in_dll(self.lib, "ZOO_OPEN_ACL_UNSAFE"))
        sent = [self.lib.zoo_acreate(self.handle, path.encode(), data, len(data), acl, self.SEQUENCE, self.completion, None) for path in paths]
        return [self.codes.get() for code in sent if code == 0].count(0)

    def values(self):
        return list(self.cached.values())


class ClickHouse:
    """Its cache is that of user-defined functions, and its writes are the rows of a KeeperMap table."""

    # Every embedded engine has the server UUID 0. With one sessions_path, two of them would end each other's sessions.
    CONFIG = """<clickhouse>
      <zookeeper><node><host>%s</host><port>%s</port><secure>%d</secure></node><use_compression>%d</use_compression>
        <session_timeout_ms>%d</session_timeout_ms><operation_timeout_ms>60000</operation_timeout_ms>
        <sessions_path>/clickhouse/sessions/%d</sessions_path></zookeeper>
      %s
      <send_crash_reports><enabled>false</enabled></send_crash_reports>
      <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
      <user_defined_zookeeper_path>/cache</user_defined_zookeeper_path>
    </clickhouse>"""
    TLS = """<openSSL><client><certificateFile>%s</certificateFile><privateKeyFile>%s</privateKeyFile><caConfig>%s</caConfig>
      <loadDefaultCAFile>false</loadDefaultCAFile></client></openSSL>"""
    compressed = False

    def __init__(self, address, timeout):
        from chdb import session

        with open("config.xml", "w") as config:
            tls = self.TLS % (IDENTITY, IDENTITY, CA) if IDENTITY else ""
            config.write(self.CONFIG % (*address.split(":"), bool(tls), self.compressed, timeout, os.getpid(), tls))
        self.engine = session.Session("file:%s/db?config-file=%s/config.xml" % (os.getcwd(), os.getcwd()))
        self.engine.query("create database d engine=Atomic")
        self.engine.query("create table d.k (k String, v String) engine=KeeperMap('/k') primary key k")

    def write(self, paths, data):
        written, rows = 0, max(1, 500_000 // (len(data) + 500))  # an insert is one multi, which must fit jute.maxbuffer
        for keys in (paths[i:i + rows] for i in range(0, len(paths), rows)):
            try:
                self.engine.query("insert into d.k select arrayJoin(%r), repeat('x', %d)" % (keys, len(data)))
                written += len(keys)
            except Exception as e:
                print(e, file=sys.stderr)
        return written

    def values(self):
        return self.engine.query("select create_query from system.functions where origin = 'SQLUserDefined'", "TSV").bytes().splitlines()


class CompressingClickHouse(ClickHouse):
    compressed = True


KINDS = {"kazoo": Kazoo, "aiozk": Aiozk, "c": CLibrary, "clickhouse": ClickHouse, "clickhouse-lz4": CompressingClickHouse}
client = KINDS[sys.argv[1]](sys.argv[2], int(sys.argv[3]))
for line in sys.stdin:
    command = line.split()
    if command[0] == "write":
        print(client.write(["%s%d-" % (command[1], i) for i in range(int(command[3]))], bytes(int(command[2]))), flush=True)
    else:
        print(b"|".join(filter(None, client.values())).decode(), flush=True)
os._exit(0)
