"""Uses PyPI's rocketmq, which wraps the C++ client, and prints what it observes.

When it has messages pending it prints "pending" and waits for a line, so that the master can be killed.
"""
import collections
import json
import os
import re
import socket
import struct
import sys
import time
from typing import Callable, Counter, Dict, List, Optional, TypeVar

from rocketmq.client import Message, Producer, PullConsumer, PushConsumer, RecvMessage, SendStatus

NAMESRV = os.environ["NAMESRV_ADDR"]
TOPIC = "PyOrders"
PATIENCE_SECONDS = 150
LARGE = "large" + "." * 10_000  # the client compresses it
PROBE = "probe"
CONSUMERS: List[PushConsumer] = []  # one that is collected shuts down
T = TypeVar("T")


def report(what: str, result: object) -> None:
    print(f"= {what}: {result}", flush=True)


def eventually(what: str, attempt: Callable[[], Optional[T]]) -> T:
    """Repeats an attempt while it raises or returns nothing."""
    end, last = time.monotonic() + PATIENCE_SECONDS, None
    while time.monotonic() < end:
        try:
            if result := attempt():
                return result
        except Exception as e:
            last = e
        time.sleep(0.2)
    raise TimeoutError(f"gave up waiting for {what}") from last


def message(body: str, delay_level: int = 0) -> Message:
    m = Message(TOPIC)
    m.set_body(body)
    m.set_tags("tag")
    if delay_level:
        m.set_delay_time_level(delay_level)
    return m


def name(m: RecvMessage) -> str:
    body = m.body.decode()
    return "large" if body == LARGE else body


def call(addr: str, code: int, fields: Dict[str, str]) -> bytes:
    """Sends one request that the client does not offer, and returns the answer's body."""
    host, port = addr.rsplit(":", 1)
    with socket.create_connection((host, int(port)), 20) as s, s.makefile("rb") as answer:
        head = json.dumps(dict(code=code, language="JAVA", version=479, extFields=fields)).encode()
        s.sendall(struct.pack(">II", 4 + len(head), len(head)) + head)
        size, head_size = struct.unpack(">II", answer.read(8))
        header = json.loads(answer.read(head_size))
        if header["code"]:
            raise RuntimeError(header)
        return answer.read(size - 4 - head_size)


def reset(group: str) -> bytes:
    master = re.search(rb'\{"?0"?:"([^"]+)"', call(NAMESRV, 105, dict(topic=TOPIC)))
    assert master
    return call(master[1].decode(), 222, dict(topic=TOPIC, group=group, timestamp="1", isForce="true"))


def consume(group: str, listener: Callable[[RecvMessage], None], orderly: bool = False) -> PushConsumer:
    consumer = PushConsumer(group, orderly=orderly)
    consumer.set_namesrv_addr(NAMESRV)
    consumer.subscribe(TOPIC, listener, "tag")
    consumer.start()
    return consumer


def main() -> None:
    seen: Counter[str] = collections.Counter()
    ordered: Counter[str] = collections.Counter()
    CONSUMERS.append(consume("python", lambda m: seen.update([name(m)])))
    CONSUMERS.append(consume("python-ordered", lambda m: ordered.update([name(m)]), orderly=True))
    producer = Producer("python", timeout=5000)
    producer.set_namesrv_addr(NAMESRV)
    producer.start()

    def both_consume() -> bool:
        producer.send_sync(message(PROBE))
        return PROBE in seen and PROBE in ordered

    eventually("the consumers", both_consume)  # a new group starts at the queue's end, some time after start()
    report("send", SendStatus(producer.send_sync(message("plain")).status).name)
    producer.send_sync(message(LARGE))
    producer.send_orderly(message("orderly"), 1)
    producer.send_oneway(message("oneway"))
    before = {"plain", "large", "orderly", "oneway"}
    eventually("the first messages", lambda: before <= set(seen) and before <= set(ordered))
    producer.send_sync(message("delayed", delay_level=6))

    print("pending", flush=True)
    sys.stdin.readline()
    eventually("a master", lambda: producer.send_sync(message("after")).status == SendStatus.OK)
    everything = before | {"after", "delayed"}
    eventually("all messages", lambda: everything <= set(seen) and everything <= set(ordered))
    report("push consumer", sorted(set(seen) - {PROBE}))
    report("orderly consumer", sorted(set(ordered) - {PROBE}))

    puller = PullConsumer("python-pull")
    puller.set_namesrv_addr(NAMESRV)
    puller.start()
    report("pull consumer", sorted({name(m) for m in puller.pull(TOPIC)} - {PROBE}))

    seen.clear()
    eventually("the reset", lambda: reset("python"))
    eventually("the replay", lambda: everything <= set(seen))
    report("replayed after a reset", sorted(set(seen) - {PROBE}))
    os._exit(0)  # the client can hang while it shuts down


if __name__ == "__main__":
    try:
        main()
    except Exception:
        sys.excepthook(*sys.exc_info())
        os._exit(1)
