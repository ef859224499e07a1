"""Makes gRPC yield to gevent. Otherwise one call that waits stops all renewals."""

import functools
import importlib
import sys

# gRPC waits in gevent's pool: in one thread for each short call, and one for all streams and locks
# of a channel. The pool's ten threads would starve renewals. It starts more only on demand.
_THREADS_MAX = 1024


def adapt_to_gevent() -> None:
    """Does nothing unless gevent has replaced threads by greenlets."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        _adapt()


@functools.cache
def _adapt() -> None:
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    pool = sys.modules["gevent"].get_hub().threadpool
    pool.maxsize = max(pool.maxsize, _THREADS_MAX)
