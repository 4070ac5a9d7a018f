// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
)

// tasksInFlightMax is the concurrency limit of the task queue and of the job table's workers.
const tasksInFlightMax = 100

// A receiver is the HTTP target of tasks. It responds with 200 and does no other work.
type receiver struct {
	listener net.Listener
	url      string
}

func newReceiver() (receiver, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return receiver{}, err
	}
	return receiver{listener, "http://" + listener.Addr().String() + "/task"}, nil
}

func (r receiver) serve(to subscriber) {
	handler := http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err != nil {
			to.fail(fmt.Errorf("read a task: %w", err))
			response.WriteHeader(http.StatusBadRequest)
			return
		}
		to.deliver(body)
	})
	to.background(func() error { return http.Serve(r.listener, handler) })
}
