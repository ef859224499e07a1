"""A client of the Meridian coordination platform."""

from . import errors
from .client import Client, Leader
from .connection import Tls
from .nodes import Level, Node, Op, Receipt
from .session import Held, Session
from .watch import Event, Watch

__all__ = ["Client", "Event", "Held", "Leader", "Level", "Node", "Op", "Receipt", "Session"]
__all__ += ["Tls", "Watch", "errors"]
