// Only pinned downloads: the published modules are read for the descriptors of
// Google's APIs that they carry, never compiled. See proto/README.md.
module sluice.invalid/build-inputs

go 1.27.0

require (
	cloud.google.com/go/cloudtasks v1.22.1
	cloud.google.com/go/pubsub/v2 v2.10.0
	google.golang.org/grpc v1.86.0
)
