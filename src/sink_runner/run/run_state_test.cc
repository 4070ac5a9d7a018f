// SPDX-License-Identifier: Apache-2.0
//
// The limits of the startup guard and the table of endings. sluice_source_sim runs whole runs.

#include "sink_runner/run/run_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::sink_runner::run_state_test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

std::uint64_t Take(RunState& state) {
  return state.Open({.begin = {}, .text = "", .place = "in:1"});
}

void Fail(RunState& state, std::uint64_t number, Fault fault, std::size_t bytes = 0) {
  const bool was_sent = fault != Fault::kMalformed && fault != Fault::kMisfit;
  state.OnFailure(fault, {.id = number,
                          .record = {.begin = {}, .text = std::string(bytes, 'x'), .place = ""},
                          .task = was_sent ? std::optional(TaskTemplate::Task()) : std::nullopt,
                          .cause = sink::Failure(InvalidArgument("why"))});
  state.Verify();
}

TEST(RunState, TheGuardFailsTheRunAtItsLimitOfRefusals) {
  RunState state({.policy = FailurePolicy::kKeep});
  for (int i = 0; i < 99; ++i) Fail(state, Take(state), Fault::kRefused);
  EXPECT_TRUE(state.has_room());
  const std::uint64_t last = Take(state);
  EXPECT_FALSE(state.has_room());
  Fail(state, last, Fault::kRefused);
  EXPECT_EQ(state.phase(), Phase::kAbandoning);
  EXPECT_THAT(std::string(Message(state.error())), HasSubstr("100 records failed"));
  EXPECT_THAT(state.TakeDiscarding(), IsEmpty());
  EXPECT_THAT(state.TakeGivenBack(), SizeIs(100));
}

TEST(RunState, TheGuardFailsTheRunAtItsLimitOfBytes) {
  RunState state({.policy = FailurePolicy::kKeep});
  Fail(state, Take(state), Fault::kMisfit, 31 << 20);
  EXPECT_EQ(state.phase(), Phase::kReading);
  Fail(state, Take(state), Fault::kMisfit, 1 << 20);
  EXPECT_EQ(state.phase(), Phase::kAbandoning);
  EXPECT_THAT(state.TakeDiscarding(), IsEmpty());
}

TEST(RunState, AGuardAtItsLimitWaitsForATaskInFlight) {
  RunState state({.policy = FailurePolicy::kDrop});
  const std::uint64_t good = Take(state);
  Fail(state, Take(state), Fault::kMisfit, 32 << 20);
  state.OnSourceFull();
  EXPECT_FALSE(state.has_room());
  state.OnTask(good);
  EXPECT_EQ(state.phase(), Phase::kReading);
  EXPECT_THAT(state.TakeDiscarding(), SizeIs(1));
}

TEST(RunState, AMalformedRecordIsHeldOnlyBehindAnother) {
  RunState state({.policy = FailurePolicy::kKeep});
  Fail(state, Take(state), Fault::kMalformed);
  EXPECT_EQ(state.held(), 0);
  Fail(state, Take(state), Fault::kMisfit);
  Fail(state, Take(state), Fault::kMalformed);
  EXPECT_EQ(state.held(), 2);
}

TEST(RunState, AtAnyEndingOnlyTheHeldRecordsOfAPipeBecomeDeadLetters) {
  using enum Ending;
  for (const Ending cause : {kEndOfInput, kStop, kFailedSource, kFailedRun}) {
    for (const ReturnCost cost :
         {ReturnCost::kNothing, ReturnCost::kAttempt, ReturnCost::kRecord}) {
      for (const FailurePolicy policy : {FailurePolicy::kDrop, FailurePolicy::kKeep}) {
        RunState state({.policy = policy});
        state.set_return_cost(cost);
        Fail(state, Take(state), Fault::kMisfit);
        state.End(cause, cause >= kFailedSource ? Internal("why") : Status());
        state.End(kEndOfInput);
        state.Verify();
        const bool is_kept = cost == ReturnCost::kRecord && policy == FailurePolicy::kKeep;
        EXPECT_EQ(state.phase(), Phase::kAbandoning);
        EXPECT_THAT(state.TakeDiscarding(), SizeIs(is_kept ? 1 : 0));
        EXPECT_THAT(state.TakeGivenBack(), SizeIs(is_kept ? 0 : 1));
      }
    }
  }
}

TEST(RunState, AHeldRecordThatCannotBeStoredIsReportedBesideTheGuardsError) {
  RunState state({.policy = FailurePolicy::kKeep});
  state.set_return_cost(ReturnCost::kRecord);
  const std::uint64_t number = Take(state);
  Fail(state, number, Fault::kMisfit);
  state.End(Ending::kEndOfInput);
  state.OnNotStored(number, Internal("the disk is full"));
  EXPECT_THAT(std::string(Message(state.error())), testing::ContainsRegex("guard.*disk is full"));
  EXPECT_EQ(state.first_given_back(), "in:1");
}

TEST(RunState, ABadRecordEndsTheDrainOfAPipeButNotOfASubscription) {
  for (const ReturnCost cost : {ReturnCost::kAttempt, ReturnCost::kRecord}) {
    RunState state({});
    state.set_return_cost(cost);
    state.End(Ending::kStop);
    EXPECT_EQ(state.phase(), Phase::kDraining);
    Fail(state, Take(state), Fault::kMisfit);
    EXPECT_EQ(state.phase(), cost == ReturnCost::kRecord ? Phase::kFinishing : Phase::kDraining);
    EXPECT_EQ(state.first_given_back(), "in:1");
  }
}

}  // namespace
}  // namespace sluice::sink_runner::run_state_test
