"""Types each `synod` command of the README into Wine's cmd, and compares its output with what the README shows.

`scripts/wine readme` starts this with the folder of synod.exe.
"""

import os
import re
import subprocess
import sys
import tempfile
import threading
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from real_nodes import ROOT, Failed, free_ports, wait_for

# The README's commands name these files of the reader's.
FILES = {
    "My.tla": "---- MODULE My ----\nEXTENDS Naturals\nVARIABLE x\nInit == x = 0\nTick == x' = (x + 1) % 3\n"
    "Next == Tick\n====\n",
    "My.cfg": "INIT Init\nNEXT Next\n",
    "run.jsonl": '{"action": "Tick", "state": {"x": 1}}\n',
}
JAEGER = "http://127.0.0.1:4317"
CLUSTER_SECONDS = 40


def main() -> None:
    os.environ["WINEPATH"] = sys.argv[1]
    with tempfile.TemporaryDirectory(prefix="synod é ") as temporary:
        # Some commands write beside the current folder.
        folder = Path(temporary) / "here"
        folder.mkdir()
        os.chdir(folder)
        for name, text in FILES.items():
            Path(name).write_text(text, newline="\r\n")

        try:
            run_all(readme_commands())
        except Failed as failure:
            sys.exit(f"wine: {failure}")
        finally:
            # This ends only the programs of Synod's own WINEPREFIX.
            subprocess.run(["wineserver", "--kill"], check=False)


def readme_commands() -> list[tuple[str, str]]:
    """Returns each command with the output that the README shows below it."""
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    commands = re.findall(r"^\$ (synod .*)\n((?:[^$`\n].*\n)*)", readme, re.MULTILINE)
    for command in re.findall(r"^synod [^#\n]*", readme, re.MULTILINE):
        commands.append((command.strip(), ""))
    for command in re.findall(r"`(synod (?:new|learn)[^`]*)`", readme):
        commands.append((command, ""))

    if len(commands) < 10:
        raise Failed(f"only {len(commands)} commands were found in the README")
    return commands


def run_all(commands: list[tuple[str, str]]) -> None:
    """Servers get free ports in place of the README's, so that no other program is disturbed."""
    cluster = None
    for command, shown in commands:
        print(f"> {command}", flush=True)
        if command.startswith("synod cluster"):
            port = free_ports([0, 1, 2, 100, 101, 102])
            cluster = start(f"{command} --port {port} --for {CLUSTER_SECONDS}s", "cluster.log", "leads term")
        elif command == "synod learn":
            read_course(command)
        elif JAEGER in command:
            with collector() as endpoint:
                run(command.replace(JAEGER, endpoint), shown)
        else:
            run(command, shown)

    if cluster is None or cluster.wait(CLUSTER_SECONDS + 60) != 0:
        raise Failed("no cluster has run and stopped cleanly")
    print(f"wine: the README's {len(commands)} commands work")


def run(command: str, shown: str) -> None:
    result = subprocess.run(in_cmd(command), capture_output=True, encoding="utf-8", timeout=300, check=False)
    if result.returncode != 0:
        raise Failed(f"`{command}` ends with {result.returncode}:\n{result.stdout}{result.stderr}")

    for line in shown.splitlines():
        pattern = ".*".join(re.escape(part) for part in line.split("…"))
        if not re.search(f"^{pattern}$", result.stdout, re.MULTILINE):
            raise Failed(f"`{command}` does not print {line!r}:\n{result.stdout}")


def start(command: str, log: str, ready: str) -> subprocess.Popen[bytes]:
    """Starts a server, and waits until its output has the text `ready`."""
    with open(log, "wb") as file:
        process = subprocess.Popen(in_cmd(command), stdin=subprocess.DEVNULL, stdout=file, stderr=file)

    try:
        wait_for(f"`{command}` prints {ready!r}", lambda: ready in Path(log).read_text(encoding="utf-8"), 120)
    except Failed as failure:
        raise Failed(f"{failure}:\n{Path(log).read_text(encoding='utf-8')}") from None
    return process


def in_cmd(command: str) -> list[str]:
    return ["wine", "cmd", "/c", command]


def read_course(command: str) -> None:
    port = free_ports([0])
    start(f"{command} --no-open --port {port}", "learn.log", f":{port}")

    address = re.findall(r"http://\S+", Path("learn.log").read_text(encoding="utf-8"))[0]
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(address, timeout=60) as page:
        if b"<h1" not in page.read():
            raise Failed(f"{address} is no page of the course")


@contextmanager
def collector() -> Iterator[str]:
    """Stands in for Jaeger with an endpoint of OTLP over HTTP, and fails unless it gets the spans of an election."""
    bodies: list[bytes] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            bodies.append(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response_only(200)
            self.send_header("Content-Type", "application/x-protobuf")
            self.send_header("Content-Length", "0")
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/v1/traces"
        finally:
            server.shutdown()

    if not any(b"election" in body for body in bodies):
        raise Failed("the collector got no span of an election")


if __name__ == "__main__":
    main()
