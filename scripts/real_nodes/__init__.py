"""The scripts about real nodes share this: the program, free ports, and a cluster of `synod cluster`."""

import json
import os
import random
import socket
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Self

ROOT = Path(__file__).resolve().parent.parent.parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))


class Missing(Exception):
    """Something that a script needs; the operator can get it."""


class Failed(Exception):
    """A check does not hold."""


def program(given: str | None) -> str:
    """Builds the default release program, unless one is given."""
    return str(Path(given).resolve()) if given else release_build("synod-cli", "synod")


def release_build(package: str, name: str) -> str:
    """Builds a package, and returns the path of its program with this name."""
    build = f"cargo build --release --package {package}"
    if subprocess.run(build.split(), cwd=ROOT, check=False).returncode != 0:
        raise Missing(f"`{build}` failed")
    return str(TARGET / "release" / name)


def built_clients() -> str:
    target = ROOT / "bench" / "target"
    build = ["cargo", "build", "--release", "--quiet", "--package", "synod-bench-nodes", "--target-dir", str(target)]
    if subprocess.run(build, cwd=ROOT / "bench", check=False).returncode != 0:
        raise Missing("the clients in bench/nodes cannot be built")
    return str(target / "release" / "synod-bench-nodes")


def free_ports(offsets: Sequence[int]) -> int:
    """Finds a port from which all these offsets are free, below those that outgoing connections get."""
    for _ in range(100):
        first = random.randrange(10_000, 30_000)
        try:
            for offset in offsets:
                socket.create_server(("127.0.0.1", first + offset)).close()
        except OSError:
            continue
        return first
    raise Missing("loopback has no free ports")


def wait_for[T](what: str, get: Callable[[], T | None], seconds: float = 30) -> T:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if value := get():
            return value
        time.sleep(0.05)
    raise Failed(f"{what}: not within {seconds} s")


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(timeout=20)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


class Cluster:
    """Real nodes under `synod cluster`, in a folder of the caller's."""

    def __init__(self, synod: str, folder: Path, nodes: int, *options: str, algorithm: str = "raft") -> None:
        self.synod, self.folder = synod, folder
        self.port = free_ports([*range(nodes), *range(100, 100 + nodes)])
        command = [synod, "cluster", algorithm, f"--nodes={nodes}", f"--dir={folder}", f"--port={self.port}", *options]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        stop(self.process)

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        command = [self.synod, *words, f"--config={self.folder}"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def nodes(self) -> list[dict[str, Any]]:
        nodes: list[dict[str, Any]] = json.loads(self.run("admin", "status", "--json").stdout or "{}").get("nodes", [])
        return nodes

    def leader(self) -> dict[str, Any]:
        """Waits until all nodes are up and follow one of them, and returns that one."""

        def agreed() -> dict[str, Any] | None:
            nodes = self.nodes()
            leaders = {node["view"]["leader"] if node["up"] else None for node in nodes}
            return next((node for node in nodes if leaders == {node["id"]}), None)

        return wait_for("all nodes follow one leader", agreed)

    def pid(self, node: int) -> int:
        """Looks among the children of our own `synod cluster` only."""
        command = ["pgrep", "-P", str(self.process.pid), "-f", "--", f"--id {node}$"]
        return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
