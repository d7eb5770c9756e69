"""Runs our solution of the lab `raft-project` as real processes, kills its leader, and reads the election in Jaeger."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from real_nodes import ROOT, TARGET, Cluster, Missing, wait_for

from .real import successor
from .server import Server
from .traces import Trace, require

ALGORITHM = "my-raft"


def built(synod: list[str]) -> str:
    """Starts the project as a student does, solves it, and returns its program."""
    project = TARGET / "jaeger-project" / "project"
    target = TARGET / "jaeger-project" / "target"
    shutil.rmtree(project, ignore_errors=True)
    if subprocess.run([*synod, "lab", "start", "raft-project", str(project)], check=False).returncode != 0:
        raise Missing("a `synod` that can start the lab raft-project")
    shutil.copy(ROOT / "teaching/courses/raft-project/node/solution.rs", project / "src/solution.rs")
    environment = {**os.environ, "CARGO_TARGET_DIR": str(target), "CARGO_BUILD_BUILD_DIR": str(target)}
    build = subprocess.run(["cargo", "build", "--package", "program"], cwd=project, env=environment, check=False)
    require(build.returncode == 0, "the project's program does not build")
    return str(target / "debug" / "program")


def election(server: Server, program: str) -> Trace:
    since = time.time_ns()
    # Long timeouts keep a busy machine from electing by itself.
    options = [f"--otlp={server.otlp}", "--restart-after=8s", "--set=node.election_timeout=2s"]
    with (
        tempfile.TemporaryDirectory(prefix="synod-jaeger-e2e-") as folder,
        Cluster(program, Path(folder), 3, *options, algorithm=ALGORITHM) as cluster,
    ):
        old = cluster.leader()
        require(cluster.run("call", "x=17").returncode == 0, "the leader takes no write")
        os.kill(cluster.pid(old["id"]), signal.SIGKILL)
        new = successor(cluster, old)
        read = cluster.run("call", "x")
        require("17" in read.stdout, f"the new leader answers a read with {read.stdout}{read.stderr}")
        # The killed node boots from its disk, and follows the new leader.
        cluster.leader()
    title = f"term {new['term']:02}: n{new['id']} leads after n{old['id']}"

    def found() -> Trace | None:
        return next((it for it in server.search(ALGORITHM) if it.root.name == title and it.root.start > since), None)

    trace = wait_for(f"the service {ALGORITHM} has `{title}`", found, 10)
    names = [span.name for span in trace.spans]
    require(any(name.endswith(": yes (vote)") for name in names), f"`{title}` shows no vote: {names}")
    return trace
