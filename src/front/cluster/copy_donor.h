// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves backups to the nodes that need a copy of the data. The secret of the nodes does not permit
// this, because old backups contain it. A caller needs a token whose grant it has just written to
// the journal, and each token is good for one copy.
//
// Threading: any thread; the work has a thread of its own.
// Ownership: the dependencies outlive it, and it outlives the server that has its method.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "env/thread_pool.h"
#include "front/cluster/copy_source.h"
#include "front/cluster/protocol.h"
#include "net/grpc_handler.h"

namespace sluice::front::cluster {

class CopyDonor {
 public:
  struct Dependencies {
    std::string address;  // of this node
    env::FileSystem* files = nullptr;
    std::string dir;  // for the backups, which mostly consist of hard links; it is emptied
    std::function<bool(const std::string& grant)> take_grant;
    std::function<Status(const std::string& dir, const std::string& peer)> write_backup;
    std::function<void(const std::string& peer, const Status& refusal)> on_refused;
  };

  explicit CopyDonor(Dependencies dependencies);

  /// The method for kCopyPath.
  [[nodiscard]] std::unique_ptr<net::GrpcMethod> MakeMethod();

 private:
  class Call;
  class Method;
  struct Transfer {
    std::string dir;
    std::unique_ptr<CopySource> source;
    bool is_in_use = true;  // since the last call of ExpireIfIdle
  };

  StatusOr<wire::CopyResponse> Serve(const wire::CopyRequest& request, const std::string& peer);
  StatusOr<wire::CopyResponse> Begin(const std::string& grant, const std::string& peer);
  Status Refuse(const std::string& grant, const std::string& peer);
  void ExpireIfIdle(const std::string& grant);
  void Remove(const std::string& dir) const;

  const Dependencies parts_;
  std::map<std::string, Transfer> transfers_;  // by grant
  std::set<std::string> awaited_grants_;
  std::uint64_t begun_ = 0;
  env::ThreadPool thread_{{.name = "copy-donor"}};
};

}  // namespace sluice::front::cluster
