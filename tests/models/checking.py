"""Runs models as designed, and without each of their rules. The program's argument is the number of
seeds. It fails if a design goes wrong, or if nothing does without a rule."""
import random
import sys
from typing import Iterable


def check(models: Iterable[tuple[type, Iterable[str]]]) -> None:
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 2000
    failed = False
    for model, rules in models:
        for without in (None, *rules):
            wrong = next((f"seed {seed}: {what}" for seed in range(seeds)
                          if (what := model(random.Random(seed), without).run())), None)
            print(f"without {without}:" if without else f"{model.__name__}, the design:",
                  wrong or "nothing wrong", flush=True)
            failed |= bool(wrong) != bool(without)
    sys.exit(failed)
