"""protection_steps.py SEED STEPS REMOTE SPOOL: random backups, uploads, damage and pruning against a directory.

After each step, the time that `ndb-mgm check` names for the remote is the time that a restore reaches, unless some
damage is newer than the last verification. Pruning never shortens what a restore reaches.
"""
import glob
import json
import os
import random
import subprocess
import sys

SEED, STEPS, REMOTE, SPOOL = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4]
draw = random.Random(SEED)


def tool(*words):
    run = subprocess.run([*map(str, words), "--format=json"], capture_output=True, text=True, timeout=300)
    lines = run.stdout.splitlines()
    if not lines or not lines[-1].startswith("{") or "has only chosen tables" in run.stderr:
        return {"error": {"sentence": run.stderr}}
    return json.loads(lines[-1])


def succeeds(*words):
    answer = tool(*words)
    assert "error" not in answer, answer


def backup(*words):
    return tool("ndb-mgm", "backup", *words, f"--remote={REMOTE}")


def restore(point):
    """The time and the epoch that a restore of all tables reaches, or None."""
    answer = tool("ndb-restore", f"--remote={REMOTE}", f"--to-epoch={point}", "--dry-run", "--quiet")
    return None if "error" in answer else (answer["time_s"], answer["epoch"])


def write():
    succeeds("ndb-mgm", "backup", "archive", "start", "--lag=1", f"--to={SPOOL}", f"--remote={REMOTE}")
    subprocess.run(["ndb-sql", "-e", f"UPDATE t SET n = n + 1 WHERE id = {draw.randint(1, 1000)}"], check=True)
    succeeds("ndb-mgm", "backup", "archive", "stop", f"--to={SPOOL}")


def spoil(pattern):
    files = sorted(glob.glob(f"{REMOTE}/*/{pattern}"))[-3:]
    if not files:
        return
    path, how = draw.choice(files + files[-1:]), draw.choice(["remove", "cut", "overwrite"])
    print("   ", how, os.path.basename(path))
    if how == "remove":
        os.remove(path)
    elif how == "cut":
        os.truncate(path, os.path.getsize(path) // 2)
    else:
        with open(path, "r+b") as file:
            file.seek(os.path.getsize(path) // 3)
            file.write(b'"spoilt')


def prune():
    before = restore("latest")
    backup("prune", f"--keep={draw.randint(1, 2)}")
    assert before is None or restore("latest") == before


def compare():
    points = [p for p in tool("ndb-mgm", "check")["restore_points"] if p["is_remote"]]
    if not points:
        assert restore("latest") is None
        return
    point = points[0]
    assert restore(point["epoch"]) == (point["time_s"], point["epoch"]), (point, restore(point["epoch"]))
    assert restore(point["epoch"] + 1) is None, point


DAMAGE = {"spoil a backup": lambda: spoil("backups/*.tar"), "spoil a manifest": lambda: spoil("backups/*.json"),
          "spoil a segment": lambda: spoil("archive/0*")}
VERIFICATIONS = {"verify": lambda: backup("verify"),
                 "run": lambda: succeeds("ndb-mgm", "backup", "run", "--keep=2", f"--remote={REMOTE}")}
OTHERS = {"write": write, "write again": write, "upload": lambda: backup("start", "--wait"),
          "upload one table": lambda: backup("start", "--wait", "--table=t"), "fetch": lambda: backup("fetch"), "prune": prune}
ALL = DAMAGE | VERIFICATIONS | OTHERS

write()
succeeds("ndb-mgm", "backup", "run", f"--remote={REMOTE}")
has_unseen_damage = False
for _ in range(STEPS):
    name = "verify" if has_unseen_damage and draw.random() < 0.4 else draw.choice(sorted(ALL))
    print(name, flush=True)
    ALL[name]()
    has_unseen_damage = name in DAMAGE or (has_unseen_damage and name not in VERIFICATIONS)
    if not has_unseen_damage:
        compare()
