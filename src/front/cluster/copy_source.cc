// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/copy_source.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <utility>

#include "base/crc32c.h"
#include "base/hmac.h"
#include "engine/recovery/backup.h"
#include "env/sleep.h"
#include "front/cluster/protocol.h"
#include "net/client/grpc_channel.h"
#include "net/grpc_function.h"
#include "net/grpc_message.h"
#include "sluice/status.h"

namespace sluice::front::cluster {
namespace {

constexpr std::uint64_t kCopyChunkBytes = 2u << 20;
// The store also has the signing keys and the state of a shard.
constexpr std::array<std::string_view, 2> kCopiedFolders = {engine::kLogDirName,
                                                            engine::kStoreDirName};

constexpr Duration kCopyBeginTimeout = absl::Minutes(5);  // the donor may be writing another backup
constexpr Duration kCopyReadTimeout = absl::Seconds(30);
constexpr Duration kDonorSilenceMax = absl::Seconds(5);
constexpr std::chrono::seconds kGrantWaitMax{20};
constexpr Duration kCopyPollInterval = absl::Milliseconds(100);

class FolderCopy final : public CopySource {
 public:
  FolderCopy(env::FileSystem& disk, std::string dir) : disk_(disk), dir_(std::move(dir)) {}

  Status Open(bool has_keys) {
    SLUICE_ASSIGN_OR_RETURN(files_, engine::ListBackupFiles(disk_, dir_));
    if (!has_keys && !files_.empty() && files_.back().name == engine::kSigningKeysName)
      files_.pop_back();
    return {};
  }

  [[nodiscard]] const std::vector<File>& files() const override { return files_; }

  StatusOr<std::string> Read(std::size_t file, std::uint64_t offset) override {
    if (file >= files_.size() || offset >= files_[file].bytes) {
      return InvalidArgument("the copy has no byte {} in file {}", offset, file);
    }
    const std::string path = env::JoinPath(dir_, files_[file].name);
    SLUICE_ASSIGN_OR_RETURN(const auto in, disk_.Open(path, env::OpenMode::kRead));
    std::string chunk(std::min(kCopyChunkBytes, files_[file].bytes - offset), '\0');
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t got,
                            in->ReadAt(offset, chunk.size(), chunk.data()));
    if (got < chunk.size()) return Unavailable("{} was truncated while it was read", path);
    return chunk;
  }

 private:
  env::FileSystem& disk_;
  const std::string dir_;
  std::vector<File> files_;
};

class PeerCopy final : public CopySource {
 public:
  PeerCopy(std::shared_ptr<net::LoopThread> loop, net::GrpcChannelOptions options,
           std::string token, const std::atomic<bool>& is_cancelled)
      : channel_(std::move(loop), std::move(options)), is_cancelled_(is_cancelled) {
    request_.set_token(std::move(token));
  }
  ~PeerCopy() override {
    if (files_.empty()) return;
    IgnoreError(Call(wire::CopyRequest::END, kDonorSilenceMax).status(), "an unused copy expires");
  }

  Status Open() {
    const auto deadline = std::chrono::steady_clock::now() + kGrantWaitMax;
    StatusOr<wire::CopyResponse> listing;
    do {
      env::SleepFor(kCopyPollInterval);
      listing = Call(wire::CopyRequest::BEGIN, kCopyBeginTimeout);
    } while (absl::IsPermissionDenied(listing.status()) &&
             std::chrono::steady_clock::now() < deadline);
    if (!listing.ok()) return Unavailable("{}", Message(listing.status()));
    for (const wire::CopyResponse::File& file : listing->files()) {
      if (std::ranges::count(kCopiedFolders, env::ParentPath(file.name())) == 0) {
        return Unavailable("the node has listed a file outside its log and store");
      }
      files_.push_back({file.name(), file.bytes()});
    }
    return {};
  }

  [[nodiscard]] const std::vector<File>& files() const override { return files_; }

  StatusOr<std::string> Read(std::size_t file, std::uint64_t offset) override {
    request_.set_file(file);
    request_.set_offset(offset);
    StatusOr<wire::CopyResponse> chunk = Call(wire::CopyRequest::READ, kCopyReadTimeout);
    if (!chunk.ok()) return Unavailable("{}", Message(chunk.status()));
    if (chunk->data().empty() || Crc32c(chunk->data()) != chunk->checksum()) {
      return Unavailable("{} was damaged in transit", files_[file].name);
    }
    return std::move(*chunk->mutable_data());
  }

 private:
  StatusOr<wire::CopyResponse> Call(wire::CopyRequest::Step step, Duration timeout) {
    if (is_cancelled_) return Unavailable("the server is stopping");
    request_.set_step(step);
    wire::CopyResponse response;
    std::promise<net::GrpcStatus> promise;
    std::future<net::GrpcStatus> done = promise.get_future();
    const auto call =
        channel_.Call({std::string(kCopyPath), timeout}, net::ToGrpcPayload(request_),
                      [&response, promise = std::move(promise)](const net::GrpcStatus& status,
                                                                std::string_view bytes) mutable {
                        promise.set_value(status.code == absl::StatusCode::kOk
                                              ? net::ParseGrpcMessage(bytes, &response)
                                              : status);
                      });
    while (done.wait_for(absl::ToChronoMilliseconds(kCopyPollInterval)) !=
           std::future_status::ready) {
      if (is_cancelled_) call->Cancel();
    }
    const net::GrpcStatus status = done.get();
    if (status.code != absl::StatusCode::kOk) return Status(status.code, status.message);
    return response;
  }

  net::GrpcChannel channel_;
  const std::atomic<bool>& is_cancelled_;
  wire::CopyRequest request_;
  std::vector<File> files_;
};

}  // namespace

StatusOr<std::unique_ptr<CopySource>> OpenFolderCopy(env::FileSystem& files, const std::string& dir,
                                                     bool has_keys) {
  auto copy = std::make_unique<FolderCopy>(files, dir);
  SLUICE_RETURN_IF_ERROR(copy->Open(has_keys));
  return copy;
}

std::string GrantOf(const std::string& token, std::string_view donor) {
  return token.size() == Hmac::kBytes ? Hmac().Of(token, {donor}) : "";
}

StatusOr<std::unique_ptr<CopySource>> OpenPeerCopy(const std::string& donor,
                                                   const NodeSecurity& security, std::string token,
                                                   const std::atomic<bool>& is_cancelled) {
  SLUICE_ASSIGN_OR_RETURN(auto loop, net::LoopThread::Start());
  net::GrpcChannelOptions options{.target = donor,
                                  .connect_timeout = kDonorSilenceMax,
                                  .ping_after = kDonorSilenceMax,
                                  .ping_timeout = kDonorSilenceMax};
  auto copy = std::make_unique<PeerCopy>(std::move(loop), security.AppliedTo(std::move(options)),
                                         std::move(token), is_cancelled);
  SLUICE_RETURN_IF_ERROR(copy->Open());
  return copy;
}

}  // namespace sluice::front::cluster
