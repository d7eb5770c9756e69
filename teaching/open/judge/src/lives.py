"""Runs the node in the file `sys.argv[1]` from its first line for each `init`. See lives.rs."""

import contextlib
import json
import os
import sys
import types
from collections.abc import Iterator

del sys.argv[0]
path = os.path.realpath(sys.argv[0])
folder = sys.path[0] = os.path.dirname(path)
with open(path, "rb") as source:
    code = compile(source.read(), path, "exec")
stdin = sys.stdin
inits = [stdin.readline()]


def life(init: str) -> Iterator[str]:
    """Yields the input of one life, which ends at the next `init`."""
    yield init
    for line in stdin:
        if '"records":' in line and "records" in json.loads(line)["synod"]:
            inits.append(line)
            return
        yield line


while inits:
    known = set(sys.modules)
    main = sys.modules["__main__"] = types.ModuleType("__main__")
    main.__file__ = path
    sys.stdin = life(inits.pop())
    with contextlib.suppress(SystemExit):
        exec(code, vars(main))  # noqa: S102 (running the node is this script's job)
    # The student's modules may hold state. Those of the library hold none, and are slow to load.
    for name in set(sys.modules) - known:
        is_own = (getattr(sys.modules[name], "__file__", None) or folder).startswith(folder)
        if is_own and not name.startswith("synod_node") and name.partition(".")[0] not in sys.stdlib_module_names:
            del sys.modules[name]
    # A process says hello only once, and the library says it if this variable is set.
    os.environ.pop("SYNOD_MAELSTROM", None)
