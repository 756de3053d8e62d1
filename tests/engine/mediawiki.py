"""mediawiki.py SITE SITE COMMAND..: two sites of one MediaWiki, on different SQL servers.

While each shell command runs, Chromium edits a page on one site and searches for its new word on the other, in turn.
"""
import itertools
import sys

from browser import browsing, repeat_during

sites, commands = sys.argv[1:3], sys.argv[3:]
edits = itertools.count()


def search(site, word):
    browser.get(f"{site}/index.php?title=Special:Search&fulltext=1&search={word}")
    return browser.find(".searchresults").text


def edit_and_search():
    number = next(edits)
    writer, reader = sites[number % 2], sites[1 - number % 2]
    browser.get(f"{writer}/index.php?title=Growing_cluster&action=edit")
    browser.submit("#wpSave", wpTextbox1=f"This page has the word marker{number}x.")
    assert f"marker{number}x" in browser.find("#mw-content-text").text
    assert "Growing cluster" in search(reader, f"marker{number}x")
    assert "Growing cluster" not in search(reader, f"marker{number - 1}x".replace("-", ""))


with browsing() as browser:
    edit_and_search()
    for command in commands:
        repeat_during(command, edit_and_search)
