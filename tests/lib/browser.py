#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Drive Chromium over its debugging pipe: browser.py URL STEP...

  wait:EXPRESSION    until the JavaScript expression is true, 30 seconds at most
  do:STATEMENT       run it
  key:KEY            press and release a key: "/", "Escape", "Enter", "Tab"
  size:WIDTHxHEIGHT  of the window
  scheme:dark|light  as the system's preference
  shot:FILE          a picture of the window as PNG

Prints what fails and ends with 1: a step, an exception in the page, an error on its console, a breach of its policy.
"""
import base64, json, os, subprocess, sys, tempfile, time


class Browser:
    def __init__(self, profile):
        to_read, to_write = os.pipe(), os.pipe()
        def pipes():
            os.dup2(to_read[0], 103); os.dup2(to_write[1], 104)
            os.dup2(103, 3); os.dup2(104, 4)
        self.process = subprocess.Popen(
            ["chromium", *os.environ.get("BROWSER_FLAGS", "").split(),
             "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars",
             "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-extensions",
             "--remote-debugging-pipe", "--user-data-dir=" + profile, "about:blank"],
            close_fds=False, preexec_fn=pipes, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.close(to_read[0]); os.close(to_write[1])
        self.out, self.inp = os.fdopen(to_read[1], "wb", 0), os.fdopen(to_write[0], "rb", 0)
        self.buffer, self.number, self.session, self.complaints = b"", 0, None, []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in "Page", "Runtime", "Log":
            self.call(domain + ".enable")

    def receive(self):
        while b"\0" not in self.buffer:
            piece = self.inp.read(65536)
            if not piece:
                raise SystemExit("the browser has ended")
            self.buffer += piece
        message, self.buffer = self.buffer.split(b"\0", 1)
        message = json.loads(message)
        if message.get("method") == "Runtime.exceptionThrown":
            details = message["params"]["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        elif message.get("method") == "Log.entryAdded":
            entry = message["params"]["entry"]
            if entry["level"] == "error" and entry["source"] != "network":     # a connection may break: the page goes on
                self.complaints.append(entry["text"])
        return message

    def call(self, method, **params):
        self.number += 1
        message = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        self.out.write(json.dumps(message).encode() + b"\0")
        while True:
            answer = self.receive()
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise SystemExit(f"{method}: {answer['error']['message']}")
                return answer["result"]

    def evaluate(self, expression, fallback=None):
        """Its value; an exception gives the fallback if there is one, else ends the program."""
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in result and fallback is not None:
            return fallback
        if "exceptionDetails" in result:
            raise SystemExit(f"{expression}: {result['exceptionDetails']['exception'].get('description')}")
        return result["result"].get("value")

    def step(self, step):
        kind, _, value = step.partition(":")
        if kind == "wait":
            deadline = time.monotonic() + 180
            while not self.evaluate(value, False):          # the document may not be there yet
                if time.monotonic() > deadline:
                    raise SystemExit(f"not so after three minutes: {value}\nthe page says:\n" +
                                     self.evaluate("document.body.innerText")[:3000])
                time.sleep(0.1)
        elif kind == "do":
            self.evaluate(value)
        elif kind == "key":
            text = {"text": value} if len(value) == 1 else {"text": "\r"} if value == "Enter" else {}
            self.call("Input.dispatchKeyEvent", type="keyDown", key=value, **text)
            self.call("Input.dispatchKeyEvent", type="keyUp", key=value)
        elif kind == "size":
            width, height = map(int, value.split("x"))
            self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
        elif kind == "scheme":
            self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": value}])
        elif kind == "shot":
            with open(value, "wb") as f:
                f.write(base64.b64decode(self.call("Page.captureScreenshot", format="png")["data"]))
        else:
            raise SystemExit(f"no such step: {step}")


def main(url, steps):
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        browser = Browser(profile)
        try:
            browser.call("Page.navigate", url=url)
            for step in steps:
                browser.step(step)
        finally:
            browser.process.terminate()
            browser.process.wait()
    if browser.complaints:
        raise SystemExit("the page complains:\n" + "\n".join(browser.complaints))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
