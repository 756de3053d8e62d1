"""Returns `lead`: the least and the most seconds by which the host's clock is ahead of the control machine's."""
import time
from typing import Any

from ansible.plugins.action import ActionBase  # type: ignore

READINGS = 3


class ActionModule(ActionBase):  # type: ignore
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        least, most = zip(*(self.read_clock() for _ in range(READINGS)))
        return {**result, "changed": False, "lead": [max(least), min(most)]}

    def read_clock(self) -> tuple[float, float]:
        """Bounds of the host's lead. A slow link widens them, and so never makes a right clock seem wrong."""
        before = time.time()
        answer = self._low_level_execute_command("date +%s.%N", sudoable=False)
        after = time.time()
        reading = float(answer["stdout"].split()[-1])
        return reading - after, reading - before
