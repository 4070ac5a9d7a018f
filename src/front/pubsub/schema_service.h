// SPDX-License-Identifier: Apache-2.0
#pragma once

// google.pubsub.v1.SchemaService. See service.h. Definitions are parsed by the worker, since that
// may take long.

#include "api/pubsub/schema_codec.h"
#include "core/messages/machine.h"
#include "front/pubsub/service.h"
#include "google/protobuf/empty.pb.h"
#include "google/pubsub/v1/schema.pb.h"

namespace sluice::front {

class SchemaService : public PubsubService {
 public:
  using PubsubService::PubsubService;
  using Empty = google::protobuf::Empty;
  using Schema = google::pubsub::v1::Schema;

  void CreateSchema(google::pubsub::v1::CreateSchemaRequest& request, Schema& response, Call& call);
  void GetSchema(google::pubsub::v1::GetSchemaRequest& request, Schema& response, Call& call);
  void ListSchemas(google::pubsub::v1::ListSchemasRequest& request,
                   google::pubsub::v1::ListSchemasResponse& response, Call& call);
  void ListSchemaRevisions(google::pubsub::v1::ListSchemaRevisionsRequest& request,
                           google::pubsub::v1::ListSchemaRevisionsResponse& response, Call& call);
  void CommitSchema(google::pubsub::v1::CommitSchemaRequest& request, Schema& response, Call& call);
  void RollbackSchema(google::pubsub::v1::RollbackSchemaRequest& request, Schema& response,
                      Call& call);
  void DeleteSchemaRevision(google::pubsub::v1::DeleteSchemaRevisionRequest& request,
                            Schema& response, Call& call);
  void DeleteSchema(google::pubsub::v1::DeleteSchemaRequest& request, Empty& response, Call& call);
  void ValidateSchema(google::pubsub::v1::ValidateSchemaRequest& request,
                      google::pubsub::v1::ValidateSchemaResponse& response, Call& call);
  void ValidateMessage(google::pubsub::v1::ValidateMessageRequest& request,
                       google::pubsub::v1::ValidateMessageResponse& response, Call& call);

 private:
  /// Truncates the revisions of a schema to a page. Returns the token of the next page.
  std::string CutRevisions(std::string_view schema, const Page& page,
                           std::vector<core::SchemaRevision>* revisions) const;
  /// ValidateMessage with a stored schema.
  void ValidateByName(const Context& context,
                      const google::pubsub::v1::ValidateMessageRequest& request,
                      api::SchemaEncoding encoding);
};

}  // namespace sluice::front
