"""Compares the verdicts of the built-in engine and of TLC on a folder of specs. scripts/compare-engines starts this."""

import argparse
import json
import os
import signal
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path

VERDICTS = ("holds", "violated")


@dataclass(frozen=True)
class Model:
    """A module with a cfg, and what a manifest of tlaplus/Examples says of it."""

    module: Path
    cfg: Path
    verdict: str | None = None
    states: int | None = None


@dataclass(frozen=True)
class Result:
    """The outcome is a verdict, "no verdict", "timeout" or "defect"."""

    outcome: str
    states: int | None = None
    detail: str = ""


def listed(manifest: Path, most_states: int) -> list[Model]:
    """Returns the models of a manifest that TLC explores as a whole within seconds."""
    models = []
    for module in json.loads(manifest.read_text())["modules"]:
        for model in module["models"]:
            is_small = model["runtime"] <= "00:00:05" and model.get("distinctStates", 0) <= most_states
            if is_small and model["mode"] == "exhaustive search":
                verdict = "holds" if model["result"] == "success" else "violated"
                root = manifest.resolve().parents[2]
                models.append(Model(root / module["path"], root / model["path"], verdict, model.get("distinctStates")))
    return models


def models_in(folder: Path, most_states: int) -> list[Model]:
    """Without manifests, Queue.cfg and Queue.small.cfg are models of Queue.tla."""
    if manifests := sorted(folder.rglob("manifest.json")):
        return [model for manifest in manifests for model in listed(manifest, most_states)]
    models = []
    for cfg in sorted(folder.rglob("*.cfg")):
        module = cfg.with_name(cfg.name.split(".")[0] + ".tla")
        is_above = cfg.parent.name == "models" and not module.is_file()
        models.append(Model(cfg.parent.with_name(module.name) if is_above else module, cfg))
    return [model for model in models if model.module.is_file()]


def check(model: Model, engine: str, seconds: float) -> Result:
    command = [os.environ["SYNOD"], "spec", str(model.module), "--cfg", str(model.cfg), "--engine", engine, "--json"]
    # The session of its own lets a timeout end Java, too.
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True) as process:
        try:
            output, _ = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            return Result("timeout")
    if process.returncode not in (0, 1, 2, 3) or not output:
        return Result("defect", detail=f"exit code {process.returncode}")
    document = json.loads(output)
    if "error" in document:
        return Result("no verdict", detail=document["error"].splitlines()[0])
    if document["holds"]:
        return Result("holds", document["distinct"])
    return Result("violated", detail=document["violated"] or "")


def mistakes(model: Model, built_in: Result, tlc: Result) -> list[str]:
    found = [f"{result.detail} is a defect" for result in (built_in, tlc) if result.outcome == "defect"]
    for name, result in (("the built-in engine", built_in), ("TLC", tlc)):
        if model.verdict and result.outcome in VERDICTS and result.outcome != model.verdict:
            found.append(f"{name} contradicts the manifest")
    # A manifest may come from a newer TLC, which reads what this one cannot.
    is_settled = tlc.outcome in VERDICTS or (tlc.outcome == "no verdict" and not model.verdict)
    if is_settled and built_in.outcome in VERDICTS and built_in.outcome != tlc.outcome:
        found.append("the verdicts differ")
    if built_in.states is not None and {tlc.states, model.states} - {None, built_in.states}:
        found.append("the numbers of states differ")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/compare-engines", description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--most-states", type=int, default=20_000, help="leave out models that a manifest calls larger")
    parser.add_argument("--seconds", type=float, default=120, help="the time for one check")
    parser.add_argument("--keep", type=Path, help="a file that keeps TLC's results between runs; delete it after edits")
    args = parser.parse_args()
    models = models_in(args.folder, args.most_states)
    if not models:
        parser.error(f"{args.folder} has no cfg with its module")
    kept = json.loads(args.keep.read_text()) if args.keep and args.keep.is_file() else {}

    def both(model: Model) -> tuple[Result, Result]:
        known = kept.get(str(model.cfg))
        tlc = Result(**known) if known else check(model, "tlc", args.seconds)
        return check(model, "tla-checker", args.seconds), tlc

    counts: dict[str, Counter[str]] = {"built-in": Counter(), "TLC": Counter(), "either": Counter()}
    wrong = compared = 0
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for model, (built_in, tlc) in zip(models, pool.map(both, models), strict=True):
            print(os.path.relpath(model.cfg, args.folder))
            for name, result in (("built-in", built_in), ("TLC", tlc)):
                counts[name][result.outcome] += 1
                print(f"  {name:8}  {result.outcome}  {result.detail if result.states is None else result.states}")
            counts["either"][(built_in if built_in.outcome in VERDICTS else tlc).outcome] += 1
            if built_in.outcome in VERDICTS:
                if tlc.outcome in VERDICTS:
                    compared += 1
                else:
                    print("  UNCONFIRMED: only the built-in engine has a verdict")
            if found := mistakes(model, built_in, tlc):
                wrong += 1
                print(f"  WRONG: {'; '.join(found)}")
            sys.stdout.flush()
            if args.keep and tlc.outcome not in ("timeout", "defect"):
                kept[str(model.cfg)] = asdict(tlc)
                args.keep.write_text(json.dumps(kept))
    for name, count in counts.items():
        print(f"{name}: " + ", ".join(f"{number} {outcome}" for outcome, number in sorted(count.items())))
    print(f"{len(models)} models, {compared} with a verdict of both engines, {wrong} wrong")
    return int(wrong > 0 or compared == 0)


if __name__ == "__main__":
    sys.exit(main())
