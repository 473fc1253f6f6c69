package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"golang.org/x/time/rate"
)

const (
	requestsPerSecond = 70
	// etcd's own 200 ms assume an idle machine.
	requestTimeout = 2 * time.Second
	// Each compaction keeps the history of one period. An archiver that lags by more has a gap.
	compactionPeriod = 30 * time.Second
	// Clients are replaced this often, so that they connect to new members and see new certificates.
	clientLifetime = 5 * time.Second
)

// A recording summarizes a history.
type recording struct {
	Phases       []*phase `json:"phases"`
	Total        counts   `json:"total"`
	LastRevision int64    `json:"lastRevision"`
	WatchEvents  int      `json:"watchEvents"`
}

// A phase is the time from one line of the input to the next.
type phase struct {
	Name string `json:"name"`
	counts
	start, end time.Duration
}

// counts describes the requests that began and ended within a period.
type counts struct {
	Reads        int `json:"reads"`
	Writes       int `json:"writes"`
	FailedWrites int `json:"failedWrites"`
	// The lowest and the highest revision in the responses to writes.
	FirstRevision int64 `json:"firstRevision"`
	LastRevision  int64 `json:"lastRevision"`
}

// record runs clients until the input ends, and saves their history in a directory. Each line of the input names the
// phase that begins.
func record(directory string, input io.Reader) recording {
	ctx := context.Background()
	traffic.RequestTimeout = requestTimeout
	relay := []string{startRelay()}
	ids, start := identity.NewIDProvider(), time.Now()
	clients, watchers := client.NewSet(ids, start), client.NewSet(ids, start)
	check(traffic.CheckEmptyDatabaseAtStart(ctx, logger, relay, clients))

	// Two watches follow all keys from the first revision to the last.
	lastRevision, watched := make(chan int64, 1), make(chan error)
	go func() {
		watched <- client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: logger, Endpoints: slices.Repeat(relay, 2), MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	}()

	var result recording
	finish := make(chan struct{})
	go func() {
		result.Phases = readPhases(input, start)
		close(finish)
	}()
	writeLargeValues(ctx, must(clients.NewClient(relay)))
	runClients(ctx, relay, clients, ids, finish)

	// The validator needs a successful write after all failed ones.
	result.LastRevision = must(must(clients.NewClient(relay)).Put(ctx, "tombstone", "true")).Header.Revision
	lastRevision <- result.LastRevision
	check(<-watched)

	history := slices.Concat(clients.Reports(), watchers.Reports())
	saveHistory(directory, history)
	result.Total = count(history, 0, time.Since(start))
	for _, p := range result.Phases {
		p.counts = count(history, p.start, p.end)
	}
	for _, c := range history {
		result.WatchEvents += c.WatchEventCount()
	}
	return result
}

func readPhases(input io.Reader, start time.Time) []*phase {
	var phases []*phase
	lines := bufio.NewScanner(input)
	for more := lines.Scan(); more; {
		p := &phase{Name: lines.Text(), start: time.Since(start)}
		more = lines.Scan()
		p.end = time.Since(start)
		phases = append(phases, p)
	}
	return phases
}

// writeLargeValues gives a defragmentation something to move. The values of etcd's clients have only a few bytes.
func writeLargeValues(ctx context.Context, c *client.RecordingClient) {
	for i := range 60 {
		must(c.Put(ctx, "large", strings.Repeat(fmt.Sprintf("%02d", i), 15_000)))
	}
}

// runClients sends two kinds of etcd's traffic until finish is closed: transactions with leases, and the requests of
// a Kubernetes API server. Both include watches.
func runClients(ctx context.Context, endpoints []string, clients *client.ClientSet, ids identity.Provider, finish <-chan struct{}) {
	var running sync.WaitGroup
	defer running.Wait()
	compactions := traffic.RunCompactLoopParam{Period: compactionPeriod, Finish: finish}
	check(traffic.SimulateCompactionTraffic(ctx, &running, nil, endpoints, clients, traffic.Kubernetes, compactions))

	requests := traffic.RunTrafficLoopParam{
		QPSLimiter:                         rate.NewLimiter(requestsPerSecond, 10),
		IDs:                                ids,
		LeaseIDStorage:                     identity.NewLeaseIDStorage(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(3),
		KeyStore:                           traffic.NewKeyStore(10, "key"),
		Storage:                            traffic.NewKubernetesStorage(),
	}
	watches := traffic.RunWatchLoopParam{
		Config:     traffic.WatchDefault,
		QPSLimiter: requests.QPSLimiter,
		KeyStore:   requests.KeyStore,
		Storage:    requests.Storage,
		Logger:     logger,
	}
	for {
		retire := make(chan struct{})
		requests.Finish, watches.Finish = retire, retire
		for _, kind := range []traffic.Traffic{traffic.EtcdPutDeleteLease, traffic.Kubernetes} {
			check(traffic.SimulateKeyValueTraffic(ctx, &running, &traffic.KeyValue{ClusterClientCount: 3}, endpoints, clients, kind, requests))
			check(traffic.SimulateWatchTraffic(ctx, &running, &traffic.Watch{ClusterClientCount: 1}, endpoints, clients, kind, watches))
		}
		select {
		case <-time.After(clientLifetime):
			close(retire)
		case <-finish:
			close(retire)
			return
		}
	}
}

func count(history []report.ClientReport, start, end time.Duration) counts {
	var c counts
	for _, client := range history {
		for _, op := range client.KeyValue {
			if op.Call < start.Nanoseconds() || op.Return > end.Nanoseconds() {
				continue
			}
			request, response := op.Input.(model.EtcdRequest), op.Output.(model.MaybeEtcdResponse)
			switch {
			case request.IsRead():
				// Reads fail even on a healthy cluster: the clients try RangeStream, which is new in etcd 3.7.
				if response.Error == "" && response.ClientError == "" {
					c.Reads++
				}
			case response.Error != "":
				c.FailedWrites++
			case response.Txn != nil && !response.Txn.Failure:
				if c.Writes == 0 || response.Revision < c.FirstRevision {
					c.FirstRevision = response.Revision
				}
				c.LastRevision = max(c.LastRevision, response.Revision)
				c.Writes++
			}
		}
	}
	return c
}

func saveHistory(directory string, history []report.ClientReport) {
	files := must(report.NewTestReport(logger, directory, nil, nil))
	files.SetClientReports(history)
	check(files.SaveEtcdData())
}

func loadHistory(directory string) []report.ClientReport {
	return must(report.LoadClientReports(directory))
}
