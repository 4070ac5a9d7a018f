# SPDX-License-Identifier: Apache-2.0
"""Declared jobs follow their rule through random edits, pauses, reloads, restarts, crashes and restores."""

import copy
import random
import shutil

import pytest

from calls import run_program
from declared_jobs import File, Model, seeds
from options import BINARY
from server import Server

STEPS = 40


@pytest.mark.parametrize("seed", seeds(2))
def test_a_single_server_has_the_jobs_that_the_rule_gives(seed, tmp_path, request):
    dice, model, file, steps = random.Random(seed), Model(), File(), []
    config, data, backups = tmp_path / "sluice.yaml", tmp_path / "data", []
    file.write(config)
    server = Server(BINARY, data, "--config", config).start()
    request.addfinalizer(server.kill)
    for number in range(STEPS):
        [step] = dice.choices(["pause", "reload", "restart", "crash", "back up", "restore"], [6, 6, 1, 1, 1, 1])
        if step == "pause":
            model.pause_or_resume(server, dice)
        elif step == "back up":
            backups.append((tmp_path / f"backup{number}", copy.deepcopy(model)))
            run_program(BINARY, "backup", backups[-1][0], "--server", server.address)
        elif step == "reload":
            file = file.edited(dice)
            file.reload(server, config)
            model.apply(file)
        else:
            server.stop() if step == "restart" else server.kill()
            if step == "restore" and backups:
                folder, model = copy.deepcopy(dice.choice(backups))
                shutil.rmtree(data)
                run_program(BINARY, "restore", folder, data)
            file = file.edited(dice) if dice.random() < 0.7 else file
            file.write(config)
            server.start()
            model.apply(file)
        steps.append(f"{step}: {file}")
        model.check(server, steps)
