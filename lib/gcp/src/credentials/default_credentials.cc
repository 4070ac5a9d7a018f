// SPDX-License-Identifier: Apache-2.0
#include "default_credentials.h"

#include <cstdint>
#include <cstdlib>
#include <memory>

#include "metadata_server.h"

namespace sluice::gcp {
namespace {

constexpr const char* kProductNameFile = "/sys/class/dmi/id/product_name";
constexpr std::uint64_t kProductNameBytesMax = 4096;

bool IsGoogleCloud(const Variables& variables, env::FileSystem& files) {
  for (const char* const name :
       {"K_SERVICE", "CLOUD_RUN_JOB", "CLOUD_RUN_WORKER_POOL", "FUNCTION_NAME", "GAE_ENV"}) {
    if (!variables(name).empty()) return true;
  }
  const StatusOr<std::string> product =
      env::ReadFile(files, kProductNameFile, kProductNameBytesMax);
  return product.ok() && product->starts_with("Google");
}

}  // namespace

std::string VariableOfProcess(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the variables
  const char* const value = std::getenv(name);  // tidy: allow(banned-call) see the header
  return value == nullptr ? "" : value;
}

CredentialsEnvironment CredentialsEnvironment::Read(const Variables& variables,
                                                    env::FileSystem& files) {
  CredentialsEnvironment environment{
      .application_credentials = variables("GOOGLE_APPLICATION_CREDENTIALS"),
      .gcloud_file = {},
      .metadata_host = variables("GCE_METADATA_HOST"),
      .quota_project = variables("GOOGLE_CLOUD_QUOTA_PROJECT")};
  std::string folder = variables("CLOUDSDK_CONFIG");
  if (const std::string home = variables("HOME"); folder.empty() && !home.empty()) {
    folder = env::JoinPath(home, ".config/gcloud");
  }
  if (!folder.empty()) {
    environment.gcloud_file = env::JoinPath(folder, "application_default_credentials.json");
  }
  // The former name, which Google's libraries still read.
  if (environment.metadata_host.empty()) environment.metadata_host = variables("GCE_METADATA_ROOT");
  if (environment.metadata_host.empty() && IsGoogleCloud(variables, files)) {
    environment.metadata_host = kMetadataHost;
  }
  return environment;
}

StatusOr<FoundCredentials> FindDefaultCredentials(const CredentialsEnvironment& environment,
                                                  const ProviderContext& context) {
  FoundCredentials found;
  if (!environment.application_credentials.empty()) {
    SLUICE_ASSIGN_OR_RETURN(found,
                            ReadCredentialsFile(environment.application_credentials, context));
  } else if (!environment.gcloud_file.empty() &&
             context.files->Stat(environment.gcloud_file).ok()) {
    SLUICE_ASSIGN_OR_RETURN(found, ReadCredentialsFile(environment.gcloud_file, context));
  } else if (!environment.metadata_host.empty()) {
    found.provider = std::make_shared<MetadataServerTokens>(context.http, context.clock,
                                                            environment.metadata_host);
  } else {
    return FailedPrecondition(
        "no application default credentials: set GOOGLE_APPLICATION_CREDENTIALS, log in with "
        "gcloud, or name a key file; on Google Cloud, set GCE_METADATA_HOST={}",
        kMetadataHost);
  }
  if (!environment.quota_project.empty()) found.quota_project = environment.quota_project;
  return found;
}

}  // namespace sluice::gcp
