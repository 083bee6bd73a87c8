package main

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"time"
)

// The times of the last node, in milliseconds since 1970.
type waitResult struct {
	LearnedMs int64 `json:"learnedMs"`
	FetchedMs int64 `json:"fetchedMs"`
}

type waitOutcome struct {
	waitResult
	err error
}

// wait answers twice: when all nodes wait for a change, and when all have downloaded it. The connections stay open.
func wait(job job, nodes []*node) error {
	outcomes := make(chan waitOutcome, len(nodes))
	err := forEach(nodes, job.Concurrency, func(n *node) (err error) {
		if n.watch == nil {
			if n.watch, err = n.connect(&job, n.certificate); err != nil {
				return err
			}
			if err = n.download(); err != nil {
				return err
			}
		}
		current := bundleRequest(n.header, http.Header{})
		sent := make(chan struct{}, 1)
		signal := func() {
			select {
			case sent <- struct{}{}:
			default:
			}
		}
		go func() {
			defer signal()
			outcomes <- n.follow(httptrace.WithClientTrace(context.Background(), &httptrace.ClientTrace{WroteHeaders: signal}))
		}()
		<-sent
		// The member reads a connection in order, so this response proves that the node waits.
		received, err := n.watch.send(context.Background(), current)
		if err != nil {
			return err
		}
		return received.expect(304)
	})
	if err != nil {
		return err
	}
	answer(struct{}{})
	var last waitResult
	for range nodes {
		outcome := <-outcomes
		if outcome.err != nil {
			return outcome.err
		}
		if outcome.LearnedMs > last.LearnedMs {
			last.LearnedMs = outcome.LearnedMs
		}
		if outcome.FetchedMs > last.FetchedMs {
			last.FetchedMs = outcome.FetchedMs
		}
	}
	answer(last)
	return nil
}

// follow waits for one change, and downloads it.
func (n *node) follow(traced context.Context) waitOutcome {
	for {
		received, err := n.watch.send(traced, waitRequest(n.header))
		if err == nil && received.StatusCode == 204 {
			continue
		}
		learnedMs := time.Now().UnixMilli()
		if err == nil {
			err = received.expect(412)
		}
		if err == nil {
			err = n.download()
		}
		return waitOutcome{waitResult{learnedMs, time.Now().UnixMilli()}, err}
	}
}

func (n *node) download() error {
	received, err := n.watch.send(context.Background(), bundleRequest(n.header, http.Header{}))
	if err == nil {
		err = received.expect(200)
	}
	if err != nil {
		return err
	}
	n.header, err = headerOf(received.body)
	return err
}
