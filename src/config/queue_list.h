// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the lists of queues in the configuration file: `queues`, and `queue` of App Engine's
// queue.yaml. Their entries have the same keys, but different defaults.
//
// Threading: one thread. Ownership: the arguments of the constructor must outlive the reader.
// Failure: errors are added to the YamlReader.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/names.h"
#include "config/file_position.h"
#include "config/notes.h"
#include "config/queue_declaration.h"
#include "config/server_options.h"
#include "config/yaml_reader.h"

namespace sluice::config {

inline constexpr std::string_view kQueuesKey = "queues";
inline constexpr std::string_view kAppEngineQueuesKey = "queue";

class QueueListReader {
 public:
  /// `resumes`: the value of queue.yaml's resume_paused_queues.
  QueueListReader(const ServerOptions& options, bool resumes, YamlReader* reader,
                  NoteCollector* notes)
      : options_(options), resumes_(resumes), reader_(*reader), notes_(*notes) {}

  /// `key` is one of the two above, and is at `position`.
  void Read(std::string_view key, const YAML::Node& list, const FilePosition& position);

  /// The valid entries. After App Engine's list, the result has the queue `default`, too.
  std::vector<QueueDeclaration> Finish();

 private:
  void ReadEntry(const YAML::Node& entry, const std::string& path, bool is_app_engine);

  const ServerOptions& options_;
  const bool resumes_;
  YamlReader& reader_;
  NoteCollector& notes_;
  std::optional<FilePosition> app_engine_list_;
  std::map<QueueName, FilePosition> names_;
  std::vector<QueueDeclaration> queues_;
};

}  // namespace sluice::config
