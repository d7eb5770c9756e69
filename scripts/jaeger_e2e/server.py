"""A Jaeger of version 2 that is up: named, in a container, or built as a Go module and started on loopback."""

import datetime
import json
import os
import shutil
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from .traces import Span, Trace, require, spans_by_trace

ROOT = Path(__file__).resolve().parent.parent.parent
# The same program. As a module it is part of 1.75.0, and has a placeholder instead of the page.
IMAGE = "jaegertracing/jaeger:2.12.0"
PROGRAM = "github.com/jaegertracing/jaeger/cmd/jaeger"
VERSION = "v1.75.0"

CONFIG = """\
service:
  extensions: [jaeger_storage, jaeger_query]
  pipelines:
    traces: {receivers: [otlp], exporters: [jaeger_storage_exporter]}
  telemetry:
    metrics: {level: none}
    logs: {level: error}
extensions:
  jaeger_storage:
    backends:
      memory: {memory: {max_traces: 100000}}
  jaeger_query:
    storage: {traces: memory}
    http: {endpoint: "127.0.0.1:%d"}
    grpc: {endpoint: "127.0.0.1:%d"}
receivers:
  otlp:
    protocols:
      grpc: {endpoint: "127.0.0.1:%d"}
exporters:
  jaeger_storage_exporter: {trace_storage: memory}
"""


class Missing(Exception):
    """Something that this needs; the operator can get it."""


def jaeger():
    named = os.environ.get("JAEGER_URL")
    if named:
        host = urllib.parse.urlsplit(named).hostname
        server = Server(named, os.environ.get("JAEGER_OTLP", f"http://{host}:4317"))
        how = f"JAEGER_URL names {named}, with OTLP at {server.otlp}"
    elif shutil.which("docker") and quietly(["docker", "info"]).returncode == 0:
        server, how = contained(), IMAGE
    else:
        binary = built()
        server, how = started(binary), f"{binary}"
    if not wait_for(server.is_up, bool):
        server.stop()
        raise Missing(f"no Jaeger answers at {server.url} and {server.otlp} ({how})")
    say(f"{how} is up at {server.url}")
    return server


class Server:
    """A Jaeger that is up; `stop` ends what was started for it."""

    def __init__(self, url, otlp, stop=lambda: None):
        self.url, self.otlp, self.stop = url.rstrip("/"), otlp, stop

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def api(self, path, **query):
        asked = f"?{urllib.parse.urlencode(query)}" if query else ""
        with urllib.request.urlopen(f"{self.url}/api/v3/{path}{asked}", timeout=60) as answer:
            return json.load(answer)

    def traces(self, path: str, **query: str) -> list[list[Span]]:
        """Jaeger answers 404 if there are none."""
        try:
            return spans_by_trace(self.api(path, **query))
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return []
            raise

    def trace(self, number):
        found = self.traces(f"traces/{number}")
        require(len(found) == 1, f"Jaeger has no trace {number}")
        return Trace(found[0])

    def search(self, service):
        """What the page's search lists for a service, newest first, and some more."""
        return [Trace(spans) for spans in self.listed(service)]

    def operations(self):
        """The names that each service has."""
        services = self.api("services").get("services", [])
        return {
            service: [o.get("name", "") for o in self.api("operations", service=service)["operations"]]
            for service in services
        }

    def warnings(self, service):
        """What the page warns of in the traces of a service."""
        return {warning for spans in self.listed(service) for span in spans for warning in span.warnings}

    def tagged(self, service: str, key: str, value: str | bool) -> list[list[Span]]:
        """What the page's search lists if one asks for a tag."""
        # Before 2.19, Jaeger ignores the attributes of a query, so the limit must cover all traces of the service.
        found = self.listed(service, {key: value if isinstance(value, str) else json.dumps(value)}, limit=10_000)
        return [
            spans
            for spans in found
            if any(span.service == service and span.attributes.get(key) == value for span in spans)
        ]

    def listed(self, service: str, attributes: dict[str, str] | None = None, limit: int = 1000) -> list[list[Span]]:
        """The spans of each recent trace of a service."""
        now = datetime.datetime.now(datetime.UTC)
        hour = datetime.timedelta(hours=1)
        query = {"query.attributes": json.dumps(attributes)} if attributes else {}
        # Jaeger 2.19 deprecates the second name of each parameter, and earlier versions know only that one.
        for name, old_name, value in (
            ("serviceName", "service_name", service),
            ("startTimeMin", "start_time_min", (now - hour).isoformat()),
            ("startTimeMax", "start_time_max", (now + hour).isoformat()),
            ("searchDepth", "num_traces", str(limit)),
        ):
            query[f"query.{name}"] = query[f"query.{old_name}"] = value
        return self.traces("traces", **query)

    def is_up(self):
        try:
            self.api("services")
        except OSError, ValueError:
            return False
        # The query API may be up before the receiver is.
        host = urllib.parse.urlsplit(self.otlp)
        try:
            socket.create_connection((host.hostname, host.port), timeout=2).close()
        except OSError:
            return False
        return True


def contained():
    page, otlp = free_ports(2)
    publish = ["--publish", f"127.0.0.1:{page}:16686", "--publish", f"127.0.0.1:{otlp}:4317"]
    started = quietly(["docker", "run", "--detach", "--rm", *publish, IMAGE])
    if started.returncode != 0:
        raise Missing(f"docker cannot run {IMAGE}: {started.stderr.strip()}")
    container = started.stdout.strip()
    return Server(
        f"http://127.0.0.1:{page}", f"http://127.0.0.1:{otlp}", lambda: quietly(["docker", "stop", container])
    )


def started(binary):
    ports = free_ports(3)
    config = binary.parent / "jaeger.yaml"
    config.write_text(CONFIG % tuple(ports))
    with open(binary.parent / "jaeger.log", "w") as log:
        process = subprocess.Popen([str(binary), "--config", str(config)], stdout=log, stderr=log)

    def stop():
        process.terminate()
        try:
            process.wait(timeout=10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
        log.close()

    return Server(f"http://127.0.0.1:{ports[0]}", f"http://127.0.0.1:{ports[2]}", stop)


def built():
    """The program, made once for each version."""
    folder = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")) / f"jaeger-{VERSION}"
    binary = folder / "jaeger"
    if binary.exists():
        return binary
    if not shutil.which("go"):
        raise Missing("there is no Jaeger: set JAEGER_URL, or start Docker, or install go")
    folder.mkdir(parents=True, exist_ok=True)
    say(f"building Jaeger as a Go module in {folder}: some minutes, this once")
    (folder / "go.mod").write_text("module synod.invalid/jaeger\n")
    go(folder, "get", "-tool", f"{PROGRAM}@{VERSION}")
    go(folder, "build", "-o", str(binary), PROGRAM)
    return binary


def go(folder, *arguments):
    done = quietly(["go", *arguments], cwd=folder)
    if done.returncode != 0:
        raise Missing(f"`go {' '.join(arguments)}` failed in {folder}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def wait_for(get, is_good, seconds=30):
    """What `get` gives once it is good, or its last word."""
    deadline = time.monotonic() + seconds
    while True:
        value = get()
        if is_good(value) or time.monotonic() > deadline:
            return value
        time.sleep(0.2)


def quietly(command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def say(text):
    print(f"jaeger-e2e: {text}", flush=True)
