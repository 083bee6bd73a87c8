package main

import (
	"context"
	"errors"
	"math/rand"
	"net/http"
	"net/http/httptrace"
	"runtime"
	"runtime/debug"
	"time"
)

const longestPause = 15 * time.Second

// pact-node never gives up, but a run must end.
const longestMove = 30 * time.Minute

type waitResult struct {
	// When the last node had its answer, in milliseconds since 1970.
	FetchedMs int64 `json:"fetchedMs"`
	// The lowest version that a node has then.
	Version int `json:"version"`
	// The nodes that have lost their connection, and the answers that needed a second request.
	Moved  int `json:"moved"`
	Second int `json:"second"`
}

type waitOutcome struct {
	waitResult
	node   *node
	answer response
	err    error
}

// wait answers twice: when all nodes wait for a change, and when all have downloaded it. The connections stay open.
func wait(job job, nodes []*node) error {
	if job.SavesMemory {
		debug.SetGCPercent(20)
		// Otherwise, the collectors of several generators would each take all cores.
		runtime.GOMAXPROCS(1)
	}
	outcomes := make(chan waitOutcome, len(nodes))
	err := forEach(nodes, job.Concurrency, func(n *node) error {
		if n.bundle.end == nil {
			received, _, err := n.insist(context.Background(), &job, bundleRequest(n.bundle, http.Header{}))
			if err == nil {
				err = n.take(&job, received)
			}
			if err != nil {
				return err
			}
		}
		sent := make(chan struct{}, 1)
		signal := func() {
			select {
			case sent <- struct{}{}:
			default:
			}
		}
		go func() {
			defer signal()
			outcomes <- n.follow(httptrace.WithClientTrace(context.Background(), &httptrace.ClientTrace{WroteHeaders: signal}), &job)
		}()
		<-sent
		// The member reads a connection in order, so any response proves that the node waits.
		if open := n.watch; open != nil {
			open.send(context.Background(), request{path: "/auth/discovery"})
		}
		return nil
	})
	if err != nil {
		return err
	}
	answer(struct{}{})
	all := make([]waitOutcome, len(nodes))
	for at := range all {
		all[at] = <-outcomes
	}
	result := waitResult{Version: 1 << 62}
	// Unpacking would take the processor from the server.
	for _, outcome := range all {
		if outcome.err == nil {
			outcome.err = outcome.node.take(&job, outcome.answer)
		}
		if outcome.err != nil {
			return outcome.err
		}
		if outcome.FetchedMs > result.FetchedMs {
			result.FetchedMs = outcome.FetchedMs
		}
		if version := outcome.node.version(); version < result.Version {
			result.Version = version
		}
		result.Moved += outcome.Moved
		result.Second += outcome.Second
	}
	answer(result)
	return nil
}

// follow waits for one change, and downloads it.
func (n *node) follow(traced context.Context, job *job) waitOutcome {
	outcome := waitOutcome{node: n}
	for next := waitRequest(n.bundle, http.Header{}); ; {
		received, hasMoved, err := n.insist(traced, job, next)
		if hasMoved {
			outcome.Moved = 1
		}
		if err == nil && received.StatusCode == 412 {
			outcome.Second = 1
			next.path = bundlePath
			next.headers.Del("Pact-Answer")
		} else if err != nil || received.StatusCode != 204 {
			outcome.FetchedMs, outcome.answer, outcome.err = time.Now().UnixMilli(), received, err
			return outcome
		}
	}
}

// insist asks the next member after a failure, with the growing pauses and time limits of pact-node.
func (n *node) insist(traced context.Context, job *job, r request) (received response, hasMoved bool, err error) {
	var started time.Time
	for pause, patience := time.Second, time.Second; ; pause = doubled(pause) {
		if n.watch == nil {
			n.watch, err = n.connect(job, n.certificate, time.Second+2*patience)
			if err == nil {
				patience = time.Second
			} else if errors.As(err, &unserved{}) && errors.Is(err, context.DeadlineExceeded) {
				patience = doubled(patience)
			}
		}
		if open := n.watch; open != nil {
			if received, err = open.send(traced, r); err == nil && received.StatusCode < 500 {
				return received, hasMoved, nil
			} else if err == nil {
				err = received.expect(200)
			}
			open.close()
		}
		if !hasMoved {
			hasMoved, started = true, time.Now()
		} else if time.Since(started) > longestMove {
			return received, true, err
		}
		n.watch = nil
		// Half of a member's nodes go through the list forward, and the others backward.
		n.moves += 1 + n.number/len(job.Ports)%2*(len(job.Ports)-2)
		time.Sleep(time.Second + time.Duration(rand.Int63n(int64(2*pause-time.Second))))
	}
}

func doubled(pause time.Duration) time.Duration {
	if 2*pause > longestPause {
		return longestPause
	}
	return 2 * pause
}

func (n *node) take(job *job, received response) (err error) {
	if err = received.expect(200); err != nil {
		return err
	}
	if n.number == 1 {
		if err = job.record(received.Request.URL.Path, received); err != nil {
			return err
		}
	}
	n.bundle, err = n.bundle.next(received.body)
	return err
}
