// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"

	"cloud.google.com/go/cloudtasks/apiv2/cloudtaskspb"
)

const (
	taskLocation = "projects/bench/locations/local"
	// taskRateLimit is never reached. The server must allow it with limits.dispatches_per_second_max.
	taskRateLimit = 1_000_000
)

// taskQueue creates unnamed HTTP tasks in Sluice, over one gRPC connection.
type taskQueue struct {
	client   cloudtaskspb.CloudTasksClient
	queue    string
	receiver receiver
}

func connectTasks(_ context.Context, o options) (broker, error) {
	connection, err := dialSluice(o.address)
	if err != nil {
		return nil, err
	}
	receiver, err := newReceiver()
	return &taskQueue{cloudtaskspb.NewCloudTasksClient(connection), taskLocation + "/queues/" + o.name, receiver}, err
}

func (q *taskQueue) create(ctx context.Context) error {
	limits := &cloudtaskspb.RateLimits{MaxDispatchesPerSecond: taskRateLimit, MaxConcurrentDispatches: tasksInFlightMax}
	_, err := q.client.CreateQueue(ctx, &cloudtaskspb.CreateQueueRequest{Parent: taskLocation,
		Queue: &cloudtaskspb.Queue{Name: q.queue, RateLimits: limits}})
	return err
}

func (q *taskQueue) publish(ctx context.Context, _ string, bodies [][]byte) error {
	for _, body := range bodies {
		request := &cloudtaskspb.HttpRequest{Url: q.receiver.url, HttpMethod: cloudtaskspb.HttpMethod_POST, Body: body}
		task := &cloudtaskspb.Task{MessageType: &cloudtaskspb.Task_HttpRequest{HttpRequest: request}}
		if _, err := q.client.CreateTask(ctx, &cloudtaskspb.CreateTaskRequest{Parent: q.queue, Task: task}); err != nil {
			return err
		}
	}
	return nil
}

func (q *taskQueue) subscribe(_ context.Context, _ int, to subscriber) error {
	q.receiver.serve(to)
	return nil
}
