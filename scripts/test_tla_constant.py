import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parent


class TlaConstant(unittest.TestCase):
    def test_only_the_cfgs_that_need_the_constant_get_it_once(self):
        with tempfile.TemporaryDirectory() as temporary:
            raft = shutil.copytree(SCRIPTS.parent / "tla/raft", Path(temporary) / "raft")
            spec = raft / "RaftState.tla"
            command = [sys.executable, SCRIPTS / "tla-constant", spec, "MaxBatch = 2"]
            self.assertIn(b"declares no constant", subprocess.run(command, capture_output=True, check=False).stderr)
            spec.write_text(spec.read_text().replace("CONSTANTS\n", "CONSTANTS\n    MaxBatch, \\* new\n"))
            for _ in range(2):
                subprocess.run(command, capture_output=True, check=True)
            counts = {cfg.name: cfg.read_text().count("MaxBatch = 2") for cfg in raft.rglob("*.cfg")}
            self.assertEqual(counts["FullRaftTrace.follow.cfg"], 1)
            for cfg in raft.rglob("MC*.cfg"):
                self.assertEqual(counts[cfg.name], int("SlowDisks" in cfg.read_text()), cfg.name)
