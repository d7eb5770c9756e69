"""Turns a node's attributes into JSON and back, for the model checker.

A value that JSON lacks becomes an object with one key that starts with `$`. Equal values get equal JSON.
"""

import dataclasses
import enum
import functools
import json
import math
import sys
from collections.abc import Iterable
from typing import Any


class NotJson(Exception):
    """A value has a type that `encode` does not know, or is mutable and shared. The argument names the type."""


def encode(value: Any, seen: set[int] | None = None) -> Any:
    """Returns JSON from which `decode` makes an equal value. `seen` collects the ids of the mutable objects."""
    kind = type(value)
    if kind is float and not math.isfinite(value):
        return {"$float": str(value)}
    if value is None or kind in (bool, int, float, str):
        return value
    seen = set() if seen is None else seen
    # `decode` would make two objects of a shared one, and the checker would then explore another program.
    if kind.__hash__ is None:
        if id(value) in seen:
            raise NotJson(f"shared {kind.__qualname__}")
        seen.add(id(value))
    inner = functools.partial(encode, seen=seen)
    if kind is list:
        return [inner(item) for item in value]
    if kind is tuple:
        return {"$tuple": [inner(item) for item in value]}
    if kind in (set, frozenset):
        return {f"${kind.__name__}": _in_order(inner(item) for item in value)}
    if kind is dict:
        if all(type(key) is str and not key.startswith("$") for key in value):
            return {key: inner(item) for key, item in value.items()}
        return {"$dict": _in_order([inner(key), inner(item)] for key, item in value.items())}
    if "<locals>" not in kind.__qualname__:
        if isinstance(value, enum.Enum):
            return {"$enum": [kind.__module__, kind.__qualname__, encode(value.value)]}
        if dataclasses.is_dataclass(kind):
            fields = {field.name: inner(getattr(value, field.name)) for field in dataclasses.fields(kind)}
            return {"$dataclass": [kind.__module__, kind.__qualname__, fields]}
    raise NotJson(kind.__qualname__)


def decode(value: Any) -> Any:
    """Reverses `encode`."""
    match value:
        case list():
            return [decode(item) for item in value]
        case {"$float": text}:
            return float(text)
        case {"$tuple": items}:
            return tuple(decode(items))
        case {"$set": items}:
            return set(decode(items))
        case {"$frozenset": items}:
            return frozenset(decode(items))
        case {"$dict": pairs}:
            return dict(decode(pairs))
        case {"$enum": [module, name, member]}:
            return _class(module, name)(decode(member))
        case {"$dataclass": [module, name, fields]}:
            instance = object.__new__(_class(module, name))
            for field, item in fields.items():
                object.__setattr__(instance, field, decode(item))
            return instance
        case dict():
            return {key: decode(item) for key, item in value.items()}
    return value


def _in_order(items: Iterable[Any]) -> list[Any]:
    return sorted(items, key=lambda item: json.dumps(item, sort_keys=True))


def _class(module: str, name: str) -> Any:
    return functools.reduce(getattr, name.split("."), sys.modules[module])
