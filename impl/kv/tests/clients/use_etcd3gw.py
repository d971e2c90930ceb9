"""Uses each feature of etcd3gw on a new cluster: use_etcd3gw.py PORT PORT PORT"""

import base64
import os
import sys
import traceback

import etcd3gw
from etcd3gw import Etcd3Client
from etcd3gw.exceptions import Etcd3Exception, WatchTimedOut


def equal(actual: object, expected: object) -> None:
    assert actual == expected, f"{actual!r} is not {expected!r}"


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def next_revision(client: Etcd3Client) -> int:
    return int(client.transaction({})["header"]["revision"]) + 1


def keys(client: Etcd3Client, other: Etcd3Client) -> None:
    equal(client.get("a"), [])
    for key, value in [("dir/b", "1"), ("dir/a", "3"), ("dir/c", "2"), ("dir0", "outside"), ("empty", "")]:
        client.put(key, value)
    client.put(b"\xff\x00", bytes(range(256)))
    equal(other.get(b"\xff\x00"), [bytes(range(256))])
    equal(other.get("empty"), [b""])
    equal([value for value, _ in other.get_prefix("dir/")], [b"3", b"1", b"2"])
    equal([item["key"] for _, item in other.get_prefix("dir/", "descend", "value")], [b"dir/a", b"dir/c", b"dir/b"])
    equal([item["key"] for _, item in other.get_prefix("dir/", "ascend", "create")], [b"dir/b", b"dir/a", b"dir/c"])
    equal(len(other.get_all()), 6)
    equal([client.delete("empty"), client.delete("empty"), client.delete_prefix("dir/")], [True, False, True])
    equal([item["key"] for _, item in other.get_all()], [b"dir0", b"\xff\x00"])


def transactions(client: Etcd3Client, other: Etcd3Client) -> None:
    equal([client.create("a", "1"), other.create("a", "2")], [True, False])
    equal([client.replace("a", "2", "3"), other.replace("a", "1", "4")], [False, True])
    answer = client.transaction({
        "compare": [{"key": encode("a"), "target": "VERSION", "result": "GREATER", "version": 2}],
        "success": [{"request_delete_range": {"key": encode("a")}}],
        "failure": [{"request_range": {"key": encode("a")}}],
    })
    assert "succeeded" not in answer, answer
    equal(answer["responses"][0]["response_range"]["kvs"][0]["value"], encode("4"))


def leases(client: Etcd3Client, other: Etcd3Client) -> None:
    lease = client.lease(ttl=600)
    client.put("a", "1", lease=lease)
    equal(other.create("b", "2", lease=lease), True)
    equal(sorted(lease.keys()), [b"a", b"b"])
    assert 400 < lease.ttl() <= 600
    equal(lease.refresh(), 600)
    lease.revoke()
    equal([other.get_all(), lease.ttl(), lease.refresh()], [[], -1, -1])
    try:
        client.put("a", "1", lease=lease)
        raise AssertionError("a revoked lease was accepted")
    except Etcd3Exception as error:
        assert "etcdserver: requested lease not found" in error.detail_text, error.detail_text


def locks(client: Etcd3Client, other: Etcd3Client) -> None:
    rival = other.lock("job", ttl=600)
    with client.lock("job", ttl=600) as lock:
        equal([lock.is_acquired(), rival.acquire(), rival.release(), lock.refresh()], [True, False, False, 600])
    equal([lock.is_acquired(), rival.acquire(), rival.is_acquired(), rival.release()], [False, True, True, True])


def watches(client: Etcd3Client, other: Etcd3Client) -> None:
    client.put("dir/a", "old")
    start = next_revision(client)
    client.put("dir/a", "new")
    events, cancel = other.watch_prefix("dir/", start_revision=start, prev_kv=True)
    client.put("outside", "1")
    client.put("dir/large", "x" * 100_000)
    client.delete("dir/a")
    changed, created, deleted = next(events), next(events), next(events)
    cancel()
    equal([changed["kv"]["value"], changed["prev_kv"]["value"]], [b"new", encode("old")])
    equal([created["kv"]["key"], len(created["kv"]["value"])], [b"dir/large", 100_000])
    equal([deleted["type"], deleted["kv"]["key"]], ["DELETE", b"dir/a"])
    equal(other.watch_once("dir/a", start_revision=start, filters=["NOPUT"])["type"], "DELETE")
    try:
        raise AssertionError(other.watch_once("silent", timeout=0.1))
    except WatchTimedOut:
        pass


def expiry(client: Etcd3Client, other: Etcd3Client, ttl: int = 2) -> None:
    start = next_revision(client)
    lock = client.lock("abandoned", ttl=ttl)
    try:
        equal(lock.acquire(), True)
    except Etcd3Exception as error:
        # On a busy machine, the lease can expire between its grant and its use.
        if "requested lease not found" not in error.detail_text:
            raise
        expiry(client, other, 2 * ttl)
        return
    equal(other.watch_once(lock.key, start_revision=start, filters=["NOPUT"])["type"], "DELETE")
    equal(other.lock("abandoned").acquire(), True)


def cluster(client: Etcd3Client, _: Etcd3Client) -> None:
    members, status = client.members(), client.status()
    urls = {member["ID"]: member["clientURLs"] for member in members}
    equal(sorted(urls.values()), sorted([f"http://127.0.0.1:{port}"] for port in sys.argv[1:]))
    equal(urls[status["header"]["member_id"]], [f"http://127.0.0.1:{client.port}"])
    assert status["leader"] in urls, status
    assert [int(part) for part in status["version"].split(".")] >= [3, 4], status


def main() -> None:
    clients = [etcd3gw.client(host="127.0.0.1", port=int(port)) for port in sys.argv[1:]]
    for client, other in zip(clients, clients[1:] + clients):
        for test in [keys, transactions, leases, locks, watches, cluster]:
            test(client, other)
            client.delete(b"\0", range_end=encode("\0"))
    expiry(*clients[:2])


try:
    main()
except Exception:
    traceback.print_exc()
    os._exit(1)  # The thread of an open watch would keep the process alive.
