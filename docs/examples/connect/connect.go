// SPDX-License-Identifier: Apache-2.0

// Creates a task and publishes a message on both servers of docs/guides/connect.md.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	cloudtasks "cloud.google.com/go/cloudtasks/apiv2"
	"cloud.google.com/go/cloudtasks/apiv2/cloudtaskspb"
	"cloud.google.com/go/pubsub/v2"
	"golang.org/x/oauth2"
	"google.golang.org/api/option"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func send(ctx context.Context, label string, options []option.ClientOption) error {
	tasks, err := cloudtasks.NewClient(ctx, options...)
	if err != nil {
		return err
	}
	defer tasks.Close()
	task, err := tasks.CreateTask(ctx, &cloudtaskspb.CreateTaskRequest{
		Parent: "projects/local/locations/local/queues/mail",
		Task: &cloudtaskspb.Task{MessageType: &cloudtaskspb.Task_HttpRequest{
			HttpRequest: &cloudtaskspb.HttpRequest{Url: "http://127.0.0.1:9000/mail"},
		}},
	})
	if err != nil {
		return err
	}

	messages, err := pubsub.NewClient(ctx, "local", options...)
	if err != nil {
		return err
	}
	defer messages.Close()
	publisher := messages.Publisher("orders")
	defer publisher.Stop()
	id, err := publisher.Publish(ctx, &pubsub.Message{Data: []byte("hello")}).Get(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("%s: task %s, message %s\n", label, task.Name, id)
	return nil
}

func main() {
	plain := []option.ClientOption{
		option.WithEndpoint("127.0.0.1:8085"),
		option.WithoutAuthentication(),
		option.WithGRPCDialOption(grpc.WithTransportCredentials(insecure.NewCredentials())),
	}
	token := &oauth2.Token{AccessToken: os.Getenv("TOKEN")}
	secure := []option.ClientOption{
		option.WithEndpoint("localhost:8443"),
		option.WithTokenSource(oauth2.StaticTokenSource(token)),
	}
	if err := send(context.Background(), "plain", plain); err != nil {
		log.Fatal(err)
	}
	if err := send(context.Background(), "secure", secure); err != nil {
		log.Fatal(err)
	}
}
