"""Print the parameters of public functions, classes and methods as JSON.

Without input: of all in the current folder. With JSON on standard input: of those that it names.
"""

import inspect
import json
import pkgutil
import sys
from importlib import import_module
from pathlib import Path

PACKAGES = ("homelab", "facts", "operations", "deploys", "homelab_tools")


def public_names():
    files = (file for top in PACKAGES for file in Path(top).rglob("*.py"))
    for file in sorted(file for file in files if file.name != "__main__.py"):
        module = ".".join(file.with_suffix("").parts).removesuffix(".__init__")
        for name, value in _public(import_module(module)):
            if getattr(value, "__module__", None) == module:
                yield f"{module}:{name}"
                if inspect.isclass(value):
                    yield from (f"{module}:{name}.{method}" for method, _ in _public(value))


def _public(holder):
    found = ((name, getattr(holder, name, None)) for name in [*vars(holder)] if name[0] != "_")
    return [(name, one) for name, one in found if callable(one) and hasattr(one, "__name__")]


def parameters(name):
    """None if Python does not know them, as for a subclass of tuple."""
    try:
        value = pkgutil.resolve_name(name)
        found = inspect.signature(value).parameters.values()
    except ImportError, AttributeError:
        return "gone"
    except ValueError:
        return None
    if inspect.isclass(value) and inspect.isfunction(type(value).__call__):  # it hides __init__'s
        found = [*inspect.signature(value.__init__).parameters.values()][1:]
    return {
        "ordered": [p.name for p in found if p.kind <= p.POSITIONAL_OR_KEYWORD],
        "named": [p.name for p in found if p.kind == p.KEYWORD_ONLY],
        "required": [
            p.name
            for p in found
            if p.default is p.empty and p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD)
        ],
    }


if __name__ == "__main__":
    names = json.loads(sys.stdin.read() or "null") or public_names()
    print(json.dumps({name: parameters(name) for name in names}))
