"""A trace as Jaeger gives it over its API of version 3: OTLP, as JSON."""

from typing import Any


class Unreadable(Exception):
    """What the run promises is not in Jaeger."""


class Span:
    def __init__(self, service, data, resource):
        self.raw = (resource, data)
        self.service, self.name = service, data["name"]
        self.id, self.trace, self.parent = data["spanId"], data["traceId"], data.get("parentSpanId") or None
        self.start, self.end = int(data["startTimeUnixNano"]), int(data["endTimeUnixNano"])
        self.attributes = {each["key"]: value(each["value"]) for each in data.get("attributes", [])}
        self.links = [(link["traceId"], link["spanId"]) for link in data.get("links", [])]
        self.events = [event["name"] for event in data.get("events", [])]
        self.error = data.get("status", {}).get("message")
        self.warnings = self.attributes.get("@jaeger@warnings", [])

    def __repr__(self):
        return f"{self.service} {self.name!r}"


def spans_by_trace(answer: dict[str, Any]) -> list[list[Span]]:
    """An answer mixes the spans of its traces."""
    by_trace: dict[str, list[Span]] = {}
    for each in answer["result"]["resourceSpans"]:
        service = next(value(a["value"]) for a in each["resource"]["attributes"] if a["key"] == "service.name")
        for span in (span for scope in each["scopeSpans"] for span in scope["spans"]):
            by_trace.setdefault(span["traceId"], []).append(Span(service, span, each["resource"]))
    return list(by_trace.values())


class Trace:
    def __init__(self, spans):
        self.spans = spans
        roots = [span for span in self.spans if span.parent is None]
        require(len(roots) == 1, f"{len(roots)} spans have no parent: {roots}")
        self.root = roots[0]
        for span in self.spans:
            require(not span.warnings, f"Jaeger warns of {span} in {self.root}: {span.warnings}")

    def below(self, parent):
        """In the order in which Jaeger's page shows them."""
        return sorted((span for span in self.spans if span.parent == parent.id), key=lambda span: span.start)


def value(typed):
    """OTLP names the type of a value, and writes whole numbers as texts."""
    ((kind, inner),) = typed.items()
    if kind == "arrayValue":
        return [value(each) for each in inner.get("values", [])]
    return int(inner) if kind == "intValue" else inner


def require(holds, otherwise):
    if not holds:
        raise Unreadable(otherwise)
