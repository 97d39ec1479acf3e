"""Drives a headless Chromium through the DevTools protocol on a pipe, without further packages."""
import base64
import json
import os
import pathlib
import select
import shutil
import subprocess
import tempfile

BROWSER = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))),
               None)


class Browser:
    """A browser with one tab. `errors` collects the exceptions and complaints of its page."""

    def __init__(self):
        self.profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        # Chromium reads descriptor 3 and writes descriptor 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", BROWSER,
             "--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--no-first-run",
             "--disable-lcd-text", "--disable-background-networking", "--disable-extensions",
             "--remote-debugging-pipe", f"--user-data-dir={self.profile.name}", "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.unread, self.calls, self.session, self.errors, self.loaded = b"", 0, {}, [], False
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")

    def close(self):
        self.process.communicate(b'{"id":0,"method":"Browser.close"}\0', timeout=120)
        self.profile.cleanup()

    def receive(self):
        while b"\0" not in self.unread:
            ready, _, _ = select.select([self.process.stdout], [], [], 180)
            more = ready and os.read(self.process.stdout.fileno(), 1 << 20)
            if not more:
                raise RuntimeError("the browser does not answer")
            self.unread += more
        text, self.unread = self.unread.split(b"\0", 1)
        message = json.loads(text)
        method, about = message.get("method"), message.get("params")
        self.loaded |= method == "Page.loadEventFired"
        if method == "Runtime.exceptionThrown":
            self.errors.append(about["exceptionDetails"].get("exception", {}).get("description"))
        if method == "Log.entryAdded" and about["entry"]["level"] == "error":
            self.errors.append(about["entry"]["text"])
        return message

    def call(self, method, **params):
        self.calls += 1
        request = {"id": self.calls, "method": method, "params": params, **self.session}
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        self.process.stdin.flush()
        while (message := self.receive()).get("id") != self.calls:
            pass
        if "error" in message:
            raise RuntimeError(f"{method}: {message['error']}")
        return message["result"]

    def open(self, path, fragment="", scheme="light", size=(1400, 900)):
        self.call("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1],
                  deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])
        self.loaded, self.errors = False, []
        # The query makes the browser load a page again that differs only in its fragment.
        address = f"{pathlib.Path(path).resolve().as_uri()}?{self.calls}#{fragment}"
        self.call("Page.navigate", url=address)
        while not self.loaded:
            self.receive()
        self.next_frame()

    def evaluate(self, expression):
        """Returns the value of JavaScript, and waits if that is a promise."""
        answer = self.call("Runtime.evaluate", expression=expression, awaitPromise=True,
                           returnByValue=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(f"{answer['result'].get('description')}; before: {self.errors}")
        return answer["result"].get("value")

    def next_frame(self):
        self.evaluate("new Promise(requestAnimationFrame)")

    def key(self, *keys):
        for key in keys:
            code = {"Tab": 9, "Enter": 13, " ": 32}.get(key, 0)
            for kind in ("keyDown", "keyUp"):
                self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code,
                          text=chr(code) if code > 9 else "", modifiers=8 if key.isupper() else 0)
        self.next_frame()

    def mouse(self, x, y, *kinds, **more):
        """The kinds are Moved, Pressed, Released and Wheel."""
        for kind in kinds:
            self.call("Input.dispatchMouseEvent", type=f"mouse{kind}", x=x, y=y, **more)
        self.next_frame()

    def click(self, x, y):
        self.mouse(x, y, "Pressed", "Released", button="left", clickCount=1)

    def screenshot(self):
        """Returns a PNG."""
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])
