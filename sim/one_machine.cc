// SPDX-License-Identifier: Apache-2.0
#include "sim/one_machine.h"

namespace sluice::sim {
namespace {

class OneMachine final : public Deployment {
 public:
  OneMachine(World& world, const Workloads& workloads)
      : world_(world),
        workloads_(workloads),
        server_(world.loop(), world.random(), world.DrawServerOptions(), world.receivers()) {
    world.set_server(&server_);
    world.machines().push_back(&server_);
    server_.set_on_exit([this] {
      world_.Trace("the process ended after a disk error");
      Restart(true);
    });
  }

  void Start() override {
    const Status status = server_.Start();
    world_.Trace("start: {}", status.ok() ? "ok" : Message(status));
    if (status.ok()) {
      if (crashes_ > 0) {
        for (const auto& workload : workloads_) workload->ServerStarted();
      }
      return;
    }
    // A disk error during recovery fails the start; the operator retries.
    if (is_disk_faulty_) return Restart(true);
    world_.Fail(fmt::format("the server does not start: {}", Message(status)));
  }

  void InjectFault() override {
    if (!server_.is_running()) return;
    Random& random = world_.random();
    // Not with tasks: their checker would attribute the delay to the server.
    if (world_.options().clients == Clients::kMessages && random.OneIn(4)) return Suspend();
    switch (random.Below(server_.options().is_power_cut_survivable ? 5 : 2)) {
      case 0:
      case 1:
        world_.Trace("kill");
        return Restart(false);
      case 2:
        world_.Trace("power cut");
        return Restart(true);
      case 3:
        world_.Trace("power cut within one of the next disk operations");
        is_disk_faulty_ = true;
        return server_.ArmPowerCut(30);
      default:
        world_.Trace("disk fault");
        is_disk_faulty_ = true;
        return server_.ArmDiskFault(
            random.Pick(env::SimOperation::kWrite, env::SimOperation::kSyncData), 20);
    }
  }

  void StopFaults() override {
    if (is_disk_faulty_) Restart(true);
  }

 private:
  void Restart(bool is_power_cut) {
    ++crashes_;
    ++world_.report().counts["crashes"];
    server_.Kill(is_power_cut && server_.options().is_power_cut_survivable);
    world_.DisconnectClients();
    for (const auto& workload : workloads_) workload->ServerCrashed();
    is_disk_faulty_ = false;
    world_.loop().At(world_.now() + world_.random().UpTo(absl::Seconds(2)), [this] {
      if (!server_.is_running() && world_.ok()) Start();
    });
  }

  void Suspend() {
    const Duration span = absl::Seconds(world_.random().Between(10, 60));
    world_.Trace("the machine is suspended for {}", absl::FormatDuration(span));
    ++world_.report().counts["suspends"];
    world_.loop().Suspend(span);
    for (const auto& workload : workloads_) workload->MachineSuspended(span);
  }

  World& world_;
  const Workloads& workloads_;
  SimServer server_;
  int crashes_ = 0;
  bool is_disk_faulty_ = false;
};

}  // namespace

std::unique_ptr<Deployment> MakeOneMachine(World& world, const Workloads& workloads) {
  return std::make_unique<OneMachine>(world, workloads);
}

}  // namespace sluice::sim
