"""Runs the module host_survey, and adds the host's clock, which only the control machine can compare."""
import time
from typing import Any

from ansible.plugins.action import ActionBase  # type: ignore

READINGS = 3


class ActionModule(ActionBase):  # type: ignore
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        result.update(self._execute_module(task_vars=task_vars))
        self._remove_tmp_path(self._connection._shell.tmpdir)
        if not result.get("failed"):
            least, most = zip(*(self.read_clock() for _ in range(READINGS)))
            result["clock"] = [max(least), min(most)]
        return result

    def read_clock(self) -> tuple[float, float]:
        """Bounds of the host's lead. A slow link widens them, and so never makes a right clock seem wrong."""
        before = time.time()
        answer = self._low_level_execute_command("date +%s.%N", sudoable=False)
        after = time.time()
        reading = float(answer["stdout"].split()[-1])
        return reading - after, reading - before
