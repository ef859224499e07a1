"""Takes turns at a lock and counts them, until the configuration says "stop"."""

import os
import threading
import time
import traceback
import uuid

import grpc
from google.rpc.error_details_pb2 import RetryInfo
from grpc_status import rpc_status
from meridian.v1 import coordination_pb2 as pb
from meridian.v1 import coordination_pb2_grpc, recipes_pb2, recipes_pb2_grpc

CONFIG, LOCK, COUNTER = "/global/example/config", "/global/example/lock", "/global/example/turns"
DEADLINE_S = 10
REPEATABLE = {
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.UNKNOWN,
}


class Node:
    def __init__(self, endpoint):
        # Pings end a watch whose node is frozen or cut off.
        pings = [
            ("grpc.keepalive_time_ms", 10_000),
            ("grpc.http2.ping_timeout_ms", 5_000),
            ("grpc.http2.max_pings_without_data", 0),
        ]
        channel = grpc.insecure_channel(endpoint, pings)
        self.tree = coordination_pb2_grpc.CoordinationStub(channel)
        self.recipes = recipes_pb2_grpc.RecipesStub(channel)


nodes = [Node(endpoint) for endpoint in os.environ["MERIDIAN_ENDPOINTS"].split(",")]
current = 0
stopped = threading.Event()


def call(attempt):
    """Repeats a call at one endpoint after the other, starting with the last that worked."""
    global current
    at = current
    while True:
        try:
            answer = attempt(nodes[at])
            current = at
            return answer
        except grpc.RpcError as error:
            if not is_repeatable(error):
                raise
        at = (at + 1) % len(nodes)
        time.sleep(0.1)


def is_repeatable(error):
    if error.code() != grpc.StatusCode.RESOURCE_EXHAUSTED:
        return error.code() in REPEATABLE
    # Overload passes, and comes with a RetryInfo. A full quota or a large value does not.
    status = rpc_status.from_call(error)
    return status is not None and any(it.Is(RetryInfo.DESCRIPTOR) for it in status.details)


def say(line):
    os.write(1, f"python {line}\n".encode())


def configure(data):
    say(f"config {data.decode()}")
    if data == b"stop":
        stopped.set()


def follow_config():
    read = pb.GetRequest(get=pb.Get(path=CONFIG))
    first = call(lambda node: node.tree.Get(read, timeout=DEADLINE_S))
    configure(first.response.node.data)
    watch = pb.Watch(path=CONFIG, kind=pb.WATCH_KIND_PERSISTENT, with_data=True)
    request = pb.WatchRequest(watch=watch, options=pb.CallOptions(token=first.token))

    def follow(node):
        for message in node.tree.Watch(request):
            for event in message.events.events:
                configure(event.data)
            # With this token, the next node goes on where this one stopped.
            request.options.token = message.token

    while True:
        call(follow)


def keep_alive(opened):
    request = recipes_pb2.KeepAliveRequest(session=opened.session)
    third_s = opened.timeout_ms / 3000
    while not stopped.wait(third_s):
        call(lambda node: node.recipes.KeepAlive(request, timeout=third_s / 2))


def take_turn(session):
    lock = recipes_pb2.LockRequest(path=LOCK, session=session)
    token = call(lambda node: node.recipes.Lock(lock, timeout=DEADLINE_S)).fencing_token
    # Do the work here, and pass the token to whatever the lock protects.
    say(f"holds {token}")
    time.sleep(0.05)
    say(f"releases {token}")
    unlock = recipes_pb2.UnlockRequest(path=LOCK, session=session, fencing_token=token)
    call(lambda node: node.recipes.Unlock(unlock, timeout=DEADLINE_S))


def count():
    # Every repetition has the same id, so the turn counts once.
    options = pb.CallOptions(request_id=str(uuid.uuid4()))
    add = recipes_pb2.AddRequest(path=COUNTER, amount=1, options=options)
    say(f"counted {call(lambda node: node.recipes.Add(add, timeout=DEADLINE_S)).value}")


def end_program(failure):
    """Without its session or its configuration, the program must not go on."""
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main():
    threading.excepthook = end_program
    threading.Thread(target=follow_config, daemon=True).start()
    opening = recipes_pb2.OpenSessionRequest(path=LOCK, timeout_ms=30_000)
    opened = call(lambda node: node.recipes.OpenSession(opening, timeout=DEADLINE_S))
    threading.Thread(target=keep_alive, args=[opened], daemon=True).start()
    while not stopped.is_set():
        take_turn(opened.session)
        count()
    closing = recipes_pb2.CloseSessionRequest(session=opened.session)
    call(lambda node: node.recipes.CloseSession(closing, timeout=DEADLINE_S))


main()
