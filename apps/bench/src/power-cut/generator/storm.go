package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strconv"
	"sync"
	"time"
)

// A node that is still told to return after this time counts as failed.
const patience = 10 * time.Minute

type stormResult struct {
	Booted int `json:"booted"`
	// The number of nodes for each reason.
	Failures map[string]int `json:"failures"`
	// The responses that told a node when to return.
	Deferrals      int     `json:"deferrals"`
	Connections    int     `json:"connections"`
	Bytes          int64   `json:"bytes"`
	Seconds        float64 `json:"seconds"`
	HandshakeP99Ms float64 `json:"handshakeP99Ms"`
}

// A boot is the state of one node during a storm.
type boot struct {
	*node
	job        *job
	started    time.Time
	deferrals  int
	bytes      int64
	handshakes []time.Duration
	open       *connection
	// Gets the outcome of the node's wait, if its boot ends with one.
	waited chan error
}

// Addresses and names would make each reason unique.
var particulars = regexp.MustCompile(`127\.[\d.:]+|n\d{6}`)

func storm(job job, nodes []*node) error {
	steps, isKnown := boots[job.Boot]
	if !isKnown {
		return fmt.Errorf("unknown boot %q", job.Boot)
	}
	result := stormResult{Failures: map[string]int{}}
	var handshakes []time.Duration
	var lock sync.Mutex
	started := time.Now()
	var waiting sync.WaitGroup
	finish := func(b *boot, err error) {
		defer waiting.Done()
		b.hangUp()
		lock.Lock()
		defer lock.Unlock()
		if err == nil {
			result.Booted++
		} else {
			result.Failures[particulars.ReplaceAllString(err.Error(), "*")]++
		}
		result.Deferrals += b.deferrals
		result.Bytes += b.bytes
		handshakes = append(handshakes, b.handshakes...)
	}
	forEach(nodes, job.Concurrency, func(n *node) error {
		b := &boot{node: n, job: &job, started: time.Now()}
		waiting.Add(1)
		if err := steps(b); b.waited == nil {
			finish(b, err)
		} else {
			go func() { finish(b, <-b.waited) }()
		}
		return nil
	})
	result.Seconds = time.Since(started).Seconds()
	waiting.Wait()
	if result.Connections = len(handshakes); result.Connections > 0 {
		sort.Slice(handshakes, func(a, b int) bool { return handshakes[a] < handshakes[b] })
		result.HandshakeP99Ms = handshakes[len(handshakes)*99/100].Seconds() * 1000
	}
	answer(result)
	return nil
}

func (b *boot) hangUp() {
	if b.open != nil {
		b.bytes += b.open.close()
		b.open = nil
	}
}

// call sends a request on the open connection, or on a new one. It repeats the request only if the server says when.
func (b *boot) call(certificate *tls.Certificate, r request) (response, error) {
	r.keepsBody = r.keepsBody || b.job.RecordTo != ""
	for {
		if b.open == nil {
			started := time.Now()
			var err error
			if b.open, err = b.connect(b.job, certificate, requestTimeout); err != nil {
				return response{}, err
			}
			b.handshakes = append(b.handshakes, time.Since(started))
		}
		received, err := b.open.send(context.Background(), r)
		if err != nil {
			return received, err
		}
		pause, isDeferred := retryAfter(received)
		if !isDeferred || time.Since(b.started) > patience {
			return received, b.job.record(r.path, received)
		}
		b.deferrals++
		b.hangUp()
		time.Sleep(pause)
	}
}

func retryAfter(r response) (time.Duration, bool) {
	if ms, err := strconv.Atoi(r.field("retry-after-ms")); err == nil {
		return time.Duration(ms) * time.Millisecond, true
	}
	seconds, err := strconv.Atoi(r.field("retry-after"))
	return time.Duration(seconds) * time.Second, err == nil
}

func (j *job) record(path string, r response) error {
	if j.RecordTo == "" || r.StatusCode != 200 {
		return nil
	}
	file := filepath.Join(j.RecordTo, path)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return os.WriteFile(file, r.body, 0o600)
}
