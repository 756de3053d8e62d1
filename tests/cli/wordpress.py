#!/usr/bin/env python3
"""wordpress.py SITE COMMAND..: installs a new WordPress in Chromium, and publishes a post in its editor.

The browser then loads the post again and again while each shell command runs, and adds a comment after each.
"""
import os
import subprocess
import sys

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.common.by import By
from selenium.webdriver.support.expected_conditions import element_to_be_clickable
from selenium.webdriver.support.wait import WebDriverWait

PATIENCE = 180
TITLE, TEXT = "Zwei Knoten, später vier", "The cluster grows under this post."

site, *commands = sys.argv[1:]


def start_browser():
    options = webdriver.ChromeOptions()
    for argument in ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync", "--no-proxy-server",
                     "--disable-background-networking", "--disable-component-update", "--disable-dev-shm-usage",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--window-size=1280,900"):
        options.add_argument(argument)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    return webdriver.Chrome(options=options)


def find(selector):
    return WebDriverWait(browser, PATIENCE).until(element_to_be_clickable((By.CSS_SELECTOR, selector)), selector)


def submit(button, **fields):
    for name, value in fields.items():
        browser.execute_script("arguments[0].value = arguments[1]", find("#" + name), value)
    browser.execute_script("window.submitted = true")
    find(button).click()
    WebDriverWait(browser, PATIENCE, ignored_exceptions=[WebDriverException]).until(
        lambda _: browser.execute_script("return !window.submitted && document.readyState == 'complete'"))


def install():
    browser.get(site + "/wp-admin/install.php")
    password = WebDriverWait(browser, PATIENCE).until(lambda _: find("#pass1").get_property("value"))
    submit("#submit", weblog_title="Blog", user_login="ada", admin_email="ada@example.org")
    assert find("h1").text == "Success!"
    browser.get(site + "/wp-login.php")
    submit("#wp-submit", user_login="ada", user_pass=password)


def publish():
    browser.get(site + "/wp-admin/post-new.php")
    find(".edit-post-welcome-guide .components-modal__header button").click()
    find(".editor-post-title__input").send_keys(TITLE + "\n")
    find("p.wp-block-paragraph").send_keys(TEXT)
    find(".editor-post-publish-panel__toggle[aria-disabled=false]").click()
    find(".editor-post-publish-panel .editor-post-publish-button").click()
    return find(".post-publish-panel__postpublish-header a").get_attribute("href")


def check_page(address, texts):
    browser.get(address)
    shown = find("body").text
    assert all(text in shown for text in texts), texts


with start_browser() as browser:
    try:
        install()
        post, texts = publish(), [TITLE, TEXT]
        for command in commands:
            with subprocess.Popen(["bash", "-c", command]) as change:
                while change.poll() is None:
                    check_page(post, texts)
            assert change.returncode == 0, command
            check_page(post, texts)
            texts.append(f"Comment number {len(texts)}")
            submit("#submit", comment=texts[-1])
            check_page(post, texts)
    except Exception:
        print(browser.current_url, browser.find_element(By.TAG_NAME, "body").text, *browser.get_log("browser"), sep="\n")
        raise
