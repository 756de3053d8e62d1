"""A Chromium that reaches only loopback, for the tests of web applications."""
import contextlib
import os
import subprocess

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.common.by import By
from selenium.webdriver.support.expected_conditions import element_to_be_clickable
from selenium.webdriver.support.wait import WebDriverWait

PATIENCE = 180


class Browser(webdriver.Chrome):
    def __init__(self):
        options = webdriver.ChromeOptions()
        for argument in ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
                         "--no-proxy-server", "--disable-background-networking", "--disable-component-update",
                         "--disable-dev-shm-usage", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                         "--window-size=1280,900"):
            options.add_argument(argument)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")
        super().__init__(options=options)

    def find(self, selector):
        return WebDriverWait(self, PATIENCE).until(element_to_be_clickable((By.CSS_SELECTOR, selector)), selector)

    def submit(self, button, **fields):
        for name, value in fields.items():
            self.execute_script("arguments[0].value = arguments[1]", self.find("#" + name), value)
        self.execute_script("window.submitted = true")
        self.find(button).click()
        WebDriverWait(self, PATIENCE, ignored_exceptions=[WebDriverException]).until(
            lambda _: self.execute_script("return !window.submitted && document.readyState == 'complete'"))


@contextlib.contextmanager
def browsing():
    """Prints the page at which something fails."""
    with Browser() as browser:
        try:
            yield browser
        except Exception:
            print(browser.current_url, browser.find_element(By.TAG_NAME, "body").text, *browser.get_log("browser"), sep="\n")
            raise


def repeat_during(command, action):
    with subprocess.Popen(["bash", "-c", command]) as change:
        while change.poll() is None:
            action()
    assert change.returncode == 0, command
    action()
