"""Makes gRPC yield to gevent. Otherwise one call that waits stops all renewals."""

import functools
import importlib
import sys

import grpc

# gRPC waits in gevent's pool: in one thread for each short call, and one for all streams and locks
# of a channel. The pool's ten threads would starve renewals. It starts more only on demand.
_THREADS_MAX = 1024


def adapt_to_gevent() -> None:
    """Does nothing unless gevent has replaced threads by greenlets."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        _adapt()


def uncounted(channel: grpc.Channel) -> grpc.Channel:
    """Takes a new channel out of gRPC's count of the channels under gevent.

    While that count is not zero, a thread waits on a static condition variable, to run the plugins
    of call credentials. A forked child lacks the thread, so its exit would wait forever to destroy
    the variable. The library's channels have no such plugins. Close them with `close_uncounted`.
    """
    _count("gevent_decrement_channel_count")
    return channel


def close_uncounted(channel: grpc.Channel) -> None:
    """Closes a channel, and takes back what that subtracts from the count."""
    channel.close()
    _count("gevent_increment_channel_count")


def _count(step: str) -> None:
    """These names are gRPC's private ones, so a version without them is left as it is."""
    core = sys.modules.get("grpc._cython.cygrpc")
    if getattr(core, "g_gevent_activated", False) and hasattr(core, step):
        getattr(core, step)()


@functools.cache
def _adapt() -> None:
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    pool = sys.modules["gevent"].get_hub().threadpool
    pool.maxsize = max(pool.maxsize, _THREADS_MAX)
