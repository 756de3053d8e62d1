"""A cluster with one SQL server."""
import re
import shutil
import subprocess
from pathlib import Path

from .places import BIN


class Sandbox:
    def __init__(self, box: Path, nodes: int) -> None:
        self.box, self.nodes, self.socket = box, nodes, ""

    def tool(self, *words: str) -> str:
        command = [str(BIN / "ndb-sandbox"), *words, f"--dir={self.box}"]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def create(self, server_options: str, *parameters: str) -> None:
        self.destroy()
        settings = [f"--set={parameter}" for parameter in ("DataMemory=256M", "MaxNoOfTables=2000", *parameters)]
        if self.nodes == 1:  # two workers, so that a table still has several fragments
            settings.append("--set=MaxNoOfExecutionThreads=4")
        self.tool("start", f"--nodes={self.nodes}", *settings)
        (self.box / "sql").mkdir(mode=0o700, exist_ok=True)
        (self.box / "sql/servers.cnf").write_text(server_options)
        self.tool("add", "--sql-servers=1")
        self.socket = re.findall(r"MYSQL_UNIX_PORT='?([^'\s;]+)", self.tool("env"))[0]
        (self.box / "tmp").mkdir()  # the tests' "../../tmp", from the data directory

    def destroy(self) -> None:
        if (self.box / "config.ini").exists():
            self.tool("destroy")
        shutil.rmtree(self.box, ignore_errors=True)
