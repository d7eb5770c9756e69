"""A Chromium without a window, driven over a pipe by the DevTools protocol: no package and no open port."""

import base64
import json
import os
import select
import shutil
import subprocess
import time
from pathlib import Path
from types import TracebackType
from typing import Any, Self

NAMES = ("chromium", "chromium-browser", "google-chrome")
FLAGS = (
    "--headless",
    "--remote-debugging-pipe",
    "--no-first-run",
    "--hide-scrollbars",
    "--disable-background-networking",
)
KEY_CODES = {"Tab": 9, "Enter": 13, " ": 32, "PageDown": 34, "End": 35, "ArrowDown": 40}


class Missing(Exception):
    """Something that this needs; the operator can get it."""


class Wrong(Exception):
    """The page is not as it should be."""


class Browser:
    """One browser with one tab. What the page complains of is in `complaints`."""

    def __init__(self, profile: Path, width: int = 1280, height: int = 800) -> None:
        found = [path for name in NAMES if (path := shutil.which(name))]
        if not found:
            raise Missing(f"none of {', '.join(NAMES)} is installed; on Debian: apt-get install chromium")
        # The browser reads orders from file 3 and answers on file 4.
        orders, self._orders = os.pipe()
        self._answers, answers = os.pipe()
        # Chromium's own sandbox does not start for root, as in a container; the pages are ours.
        flags = [*FLAGS, *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        command = [found[0], *flags, f"--user-data-dir={profile}", f"--window-size={width},{height}", "about:blank"]
        shell = f'exec "$@" 3<&{orders} 4>&{answers}'
        self._process = subprocess.Popen(
            ["bash", "-c", shell, "bash", *command],
            pass_fds=(orders, answers),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        os.close(orders)
        os.close(answers)
        self._profile = profile
        self._text = b""
        self._number = 0
        self._session: str | None = None
        self.complaints: list[str] = []
        pages = [it for it in self.call("Target.getTargets")["targetInfos"] if it["type"] == "page"]
        attached = self.call("Target.attachToTarget", targetId=pages[0]["targetId"], flatten=True)
        self._session = attached["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        # Time of the processor, so that a busy machine makes no page slow.
        self.call("Performance.enable", timeDomain="threadTicks")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, why: BaseException | None, at: TracebackType | None) -> None:
        os.close(self._orders)
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        os.close(self._answers)

    def another(self) -> Browser:
        """Starts a second browser, which stands for another tab or another person."""
        return Browser(self._profile.with_name(f"{self._profile.name}-another"))

    def call(self, method: str, **params: object) -> Any:
        self._number += 1
        order: dict[str, object] = {"id": self._number, "method": method, "params": params}
        if self._session:
            order["sessionId"] = self._session
        os.write(self._orders, json.dumps(order).encode() + b"\0")
        until = time.monotonic() + 300
        while True:
            answer = self._next(until)
            if answer.get("id") == self._number:
                if "error" in answer:
                    raise Wrong(f"{method}: {answer['error']['message']}")
                return answer["result"]

    def _next(self, until: float) -> dict[str, Any]:
        while b"\0" not in self._text:
            if not select.select([self._answers], [], [], max(0.0, until - time.monotonic()))[0]:
                raise Wrong("the browser does not answer")
            more = os.read(self._answers, 1 << 20)
            if not more:
                raise Missing("the browser ended; does it start by hand?")
            self._text += more
        line, self._text = self._text.split(b"\0", 1)
        said: dict[str, Any] = json.loads(line)
        self._note(said)
        return said

    def _note(self, said: dict[str, Any]) -> None:
        params = said.get("params", {})
        match said.get("method"):
            case "Runtime.exceptionThrown":
                details = params["exceptionDetails"]
                self.complaints.append(details.get("exception", {}).get("description", details["text"]))
            case "Runtime.consoleAPICalled" if params["type"] in ("error", "warning", "assert"):
                self.complaints.append(" ".join(str(it.get("value", it)) for it in params["args"]))
            case "Log.entryAdded" if params["entry"]["level"] in ("error", "warning"):
                self.complaints.append(params["entry"]["text"])

    def open(self, page: Path, fragment: str = "") -> None:
        """Opens a film, and waits until it is drawn."""
        # The same address with another fragment would not load the page again.
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=page.resolve().as_uri() + fragment)
        until = time.monotonic() + 300
        while not self.ask("document.documentElement?.dataset.ready === 'yes'"):
            if self.complaints or time.monotonic() > until:
                raise Wrong(f"{page.name} is not drawn: {self.complaints or 'it takes over a minute'}")
            time.sleep(0.05)

    def ask(self, expression: str) -> Any:
        """The value of an expression in the page, after the next frame is drawn if it is a promise of that."""
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise Wrong(f"{expression}: {answer['exceptionDetails']['exception'].get('description')}")
        return answer["result"].get("value")

    def worked_ms(self) -> float:
        """How long the page has kept the processor busy."""
        metrics = self.call("Performance.getMetrics")["metrics"]
        return next(float(it["value"]) * 1000 for it in metrics if it["name"] == "TaskDuration")

    def press(self, *keys: str) -> None:
        for key in keys:
            text = {"text": key} if len(key) == 1 else {"text": "\r"} if key == "Enter" else {}
            # The browser's own handling of a key, such as moving the focus, needs the key's code.
            code = KEY_CODES.get(key, 0)
            self.call("Input.dispatchKeyEvent", type="keyDown", key=key, windowsVirtualKeyCode=code, **text)
            self.call("Input.dispatchKeyEvent", type="keyUp", key=key)

    def click(self, x: float, y: float, count: int = 1) -> None:
        for kind in ("mousePressed", "mouseReleased"):
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)

    def tap(self, x: float, y: float) -> None:
        self.call("Input.dispatchTouchEvent", type="touchStart", touchPoints=[{"x": x, "y": y}])
        self.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])

    def click_on(self, element: str) -> None:
        """Clicks as a person does, so that the focus moves. The element is an expression, and may be in a frame."""
        self.click(*self.centre_of(element))

    def centre_of(self, element: str) -> tuple[float, float]:
        """Scrolls to an element, and returns its place in the window."""
        place = self.ask(
            f"(() => {{ const it = {element}; if (!it.checkVisibility()) return null;"
            "it.scrollIntoView({ block: 'nearest' }); const box = it.getBoundingClientRect();"
            "const frame = it.ownerDocument.defaultView.frameElement?.getBoundingClientRect() ?? { x: 0, y: 0 };"
            "return [frame.x + box.x + box.width / 2, frame.y + box.y + box.height / 2]; })()"
        )
        if place is None:
            raise Wrong(f"{element} is hidden")
        return place[0], place[1]

    def picture(self, path: Path) -> None:
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
