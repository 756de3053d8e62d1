"""blogger.py PASSWORD NAME: publishes and reads posts of a local WordPress without retries, while the file `running` exists.

It prints a line for each request: the time, and then `wrote TITLE`, `read` or `failed REASON`.
"""
import base64
import http.client
import json
import os
import sys
import time
from typing import Any

password, name = sys.argv[1:]
HEADERS = {"Authorization": "Basic " + base64.b64encode(f"ada:{password}".encode()).decode(),
           "Content-Type": "application/json"}


def request(method: str, path: str, body: Any = None) -> Any:
    connection = http.client.HTTPConnection("127.0.0.1", 8080, timeout=120)
    connection.request(method, f"/?rest_route=/wp/v2/posts{path}", body and json.dumps(body), HEADERS)
    answer = connection.getresponse()
    if answer.status >= 300:
        raise ValueError(f"{answer.status} {answer.read()[:200]!r}")
    return json.load(answer)


for number in range(100_000):
    if not os.path.exists("running"):
        break
    title = f"{name}{number}"
    try:
        post = request("POST", "", {"title": title, "content": "text " * 200, "status": "publish"})
        print(time.time(), "wrote", title, flush=True)
        if request("GET", f"/{post['id']}")["title"]["rendered"] != title:
            raise ValueError("another title")
        print(time.time(), "read", flush=True)
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(time.time(), "failed", repr(error), flush=True)
