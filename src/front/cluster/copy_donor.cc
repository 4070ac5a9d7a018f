// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/copy_donor.h"

#include <utility>

#include "base/crc32c.h"
#include "front/errors_grpc.h"
#include "net/grpc_function.h"
#include "sluice/status.h"

namespace sluice::front::cluster {

constexpr Duration kTransferIdleMax = absl::Seconds(30);
constexpr Duration kGrantDelayMax = absl::Seconds(3);
constexpr std::size_t kAwaitedGrantsMax = 100;

class CopyDonor::Call final : public net::GrpcUnaryCall {
 public:
  Call(net::GrpcCall* call, CopyDonor& donor)
      : GrpcUnaryCall(call), donor_(donor), peer_(call->peer().address) {}

 private:
  net::GrpcStatus Parse(std::string_view bytes) override {
    return net::ParseGrpcMessage(bytes, &request_, net::kSmallRequestBytesMax);
  }
  [[nodiscard]] std::size_t ParsedBytes() const override { return request_.SpaceUsedLong(); }
  void Work() override {
    donor_.thread_.Post([this] {
      if (!is_cancelled()) response_ = donor_.Serve(request_, peer_);
      Done();
    });
  }
  void Respond(net::GrpcCall* call) override {
    if (response_.ok()) call->Send(net::ToGrpcPayload(*response_));
    call->Finish(ToGrpcStatus(response_.status()));
  }

  CopyDonor& donor_;
  const std::string peer_;
  wire::CopyRequest request_;
  StatusOr<wire::CopyResponse> response_;
};

class CopyDonor::Method final : public net::GrpcMethod {
 public:
  explicit Method(CopyDonor& donor) : donor_(donor) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new Call(call, donor_); }

 private:
  CopyDonor& donor_;
};

CopyDonor::CopyDonor(Dependencies dependencies) : parts_(std::move(dependencies)) {
  Remove(parts_.dir);
}

std::unique_ptr<net::GrpcMethod> CopyDonor::MakeMethod() { return std::make_unique<Method>(*this); }

StatusOr<wire::CopyResponse> CopyDonor::Serve(const wire::CopyRequest& request,
                                              const std::string& peer) {
  const std::string grant = GrantOf(request.token(), parts_.address);
  const bool is_begin = request.step() == wire::CopyRequest::BEGIN;
  if (is_begin && parts_.take_grant(grant)) return Begin(grant, peer);
  const auto found = transfers_.find(grant);
  if (is_begin || found == transfers_.end()) return Refuse(grant, peer);
  wire::CopyResponse response;
  Transfer& transfer = found->second;
  if (request.step() == wire::CopyRequest::END) {
    Remove(transfers_.extract(found).mapped().dir);
    return response;
  }
  transfer.is_in_use = true;
  SLUICE_ASSIGN_OR_RETURN(*response.mutable_data(),
                          transfer.source->Read(request.file(), request.offset()));
  response.set_checksum(Crc32c(response.data()));
  return response;
}

// A node repeats its request until its grant has arrived through the journal. That is not reported.
Status CopyDonor::Refuse(const std::string& grant, const std::string& peer) {
  Status refusal = absl::PermissionDeniedError("the journal has no current grant for this token");
  if (awaited_grants_.size() >= kAwaitedGrantsMax) {
    parts_.on_refused(peer, refusal);
  } else if (awaited_grants_.insert(grant).second) {
    thread_.PostAfter(kGrantDelayMax, [this, grant, peer, refusal] {
      if (awaited_grants_.erase(grant) > 0) parts_.on_refused(peer, refusal);
    });
  }
  return refusal;
}

StatusOr<wire::CopyResponse> CopyDonor::Begin(const std::string& grant, const std::string& peer) {
  awaited_grants_.erase(grant);
  const std::string dir = env::JoinPath(parts_.dir, std::to_string(++begun_));
  SLUICE_RETURN_IF_ERROR(parts_.files->CreateDirectory(parts_.dir));
  SLUICE_RETURN_IF_ERROR(parts_.write_backup(dir, peer));
  StatusOr<std::unique_ptr<CopySource>> source = OpenFolderCopy(*parts_.files, dir);
  if (!source.ok()) {
    Remove(dir);
    return source.status();
  }
  wire::CopyResponse listing;
  for (const CopySource::File& file : (*source)->files()) {
    wire::CopyResponse::File* const listed = listing.add_files();
    listed->set_name(file.name);
    listed->set_bytes(file.bytes);
  }
  transfers_[grant] = {dir, *std::move(source)};
  ExpireIfIdle(grant);
  return listing;
}

void CopyDonor::ExpireIfIdle(const std::string& grant) {
  const auto found = transfers_.find(grant);
  if (found == transfers_.end()) return;
  if (!std::exchange(found->second.is_in_use, false))
    return Remove(transfers_.extract(found).mapped().dir);
  thread_.PostAfter(kTransferIdleMax, [this, grant] { ExpireIfIdle(grant); });
}

void CopyDonor::Remove(const std::string& dir) const {
  IgnoreError(env::RemoveTree(*parts_.files, dir), "the next start tries again");
}

}  // namespace sluice::front::cluster
