// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/checkpoint_store.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "env/sync_name.h"
#include "sink_runner/options/sink_settings.h"

namespace sluice::sink_runner {
namespace {

constexpr std::string_view kMagic = "SLUICECP";
constexpr std::uint32_t kVersion = 3;
constexpr std::uint32_t kVersionWithoutChecksums = 2;
constexpr std::uint32_t kVersionWithoutHeld = 1;  // is read, but not written
constexpr std::string_view kPrefix = "checkpoint-";
constexpr std::size_t kIdDigits = 20;
constexpr std::size_t kChecksumBytes = 8;

std::string FileName(std::uint64_t id) { return fmt::format("{}{:020}", kPrefix, id); }

bool IsCheckpointName(std::string_view name) {
  return name.starts_with(kPrefix) && name.size() == kPrefix.size() + kIdDigits;
}

/// The parts of the file before and after the state, which may be too large to copy.
struct Ends {
  std::string head;
  std::string tail;
};

void WriteChecksums(const SourcePosition& position, ByteWriter& out) {
  out.U32(*position.crc);
  out.Varint(position.finished.size());
  for (const FinishedSource& source : position.finished) {
    out.U32(source.index);
    out.U64(source.bytes);
    out.U32(source.crc);
  }
}

void ReadChecksums(ByteReader& in, SourcePosition* position) {
  position->crc = in.U32();
  for (std::uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    position->finished.push_back({.index = in.U32(), .bytes = in.U64(), .crc = in.U32()});
  }
}

Ends EncodeEnds(const Checkpoint& checkpoint) {
  Ends ends;
  ByteWriter head(&ends.head);
  head.Raw(kMagic);
  const bool has_checksums = checkpoint.source.crc.has_value();  // only files have them
  head.U32(has_checksums ? kVersion : kVersionWithoutChecksums);
  head.U64(checkpoint.id);
  head.Bytes(checkpoint.job);
  head.U32(checkpoint.source.source);
  head.U64(checkpoint.source.offset);
  head.U64(checkpoint.source.line);
  head.Bytes(checkpoint.source.held);
  if (has_checksums) WriteChecksums(checkpoint.source, head);
  head.Varint(checkpoint.state.size());
  XXH3_state_t checksum;
  XXH3_INITSTATE(&checksum);
  XXH3_64bits_reset(&checksum);
  XXH3_64bits_update(&checksum, ends.head.data(), ends.head.size());
  XXH3_64bits_update(&checksum, checkpoint.state.data(), checkpoint.state.size());
  ByteWriter(&ends.tail).U64(XXH3_64bits_digest(&checksum));
  return ends;
}

}  // namespace

std::string EncodeCheckpoint(const Checkpoint& checkpoint) {
  const Ends ends = EncodeEnds(checkpoint);
  return ends.head + checkpoint.state + ends.tail;
}

StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.Raw(kMagic.size()) != kMagic) return DataLoss("it is not a checkpoint");
  const std::uint32_t version = reader.U32();
  if (reader.ok() && version > kVersion) {
    return Unimplemented("its format is version {}, but this program supports versions up to {}",
                         version, kVersion);
  }
  if (!reader.ok() || version == 0 || reader.rest().size() < kChecksumBytes) {
    return DataLoss("it is truncated");
  }
  const std::size_t end = bytes.size() - kChecksumBytes;
  ByteReader checksum(bytes.substr(end));
  if (checksum.U64() != XXH3_64bits(bytes.data(), end)) return DataLoss("its checksum is wrong");
  ByteReader fields(
      bytes.substr(kMagic.size() + sizeof(kVersion), end - kMagic.size() - sizeof(kVersion)));
  Checkpoint checkpoint;
  checkpoint.id = fields.U64();
  checkpoint.job = std::string(fields.Bytes());
  checkpoint.source.source = fields.U32();
  checkpoint.source.offset = fields.U64();
  checkpoint.source.line = fields.U64();
  if (version > kVersionWithoutHeld) checkpoint.source.held = std::string(fields.Bytes());
  if (version > kVersionWithoutChecksums) ReadChecksums(fields, &checkpoint.source);
  checkpoint.state = std::string(fields.Bytes());
  if (!fields.done()) return DataLoss("its fields are malformed");
  return checkpoint;
}

std::string JobName(std::string_view queue, const std::vector<std::string>& from) {
  return fmt::format("{} from {}", queue, fmt::join(from, ", "));
}

bool IsJobOfStream(std::string_view job, std::string_view queue) {
  return job == JobName(queue, {"-"}) || job.starts_with(JobName(queue, {"pubsub:"})) ||
         job.starts_with(JobName(queue, {"kafka:"}));
}

Status CheckJob(const Checkpoint& checkpoint, std::string_view job) {
  if (checkpoint.job == job) return {};
  return FailedPrecondition(
      "the checkpoint directory belongs to another run ({}), not to this one ({})", checkpoint.job,
      job);
}

StatusOr<CheckpointStore> CheckpointStore::Open(env::FileSystem& files, std::string dir) {
  const Status made = files.CreateDirectory(dir);
  // FAILED_PRECONDITION is reserved for a lock that is held.
  if (absl::IsFailedPrecondition(made)) return NotFound("{}", Message(made));
  SLUICE_RETURN_IF_ERROR(made);
  auto lock = files.Lock(env::JoinPath(dir, "LOCK"));
  if (absl::IsFailedPrecondition(lock.status())) {
    return FailedPrecondition("the checkpoint directory {} is in use by another run", dir);
  }
  SLUICE_RETURN_IF_ERROR(lock.status());
  SLUICE_RETURN_IF_ERROR(env::SyncNameIfPossible(files, dir));
  // A run that was killed within Publish leaves a checkpoint whose name is not durable yet.
  SLUICE_RETURN_IF_ERROR(files.SyncDirectory(dir));
  return CheckpointStore(files, std::move(dir), *std::move(lock));
}

StatusOr<std::vector<std::string>> CheckpointStore::Names() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> all, files_->List(dir_));
  std::vector<std::string> names;
  for (const std::string& name : all) {
    // Other files are ignored, such as an incomplete checkpoint after a crash.
    if (IsCheckpointName(name)) names.push_back(name);
  }
  return names;
}

StatusOr<std::optional<Checkpoint>> CheckpointStore::Latest() {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, Names());
  if (names.empty()) return std::optional<Checkpoint>();
  const std::string path = env::JoinPath(dir_, names.back());
  const StatusOr<std::string> bytes = env::ReadFile(*files_, path, kCheckpointBytesMax);
  // Peek takes no lock, so a running sink may just have replaced the file.
  if (absl::IsNotFound(bytes.status()) && Names().value_or(names) != names) return Latest();
  SLUICE_RETURN_IF_ERROR(bytes.status());
  StatusOr<Checkpoint> checkpoint = DecodeCheckpoint(*bytes);
  if (!checkpoint.ok()) {
    return WithPrefix(fmt::format("the checkpoint {} cannot be used", path), checkpoint.status());
  }
  if (FileName(checkpoint->id) != names.back()) {
    return DataLoss("the checkpoint {} cannot be used: its content is that of checkpoint {}", path,
                    checkpoint->id);
  }
  return std::optional<Checkpoint>(*std::move(checkpoint));
}

Status CheckpointStore::Save(const Checkpoint& checkpoint) {
  SLUICE_RETURN_IF_ERROR(Write(checkpoint));
  return Publish();
}

Status CheckpointStore::Write(const Checkpoint& checkpoint) {
  const Ends ends = EncodeEnds(checkpoint);
  const std::array<std::string_view, 3> parts{ends.head, checkpoint.state, ends.tail};
  written_ = checkpoint.id;
  return env::WriteDraft(*files_, env::JoinPath(dir_, FileName(written_)), parts);
}

Status CheckpointStore::Publish() {
  SLUICE_RETURN_IF_ERROR(env::PublishDraft(*files_, env::JoinPath(dir_, FileName(written_))));
  return RemoveAllButLatest();
}

Status CheckpointStore::RemoveLeftovers() {
  SLUICE_RETURN_IF_ERROR(RemoveAllButLatest());
  return files_->SyncDirectory(dir_);
}

Status CheckpointStore::RemoveAllButLatest() {
  SLUICE_ASSIGN_OR_RETURN(std::vector<std::string> names, files_->List(dir_));
  const auto latest = std::find_if(names.rbegin(), names.rend(), IsCheckpointName);
  if (latest != names.rend()) names.erase(latest.base() - 1);
  for (const std::string& name : names) {
    const std::string stem = name.substr(0, kPrefix.size() + kIdDigits);
    if (IsCheckpointName(stem) && (name == stem || name == stem + ".new"))
      SLUICE_RETURN_IF_ERROR(files_->Remove(env::JoinPath(dir_, name)));
  }
  return {};
}

}  // namespace sluice::sink_runner
