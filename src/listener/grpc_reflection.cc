// SPDX-License-Identifier: Apache-2.0
#include "listener/grpc_reflection.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <grpc/reflection/v1/reflection.pb.h>
#include <grpc/reflection/v1alpha/reflection.pb.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/grpc_call.h"
#include "net/grpc_function.h"

namespace sluice::listener {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::DescriptorPool;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;
// The messages of v1alpha are the same on the wire, so those of v1 serve both.
using grpc::reflection::v1::ExtensionRequest;
using Request = grpc::reflection::v1::ServerReflectionRequest;
using Response = grpc::reflection::v1::ServerReflectionResponse;

// The pool of the generated code remembers every unknown name that it is asked for, so what clients
// ask is looked up in a pool of its own, which does not.
class Descriptions {
 public:
  explicit Descriptions(const std::set<std::string>& services) {
    for (const std::string& name : services) {
      const auto* const service = DescriptorPool::generated_pool()->FindServiceByName(name);
      if (service != nullptr) Add(*service->file());
    }
  }

  [[nodiscard]] const DescriptorPool& pool() const { return pool_; }

  /// Adds the file and, after it, all that it imports.
  void Describe(const FileDescriptor& file, Response* response) const {
    std::vector<const FileDescriptor*> files{&file};
    for (std::size_t i = 0; i < files.size(); ++i) {
      response->mutable_file_descriptor_response()->add_file_descriptor_proto(
          serialized_.at(files[i]));
      for (int k = 0; k < files[i]->dependency_count(); ++k) {
        const FileDescriptor* const next = files[i]->dependency(k);
        if (std::find(files.begin(), files.end(), next) == files.end()) files.push_back(next);
      }
    }
  }

 private:
  void Add(const FileDescriptor& file) {
    if (pool_.FindFileByName(file.name()) != nullptr) return;
    for (int i = 0; i < file.dependency_count(); ++i) Add(*file.dependency(i));
    google::protobuf::FileDescriptorProto proto;
    file.CopyTo(&proto);
    const FileDescriptor* const added = pool_.BuildFile(proto);
    SLUICE_CHECK(added != nullptr, "a file of the generated code is valid");
    serialized_.emplace(added, proto.SerializeAsString());
  }

  DescriptorPool pool_;
  std::map<const FileDescriptor*, std::string> serialized_;
};

// What the server tells of itself. Threading: any thread.
class Catalogue {
 public:
  explicit Catalogue(std::set<std::string> services) : services_(std::move(services)) {}

  [[nodiscard]] Response Respond(const Request& request) {
    // Few servers are ever asked.
    std::call_once(once_, [this] { descriptions_ = std::make_unique<Descriptions>(services_); });
    Response response;
    response.set_valid_host(request.host());
    *response.mutable_original_request() = request;
    const DescriptorPool& pool = descriptions_->pool();
    switch (request.message_request_case()) {
      case Request::kFileByFilename:
        AddFile(pool.FindFileByName(request.file_by_filename()), &response);
        break;
      case Request::kFileContainingSymbol:
        AddFile(pool.FindFileContainingSymbol(request.file_containing_symbol()), &response);
        break;
      case Request::kFileContainingExtension:
        AddFile(FileOfExtension(request.file_containing_extension()), &response);
        break;
      case Request::kAllExtensionNumbersOfType:
        AddExtensions(request.all_extension_numbers_of_type(), &response);
        break;
      case Request::kListServices:
        for (const std::string& name : services_) {
          response.mutable_list_services_response()->add_service()->set_name(name);
        }
        break;
      case Request::MESSAGE_REQUEST_NOT_SET:
        SetError(absl::StatusCode::kInvalidArgument, "the request asks for nothing", &response);
        break;
    }
    return response;
  }

 private:
  static void SetError(absl::StatusCode code, std::string_view message, Response* response) {
    response->mutable_error_response()->set_error_code(static_cast<int>(code));
    response->mutable_error_response()->set_error_message(std::string(message));
  }

  void AddFile(const FileDescriptor* file, Response* response) const {
    if (file != nullptr) return descriptions_->Describe(*file, response);
    SetError(absl::StatusCode::kNotFound, "the server has no such file or symbol", response);
  }

  [[nodiscard]] const FileDescriptor* FileOfExtension(const ExtensionRequest& request) const {
    const DescriptorPool& pool = descriptions_->pool();
    const Descriptor* const type = pool.FindMessageTypeByName(request.containing_type());
    if (type == nullptr) return nullptr;
    const FieldDescriptor* const extension =
        pool.FindExtensionByNumber(type, request.extension_number());
    return extension != nullptr ? extension->file() : nullptr;
  }

  void AddExtensions(const std::string& type_name, Response* response) const {
    const Descriptor* const type = descriptions_->pool().FindMessageTypeByName(type_name);
    if (type == nullptr) {
      return SetError(absl::StatusCode::kNotFound, "the server has no such type", response);
    }
    std::vector<const FieldDescriptor*> extensions;
    descriptions_->pool().FindAllExtensions(type, &extensions);
    auto& numbers = *response->mutable_all_extension_numbers_response();
    numbers.set_base_type_name(type_name);
    for (const FieldDescriptor* extension : extensions) {
      numbers.add_extension_number(extension->number());
    }
  }

  const std::set<std::string> services_;
  std::once_flag once_;
  std::unique_ptr<Descriptions> descriptions_;
};

// Sends one response for each request. A response may be a thousand times as large as its
// request, so requests wait while the client does not take the responses.
class ReflectionCall final : public net::GrpcHandler {
 public:
  ReflectionCall(net::GrpcCall* call, Catalogue* catalogue) : call_(call), catalogue_(catalogue) {}

 private:
  static constexpr std::size_t kWaitingBytesMax = std::size_t{64} * 1024;

  void OnMessage(std::string_view message) override {
    Request request;
    const net::GrpcStatus status =
        net::ParseGrpcMessage(message, &request, net::kSmallRequestBytesMax);
    if (status.code != absl::StatusCode::kOk) return End(status);
    if (waiting_.empty() && CanSend()) return Respond(request);
    if (!std::exchange(is_holding_, true)) call_->HoldRequest(kWaitingBytesMax);
    waiting_bytes_ += request.SpaceUsedLong();
    if (waiting_bytes_ > kWaitingBytesMax) {
      return End({absl::StatusCode::kResourceExhausted,
                  "too many requests wait for earlier responses to be read"});
    }
    waiting_.push_back(std::move(request));
  }

  void OnHalfClose() override {
    has_ended_ = true;
    if (waiting_.empty()) End({});
  }

  void OnDrained() override {
    while (!waiting_.empty() && CanSend()) {
      Respond(waiting_.front());
      waiting_.pop_front();
    }
    if (!waiting_.empty()) return;
    waiting_bytes_ = 0;
    if (has_ended_) End({});
  }

  void OnCancel() override { delete this; }

  [[nodiscard]] bool CanSend() const {
    return call_->queued_bytes() < net::Http2Stream::kQueueHighBytes;
  }
  void Respond(const Request& request) {
    call_->Send(net::ToGrpcPayload(catalogue_->Respond(request)));
  }
  void End(const net::GrpcStatus& status) {
    call_->Finish(status);
    delete this;
  }

  net::GrpcCall* const call_;
  Catalogue* const catalogue_;
  std::deque<Request> waiting_;
  std::size_t waiting_bytes_ = 0;  // since none waited
  bool is_holding_ = false;        // accounts for the largest that may wait
  bool has_ended_ = false;
};

class ReflectionMethod final : public net::GrpcMethod {
 public:
  explicit ReflectionMethod(std::shared_ptr<Catalogue> catalogue)
      : catalogue_(std::move(catalogue)) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    return new ReflectionCall(call, catalogue_.get());
  }

 private:
  const std::shared_ptr<Catalogue> catalogue_;  // of both versions
};

}  // namespace

void AddReflection(net::GrpcMethods* methods) {
  // Naming a message of a file links the file, which registers its service.
  const std::array<std::string_view, 2> own{
      grpc::reflection::v1::ServerReflectionRequest::descriptor()->file()->service(0)->full_name(),
      grpc::reflection::v1alpha::ServerReflectionRequest::descriptor()
          ->file()
          ->service(0)
          ->full_name()};
  std::set<std::string> services(own.begin(), own.end());
  for (const std::string_view path : methods->Paths()) {  // "/package.Service/Method"
    services.emplace(path.substr(1, path.rfind('/') - 1));
  }
  const auto catalogue = std::make_shared<Catalogue>(std::move(services));
  for (const std::string_view service : own) {
    methods->Add(fmt::format("/{}/ServerReflectionInfo", service),
                 std::make_unique<ReflectionMethod>(catalogue));
  }
}

}  // namespace sluice::listener
