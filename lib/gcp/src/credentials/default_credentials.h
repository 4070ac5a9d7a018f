// SPDX-License-Identifier: Apache-2.0
#pragma once

// Searches application default credentials in Google's order (https://google.aip.dev/auth/4110):
// the file in GOOGLE_APPLICATION_CREDENTIALS, the login of gcloud, the metadata server.
//
// Whether there is a metadata server is seen without a request, which would delay every start
// elsewhere: by GCE_METADATA_HOST, by the variables of Cloud Run, Cloud Functions and App Engine,
// and by the name that the firmware of Google's machines reports. Sandboxes that hide it (GKE with
// gVisor) need GCE_METADATA_HOST.
//
// Threading: any thread.

#include <string>

#include "credentials_file.h"
#include "env/file_system.h"
#include "provider_context.h"
#include "sluice/status.h"

namespace sluice::gcp {

/// What the search depends on.
struct CredentialsEnvironment {
  std::string application_credentials;  // GOOGLE_APPLICATION_CREDENTIALS
  std::string gcloud_file;              // where gcloud saves a login; empty without a home
  std::string metadata_host;            // empty: there is no metadata server
  std::string quota_project;            // GOOGLE_CLOUD_QUOTA_PROJECT; before that of a file

  static CredentialsEnvironment Read(const Variables& variables, env::FileSystem& files);
};

/// A variable of this process. Requires: no thread changes its variables.
[[nodiscard]] std::string VariableOfProcess(const char* name);

/// The metadata server of Google's cloud.
inline constexpr const char* kMetadataHost = "metadata.google.internal";

/// Errors: FAILED_PRECONDITION if there are none; those of ReadCredentialsFile, also if the file
/// that GOOGLE_APPLICATION_CREDENTIALS names does not exist.
StatusOr<FoundCredentials> FindDefaultCredentials(const CredentialsEnvironment& environment,
                                                  const ProviderContext& context);

}  // namespace sluice::gcp
