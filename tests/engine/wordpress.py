#!/usr/bin/env python3
"""wordpress.py SITE COMMAND..: installs a new WordPress in Chromium, and publishes a post in its editor.

The browser then loads the post again and again while each shell command runs, and adds a comment after each.
"""
import sys

from browser import PATIENCE, browsing, repeat_during
from selenium.webdriver.support.wait import WebDriverWait

TITLE, TEXT = "Zwei Knoten, später vier", "The cluster grows under this post."

site, *commands = sys.argv[1:]


def install():
    browser.get(site + "/wp-admin/install.php")
    password = WebDriverWait(browser, PATIENCE).until(lambda _: find("#pass1").get_property("value"))
    submit("#submit", weblog_title="Blog", user_login="ada", admin_email="ada@example.org")
    assert find("h1").text == "Success!"
    browser.get(site + "/wp-login.php")
    submit("#wp-submit", user_login="ada", user_pass=password)


def open_publish_panel(_):
    """A busy editor can miss a click."""
    if browser.execute_script("return wp.data.select('core/editor').getEditedPostContent()").count(TEXT) == 0:
        return False
    if browser.execute_script("return document.querySelector('.editor-post-publish-panel') !== null"):
        return True
    find(".editor-post-publish-panel__toggle[aria-disabled=false]").click()
    return False


def publish():
    browser.get(site + "/wp-admin/post-new.php")
    find(".edit-post-welcome-guide .components-modal__header button").click()
    find(".editor-post-title__input").send_keys(TITLE + "\n")
    find("p.wp-block-paragraph").send_keys(TEXT)
    WebDriverWait(browser, PATIENCE).until(open_publish_panel)
    find(".editor-post-publish-panel .editor-post-publish-button").click()
    return find(".post-publish-panel__postpublish-header a").get_attribute("href")


def check_page(address, texts):
    browser.get(address)
    shown = find("body").text
    assert all(text in shown for text in texts), texts


with browsing() as browser:
    find, submit = browser.find, browser.submit
    install()
    post, texts = publish(), [TITLE, TEXT]
    for command in commands:
        repeat_during(command, lambda: check_page(post, texts))
        texts.append(f"Comment number {len(texts)}")
        submit("#submit", comment=texts[-1])
        check_page(post, texts)
