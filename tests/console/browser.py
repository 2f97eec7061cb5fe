"""The console of a node, open in headless Chromium."""

import contextlib
import json
import os
import shutil
import threading

import trio
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys
from trio_websocket import open_websocket_url

from kindred import wait_until

FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--disable-dev-shm-usage",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")


def origin(server):
    return f"http://127.0.0.1:{server.port + 300}"


class Console:
    """`with Console(server) as console:`. At the end it checks that the page had no errors, broke
    no rule of its Content-Security-Policy, and asked no other address for anything."""

    def __init__(self, server, view="overview", login=None):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in FLAGS + (("--no-sandbox",) if os.geteuid() == 0 else ()):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.origin = origin(server)
        self.address = self.origin.replace("//", f"//{login}@") if login else self.origin
        self.view = view

    def __enter__(self):
        try:
            self.resize(1440, 900)
            self.go(self.view)
        except BaseException:
            self.driver.quit()
            raise
        return self

    def __exit__(self, failure, *_):
        try:
            errors = [entry["message"] for entry in self.driver.get_log("browser")
                      if entry["level"] == "SEVERE" and entry["source"] != "network"]
            assert not errors, errors
            if failure is None:
                asked = {url.replace(self.address, self.origin) for url in self._requested()}
                assert f"{self.origin}/console/main.js" in asked, asked
                assert all(url.startswith((f"{self.origin}/", "data:")) for url in asked), asked
        finally:
            self.driver.quit()

    def _requested(self):
        events = [json.loads(entry["message"])["message"] for entry in self.driver.get_log("performance")]
        return [event["params"]["request"]["url"] for event in events
                if event["method"] == "Network.requestWillBeSent"
                and event["params"]["documentURL"].startswith("http")]

    def go(self, view):
        self.driver.get(f"{self.address}/#{view}")

    def resize(self, width, height):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def evaluate(self, expression, *arguments):
        return self.driver.execute_script(f"return {expression}", *arguments)

    def texts(self, selector):
        """Of the visible elements that match."""
        return self.evaluate("[...document.querySelectorAll(arguments[0])]"
                             ".filter((each) => each.checkVisibility()).map((each) => each.innerText)",
                             selector)

    def wait_for(self, selector, wanted, seconds=20):
        """`wanted` is the list of their texts, or a test of that list."""
        fits = wanted if callable(wanted) else lambda texts: texts == wanted
        try:
            wait_until(lambda: fits(self.texts(selector)), seconds, selector)
        except AssertionError as error:
            raise AssertionError(f"{error}; it shows {self.texts(selector)}") from None

    def find(self, selector):
        return wait_until(lambda: self.driver.find_elements("css selector", selector), 20, selector)[0]

    def type(self, selector, text):
        self.find(selector).clear()
        self.find(selector).send_keys(text)

    def press(self, selector):
        """With the keyboard."""
        self.find(selector).send_keys(Keys.ENTER)

    def has_focus(self, selector):
        return self.evaluate("document.activeElement.matches(arguments[0])", selector)

    def facts(self, selector):
        """A list of terms, as a dictionary."""
        texts = self.texts(f"{selector} :is(dt, dd)")
        return dict(zip(texts[::2], texts[1::2]))

    @contextlib.contextmanager
    def answering_logins(self, answer):
        """Reloads the page, and fills in each login dialog with `answer()`: the default user's
        password, or None to cancel. WebDriver cannot see that dialog, so this uses DevTools."""
        debugger = self.driver.capabilities["goog:chromeOptions"]["debuggerAddress"]
        url = f"ws://127.0.0.1:{debugger.rpartition(':')[2]}/devtools/page/{self.driver.current_window_handle}"
        has_begun, has_ended = threading.Event(), threading.Event()

        async def serve():
            async with open_websocket_url(url) as socket:
                async def send(method, **params):
                    await socket.send_message(json.dumps({"id": 1, "method": method, "params": params}))

                await send("Fetch.enable", handleAuthRequests=True)
                while not has_ended.is_set():
                    event = {}
                    with trio.move_on_after(0.2):
                        event = json.loads(await socket.get_message())
                        has_begun.set()
                    if event.get("method") == "Fetch.requestPaused":
                        await send("Fetch.continueRequest", requestId=event["params"]["requestId"])
                    elif event.get("method") == "Fetch.authRequired":
                        password = answer()
                        response = ({"response": "CancelAuth"} if password is None else
                                    {"response": "ProvideCredentials", "username": "default", "password": password})
                        await send("Fetch.continueWithAuth", requestId=event["params"]["requestId"],
                                   authChallengeResponse=response)

        thread = threading.Thread(target=trio.run, args=(serve,))
        thread.start()
        try:
            wait_until(has_begun.is_set, 20, "DevTools answers")
            self.driver.refresh()
            yield
        finally:
            has_ended.set()
            thread.join()

    def lines(self, chart):
        """The values that a chart draws, by node; None is a gap."""
        return self.evaluate("Object.fromEntries(Chart.getChart(arguments[0]).data.datasets.map("
                             "(set) => [set.label, set.data.map((point) => point.y)]))", f"chart-{chart}")
