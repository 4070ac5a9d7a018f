// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	jobWorkers   = 4
	jobClaimMax  = tasksInFlightMax / jobWorkers
	jobPoolMin   = 8  // connections for INSERT
	jobPoolMax   = 64 // with the others, below the default of max_connections
	notifyPeriod = 5 * time.Millisecond
)

// jobTable is a task queue in a PostgreSQL table. Its workers run in the driver.
//
// A worker claims jobs by deleting them with FOR UPDATE SKIP LOCKED, and commits when their HTTP requests have
// succeeded. So a batch costs one commit, and the jobs of a worker that fails become visible again.
//
// Transactions with NOTIFY commit one at a time, which defeats group commit. Therefore an INSERT includes the
// notification only if no other is in flight. Concurrent ones share a separate NOTIFY, at most one per notifyPeriod.
type jobTable struct {
	options
	table      string // quoted; also the channel of the notifications
	receiver   receiver
	client     *http.Client
	pool       chan *pgx.Conn
	inserting  atomic.Int64
	mustNotify signal
	hasJobs    signal
}

// A signal wakes one receiver. Signals that are raised before it wakes count as one.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func connectJobTable(ctx context.Context, o options) (broker, error) {
	receiver, err := newReceiver()
	if err != nil {
		return nil, err
	}
	t := &jobTable{options: o, table: pgx.Identifier{o.name}.Sanitize(), receiver: receiver,
		client:     &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: tasksInFlightMax}},
		pool:       make(chan *pgx.Conn, min(max(o.callers, jobPoolMin), jobPoolMax)),
		mustNotify: make(signal, 1), hasJobs: make(signal, 1)}
	for range cap(t.pool) {
		connection, err := t.dial(ctx)
		if err != nil {
			return nil, err
		}
		t.pool <- connection
	}
	return t, nil
}

// dial disables sequential scans: a plan that is cached while the table is empty would not use the index.
func (t *jobTable) dial(ctx context.Context) (*pgx.Conn, error) {
	return pgx.Connect(ctx, "postgres://postgres@"+t.address+"/postgres?sslmode=disable&enable_seqscan=off")
}

func (t *jobTable) execute(ctx context.Context, statement string, arguments ...any) error {
	connection := <-t.pool
	defer func() { t.pool <- connection }()
	_, err := connection.Exec(ctx, statement, arguments...)
	return err
}

func (t *jobTable) create(ctx context.Context) error {
	return t.execute(ctx, "CREATE TABLE "+t.table+
		" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, url text NOT NULL, body bytea NOT NULL)")
}

func (t *jobTable) publish(ctx context.Context, _ string, bodies [][]byte) error {
	for _, body := range bodies {
		if err := t.insert(ctx, body); err != nil {
			return err
		}
	}
	return nil
}

func (t *jobTable) insert(ctx context.Context, body []byte) error {
	statement := "INSERT INTO " + t.table + " (url, body) VALUES ($1, $2)"
	isAlone := t.inserting.Add(1) == 1
	defer t.inserting.Add(-1)
	if isAlone {
		return t.execute(ctx, statement+" RETURNING pg_notify($3, '')", t.receiver.url, body, t.name)
	}
	defer t.mustNotify.raise()
	return t.execute(ctx, statement, t.receiver.url, body)
}

func (t *jobTable) subscribe(ctx context.Context, _ int, to subscriber) error {
	t.receiver.serve(to)
	loops := []func(context.Context, *pgx.Conn) error{t.listen, t.notify}
	for range jobWorkers {
		loops = append(loops, t.work)
	}
	for _, loop := range loops {
		connection, err := t.dial(ctx)
		if err != nil {
			return err
		}
		to.background(func() error { return loop(ctx, connection) })
	}
	return nil
}

func (t *jobTable) listen(ctx context.Context, connection *pgx.Conn) error {
	_, err := connection.Exec(ctx, "LISTEN "+t.table)
	for err == nil {
		t.hasJobs.raise() // the first time for jobs that precede LISTEN
		_, err = connection.WaitForNotification(ctx)
	}
	return fmt.Errorf("LISTEN: %w", err)
}

func (t *jobTable) notify(ctx context.Context, connection *pgx.Conn) error {
	for {
		<-t.mustNotify
		if _, err := connection.Exec(ctx, "NOTIFY "+t.table); err != nil {
			return fmt.Errorf("NOTIFY: %w", err)
		}
		time.Sleep(notifyPeriod)
	}
}

type job struct {
	URL  string
	Body []byte
}

func (t *jobTable) work(ctx context.Context, connection *pgx.Conn) error {
	for {
		<-t.hasJobs
		jobs, err := t.claim(ctx, connection)
		if err != nil {
			return fmt.Errorf("claim jobs: %w", err)
		}
		if len(jobs) == jobClaimMax {
			t.hasJobs.raise()
		}
		if err := t.postAll(jobs); err != nil {
			return err
		}
		if _, err := connection.Exec(ctx, "COMMIT"); err != nil {
			return fmt.Errorf("COMMIT: %w", err)
		}
	}
}

// claim begins a transaction and deletes the oldest jobs that no other worker holds, in one round trip.
func (t *jobTable) claim(ctx context.Context, connection *pgx.Conn) (jobs []job, err error) {
	var batch pgx.Batch
	batch.Queue("BEGIN")
	batch.Queue(fmt.Sprintf(`DELETE FROM %[1]s
		WHERE id = ANY (ARRAY(SELECT id FROM %[1]s ORDER BY id LIMIT %[2]d FOR UPDATE SKIP LOCKED))
		RETURNING url, body`, t.table, jobClaimMax)).Query(func(rows pgx.Rows) (err error) {
		jobs, err = pgx.CollectRows(rows, pgx.RowToStructByPos[job])
		return err
	})
	err = connection.SendBatch(ctx, &batch).Close()
	return jobs, err
}

func (t *jobTable) postAll(jobs []job) error {
	failures := make([]error, len(jobs))
	var group sync.WaitGroup
	for i, each := range jobs {
		group.Go(func() { failures[i] = t.post(each) })
	}
	group.Wait()
	return errors.Join(failures...)
}

func (t *jobTable) post(j job) error {
	response, err := t.client.Post(j.URL, "application/octet-stream", bytes.NewReader(j.Body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s responded with %s", j.URL, response.Status)
	}
	return nil
}
