// SPDX-License-Identifier: Apache-2.0
//
// Creates exactly one task for each line of a file, however often it is killed and started again.
// Restart it within 54 minutes: then uncommitted tasks expire, because the queue may soon forget
// their names. Between runs, you may append whole lines to the file, but not change it otherwise.
// Do not run it while another program writes the file: a half-written line would become a task.
//
// Usage: send_orders_once SERVER QUEUE URL FILE FOLDER
// FOLDER must exist. It keeps the progress, so use one for each file and queue.
#include <fcntl.h>
#include <sluice/sink/cloud_tasks_sink.h>
#include <sluice/sink/http_target.h>
#include <sluice/sink/staged/committable_collector.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <vector>

using namespace sluice;
using Sink = sink::CloudTasksSink<std::string>;

constexpr int kBatchTasks = 500;  // 64 MiB can be staged, and a task has at most 100 kB

// The hash reveals an input that has changed, and damage to the saved position.
struct Position {
  std::uint64_t lines = 0;
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a

  bool Read(std::istream& input, std::string& line) {
    if (!std::getline(input, line)) return false;
    for (const unsigned char byte : line + '\n') hash = (hash ^ byte) * 0x100000001b3;
    ++lines;
    return true;
  }
  bool operator==(const Position&) const = default;
};

struct Checkpoint {
  Position position;  // after the staged tasks
  std::vector<sink::Envelope> staged;
};

bool Sync(const std::string& path) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool is_synced = fsync(file) == 0;
  return close(file) == 0 && is_synced;
}

// Even a power cut leaves either the old checkpoint or the new one.
Status Save(const std::string& folder, const Checkpoint& checkpoint) {
  std::string batch;
  SLUICE_RETURN_IF_ERROR(sink::EncodeBatch(checkpoint.staged, &batch));
  const std::string path = folder + "/checkpoint";
  const std::string temporary = path + ".new";
  std::ofstream file(temporary, std::ios::binary);
  file << checkpoint.position.lines << ' ' << checkpoint.position.hash << '\n' << batch;
  file.close();
  if (file && Sync(temporary) && std::rename(temporary.c_str(), path.c_str()) == 0 && Sync(folder))
    return {};
  return Internal("cannot save {}", path);
}

StatusOr<Checkpoint> Load(const std::string& folder) {
  const std::string path = folder + "/checkpoint";
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return Checkpoint();  // the first run
  std::ifstream file(path, std::ios::binary);
  Position position;
  const bool has_position = file >> position.lines >> position.hash && file.get() == '\n';
  const auto staged = sink::DecodeBatch(std::string(std::istreambuf_iterator<char>(file), {}));
  if (!has_position || !staged.ok()) return DataLoss("{} is damaged or unreadable", path);
  return Checkpoint{position, *staged};
}

Status SendOrders(const Sink& orders, std::istream& input, const std::string& folder) {
  const sink::SinkClient client = sink::MakeClient(orders.settings());
  // The writer stages tasks, and the committer creates them. Each needs metrics of its own, and a
  // mailbox through which results reach this thread.
  sink::MetricRegistry writer_metrics;
  sink::MetricRegistry committer_metrics;
  const auto host = [](sink::MetricRegistry& metrics) {
    return sink::HostServices{std::make_shared<sink::ThreadMailbox>(), &metrics};
  };
  SLUICE_ASSIGN_OR_RETURN(auto writer, orders.OpenWriter(host(writer_metrics), client));
  SLUICE_ASSIGN_OR_RETURN(auto committer, orders.OpenCommitter(host(committer_metrics), client));

  SLUICE_ASSIGN_OR_RETURN(Checkpoint checkpoint, Load(folder));
  std::string order;
  Position position;
  while (position.lines < checkpoint.position.lines && position.Read(input, order)) {
  }
  if (position != checkpoint.position)
    return FailedPrecondition("the input has changed, or the checkpoint in {} is damaged", folder);
  while (true) {
    // Save first, so that a restart commits the same names. Then clear the tasks from the file,
    // where they would expire.
    SLUICE_RETURN_IF_ERROR(Save(folder, checkpoint));
    SLUICE_RETURN_IF_ERROR(sink::CommitBatch(checkpoint.staged, *committer));
    SLUICE_RETURN_IF_ERROR(Save(folder, {position, {}}));
    if (!input) break;

    for (int n = 0; n < kBatchTasks && position.Read(input, order); ++n) {
      const Status status = writer->Write(Sink::Erase(order));  // Erase hides the record's type
      if (!status.ok()) return InvalidArgument("line {}: {}", position.lines, Message(status));
    }
    checkpoint.position = position;
    SLUICE_RETURN_IF_ERROR(writer->Flush(/*end_of_input=*/!input));
    SLUICE_ASSIGN_OR_RETURN(checkpoint.staged, writer->PrepareCommit());
  }
  if (!input.eof()) return Internal("cannot read the input to its end");
  SLUICE_RETURN_IF_ERROR(writer->Close());
  return committer->Close();
}

Status Run(const char* server, const char* queue_id, const char* url, const char* file,
           const std::string& folder) {
  std::ifstream input(file);
  if (!input) return NotFound("cannot open {}", file);
  // Two runs at once would both create the tasks. The lock ends with the process.
  if (flock(open(folder.c_str(), O_DIRECTORY | O_CLOEXEC), LOCK_EX | LOCK_NB) != 0)
    return FailedPrecondition("the folder {} is missing, or another run uses it", folder);

  SLUICE_ASSIGN_OR_RETURN(auto queue, sink::QueueDestination::Of("local", "local", queue_id));
  auto target = sink::HttpTarget::To(url).WithBody([](const std::string& order) { return order; });
  auto builder = Sink::Builder().endpoint(server).queue(queue).serializer(target);
  SLUICE_ASSIGN_OR_RETURN(
      auto orders, builder.delivery_guarantee(sink::DeliveryGuarantee::kExactlyOnce).Build());
  return SendOrders(orders, input, folder);
}

int main(int argc, char** argv) {
  if (argc != 6) {
    std::cerr << "usage: send_orders_once SERVER QUEUE URL FILE FOLDER\n";
    return 2;
  }
  const Status status = Run(argv[1], argv[2], argv[3], argv[4], argv[5]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
