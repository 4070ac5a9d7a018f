// SPDX-License-Identifier: Apache-2.0

package conformance

import (
	"net/http"
	"testing"

	scheduler "cloud.google.com/go/scheduler/apiv1"
	pb "cloud.google.com/go/scheduler/apiv1/schedulerpb"
	"google.golang.org/api/option"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
)

func (s *suite) newScheduler(t *testing.T) (*scheduler.CloudSchedulerClient, error) {
	if s.isREST {
		return scheduler.NewCloudSchedulerRESTClient(t.Context(), option.WithEndpoint("http://"+address),
			option.WithoutAuthentication())
	}
	connection, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	return scheduler.NewCloudSchedulerClient(t.Context(), option.WithGRPCConn(connection))
}

func TestJobIsCreatedRunUpdatedAndDeleted(t *testing.T) {
	eachTransport(t, func(t *testing.T, s *suite) {
		ctx, receiver := t.Context(), newTarget(t, http.StatusOK)
		client, err := s.newScheduler(t)
		must(t, err)
		defer client.Close()
		job, err := client.CreateJob(ctx, &pb.CreateJobRequest{Parent: s.parent, Job: &pb.Job{
			Schedule: "every 12 hours", Target: &pb.Job_HttpTarget{HttpTarget: &pb.HttpTarget{Uri: receiver.URL}}}})
		must(t, err)
		_, err = client.RunJob(ctx, &pb.RunJobRequest{Name: job.Name})
		must(t, err)
		waitUntil(t, "the run", func() bool { return len(receiver.arrived()) == 1 })
		_, err = client.UpdateJob(ctx, &pb.UpdateJobRequest{Job: &pb.Job{Name: job.Name, TimeZone: "Asia/Tokyo"},
			UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"time_zone"}}})
		must(t, err)
		listed, err := client.ListJobs(ctx, &pb.ListJobsRequest{Parent: s.parent}).Next()
		must(t, err)
		if listed.TimeZone != "Asia/Tokyo" || listed.Schedule != job.Schedule {
			t.Fatalf("not the updated job: %v", listed)
		}
		must(t, client.DeleteJob(ctx, &pb.DeleteJobRequest{Name: job.Name}))
		_, err = client.GetJob(ctx, &pb.GetJobRequest{Name: job.Name})
		s.refused(t, err, codes.NotFound, http.StatusNotFound, "Job not found.")
	})
}
