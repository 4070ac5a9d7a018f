// SPDX-License-Identifier: Apache-2.0
#pragma once

// The dead-letter file. Each failed record is appended as a line of JSON: the error, the position
// in the source, the queue, and the task, or the record if there was no task (its text, in base64
// if it is not UTF-8, and the other fields of a message). At least once: a record that fails again
// after a restart has a second line. An incomplete last line after a crash is kept, and the next
// record begins a new line. The file can be rotated during a run: before each record, it is opened
// again if its path has another inode or it has another size. A rotation between this check and the
// write can lose that record, or leave NUL bytes before it if the file was truncated.
//
// Threading: one thread at a time. Ownership: `files` must outlive it. Failure: a file that
// cannot be opened, written or synced fails the run. Open refuses a file that is not regular, or
// that standard error would overwrite.

#include <functional>
#include <memory>
#include <string>

#include "env/file_system.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/sink/failed_task_handler.h"

namespace sluice::sink_runner {

/// The check with which Open begins. It changes nothing, and accepts a file that is missing.
Status CheckDeadLetterFile(const std::string& path);

/// `record` returns the record that has failed. A line has its content only if there is no task,
/// unless `keeps_records` is set.
std::unique_ptr<sink::DeadLetterQueue> MakeDeadLetterFile(env::FileSystem& files, std::string path,
                                                          std::function<const Record&()> record,
                                                          bool keeps_records = false);

}  // namespace sluice::sink_runner
