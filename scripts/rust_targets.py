"""Finds or installs a Rust that has the standard library of another target."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# conda-forge lacks these targets for the version that rust-toolchain.toml names, so Cargo must ignore `rust-version`.
CONDA_RUST = "1.96.0"
CONDA_FOLDER = ROOT / "target/rust"


def environment_for(target: str) -> dict[str, str]:
    """Returns an environment in which `cargo` can compile for `target`. rustup is asked first, and then conda-forge."""
    if not (CONDA_FOLDER / "lib/rustlib" / target).exists():
        rustup = ["rustup", "target", "add", target]
        if shutil.which("rustup") and subprocess.run(rustup, cwd=ROOT, check=False).returncode == 0:
            return dict(os.environ)
        if not shutil.which("micromamba"):
            sys.exit(f"`{' '.join(rustup)}` failed, and there is no micromamba; install one of the two")
        subcommand = "install" if (CONDA_FOLDER / "conda-meta").exists() else "create"
        conda = ["micromamba", subcommand, "--yes", "--quiet", "--prefix", str(CONDA_FOLDER), "-c", "conda-forge"]
        conda += [f"rust={CONDA_RUST}", f"rust-std-{target}={CONDA_RUST}"]
        if subprocess.run(conda, check=False).returncode != 0:
            sys.exit(f"this failed: {' '.join(conda)}")
    return environment_with(CONDA_FOLDER)


def environment_with(rust: Path) -> dict[str, str]:
    return {**os.environ, "PATH": f"{rust / 'bin'}{os.pathsep}{os.environ['PATH']}"}
