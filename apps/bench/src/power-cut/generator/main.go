// The load generator plays compute nodes on loopback. Each node has its own key, certificate and source address.
// It reads one job per line of its input, and answers with lines of JSON. generator.ts is the other side.
//
// Usage: generator CERTS NODES [SKIPPED], where CERTS is a folder of `pact-journal certs init`.
// Other processes play the SKIPPED nodes before the first one.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
)

type job struct {
	// "rekey", "storm" or "wait".
	Action string
	// For a storm: a key of `boots`.
	Boot string
	// The nodes spread evenly over these ports of 127.0.0.1.
	Ports       []int
	Nodes       int
	Concurrency int
	// The server only replays recorded bodies, so it sends no gRPC status and issues no usable certificate.
	IsReplay bool
	// Offers the key exchange X25519MLKEM768 like pact-node, from Go 1.24 on. Debian's nginx lacks it.
	IsHybrid bool
	// If set, each body is stored in this folder under the path of its request.
	RecordTo string
	// Collects garbage more often, and uses only one core.
	SavesMemory bool
}

func main() {
	if err := serve(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func serve(args []string) error {
	if len(args) < 2 {
		return errors.New("pass the folder of the certificates and the number of nodes")
	}
	count, err := strconv.Atoi(args[1])
	if err != nil {
		return err
	}
	// The generator shares its cores with the server, so it trades memory for CPU time.
	debug.SetGCPercent(400)
	skipped, _ := strconv.Atoi(append(args, "0")[2])
	nodes, err := newNodes(args[0], skipped, count)
	if err != nil {
		return err
	}
	answer(struct{}{})
	for input := json.NewDecoder(os.Stdin); ; {
		var next job
		if err := input.Decode(&next); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if next.Nodes > count {
			return fmt.Errorf("the job has %d nodes, but only %d exist", next.Nodes, count)
		}
		if err := run(next, nodes[:next.Nodes]); err != nil {
			return err
		}
	}
}

func run(job job, nodes []*node) error {
	switch job.Action {
	case "rekey":
		defer answer(struct{}{})
		return forEach(nodes, job.Concurrency, (*node).rekey)
	case "storm":
		return storm(job, nodes)
	case "wait":
		return wait(job, nodes)
	}
	return fmt.Errorf("unknown action %q", job.Action)
}

func answer(value any) {
	line, _ := json.Marshal(value)
	fmt.Println(string(line))
}

// forEach calls work for each node, `concurrency` at a time. It returns one of the errors.
func forEach(nodes []*node, concurrency int, work func(*node) error) error {
	var next atomic.Int64
	var failure atomic.Pointer[error]
	var workers sync.WaitGroup
	for started := 0; started < concurrency && started < len(nodes); started++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			for at := next.Add(1); at <= int64(len(nodes)); at = next.Add(1) {
				if err := work(nodes[at-1]); err != nil {
					failure.Store(&err)
				}
			}
		}()
	}
	workers.Wait()
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}
