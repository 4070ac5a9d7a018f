// SPDX-License-Identifier: Apache-2.0

// Creates 100 tasks a second with Google's client and its default retries, until its input ends.
//
//	steady_creates ADDRESS CA_FILE QUEUE URL
//
// Prints a line for each call: the task's body, the Unix times of its start and its end, and any error.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	cloudtasks "cloud.google.com/go/cloudtasks/apiv2"
	"cloud.google.com/go/cloudtasks/apiv2/cloudtaskspb"
	"google.golang.org/api/option"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

func seconds() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: steady_creates ADDRESS CA_FILE QUEUE URL")
	}
	trust, err := credentials.NewClientTLSFromFile(os.Args[2], "")
	if err != nil {
		log.Fatal(err)
	}
	connection, err := grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(trust))
	if err != nil {
		log.Fatal(err)
	}
	client, err := cloudtasks.NewClient(context.Background(), option.WithGRPCConn(connection))
	if err != nil {
		log.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(ended)
	}()
	var calls sync.WaitGroup
	defer calls.Wait()
	ticks := time.Tick(10 * time.Millisecond)
	for number := 0; ; number++ {
		select {
		case <-ended:
			return
		case <-ticks:
		}
		calls.Add(1)
		go func(body string) {
			defer calls.Done()
			request := &cloudtaskspb.HttpRequest{Url: os.Args[4], Body: []byte(body)}
			task := &cloudtaskspb.Task{MessageType: &cloudtaskspb.Task_HttpRequest{HttpRequest: request}}
			begin, failure := seconds(), ""
			if _, err := client.CreateTask(context.Background(), &cloudtaskspb.CreateTaskRequest{Parent: os.Args[3], Task: task}); err != nil {
				failure = fmt.Sprintf("%q", err)
			}
			fmt.Printf("%s %f %f %s\n", body, begin, seconds(), failure)
		}(fmt.Sprint("go-", number))
	}
}
