# SPDX-License-Identifier: Apache-2.0
"""Checks that tests notice each condition that the work queue's requests need.

Runs the tests of races without one kind of condition at a time. The tests that are named for it must fail, and with
all conditions they must pass.
"""

import os

from calls import run_program
from options import BUILD

NOTICED_BY = {
    "copy-source-generation": ["RacesTest.ListedKeyThatRanMeanwhileIsNotStarted",
                               "RacesTest.StaleOwnerChangesNothing"],
    "copy-source-metageneration": ["RacesTest.ListedKeyThatWasDelayedMeanwhileIsNotStarted",
                                   "RacesTest.RefreshedKeyIsNotTakenFromItsOwner"],
    "copy-destination-absent": ["RacesTest.QueuedKeyIsNotStartedWhileItRuns"],
    "patch-generation": ["LeaseKeeperTest.RunOfALostKeyIsToldAtOnce"],
    "patch-metageneration": ["RacesTest.ConcurrentMergesBothSurvive"],
    "delete-generation": ["RacesTest.KeyReplacedDuringARequeueStays",
                          "RacesTest.RetriedDeleteOfAClaimSparesANewRequest"],
    "delete-metageneration": ["RacesTest.RequestForALaterTimeIsNotCoveredByTheRun",
                              "RacesTest.RefreshDuringARecoveryKeepsTheRunAndTheQueuedKey"],
}


def passes(binary: str, test: str, dropped: str) -> bool:
    done = run_program(binary, f"--gtest_filter={test}", code=None, env=os.environ | {"SLUICE_DROPPED_CONDITION": dropped})
    assert "Running 1 test " in done.stdout, f"there is no {test}"
    return done.returncode == 0


def test_each_dropped_condition_is_noticed() -> None:
    binary = str(BUILD / "lib/workqueue/workqueue_test")
    for condition, tests in NOTICED_BY.items():
        for test in tests:
            assert passes(binary, test, dropped=""), f"{test} fails with all conditions"
            assert not passes(binary, test, dropped=condition), f"{test} passes without {condition}"
            print(f"{condition}: {test} fails without it")
