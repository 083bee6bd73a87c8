// Command checker tests whether a history of registers is linearizable.
//
//	checker HISTORY
//
// HISTORY has one operation per line: see Operation in history.ts. The output is one JSON object with the keys that are
// not linearizable, and the keys for which the search timed out. HISTORY.html shows the first key that is not linearizable.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeoutPerKey = time.Minute

type operation struct {
	Client   int
	Key      string
	Kind     string
	Value    int // written or read; 0 is no value
	Expected int
	Outcome  string
	CallUs   int64
	ReturnUs int64
	// A change that no read has seen may be the reason for this refusal.
	mayFollowUnseen bool
}

// unseenValue stands for all values that no read has returned.
const unseenValue = -1

var register = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(operation)
		switch {
		case op.Kind == "read":
			return state == op.Value, state
		case op.mayFollowUnseen && state == op.Expected:
			return true, unseenValue
		case op.Kind == "write" || state == op.Expected:
			return op.Outcome != "refused", op.Value
		default:
			return op.Outcome != "done", state
		}
	},
	DescribeOperation: func(input, _ any) string {
		op := input.(operation)
		if op.Kind == "swap" {
			return fmt.Sprintf("swap %d for %d: %s", op.Expected, op.Value, op.Outcome)
		}
		return fmt.Sprintf("%s %d: %s", op.Kind, op.Value, op.Outcome)
	},
}

// load returns the keys in the order of their first use, and the operations of each.
func load(path string) ([]string, map[string][]operation) {
	file, err := os.Open(path)
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	var keys []string
	histories := map[string][]operation{}
	for decoder := json.NewDecoder(file); decoder.More(); {
		var op operation
		if err := decoder.Decode(&op); err != nil {
			log.Fatalf("reading %s: %v", path, err)
		}
		if histories[op.Key] == nil {
			keys = append(keys, op.Key)
		}
		histories[op.Key] = append(histories[op.Key], op)
	}
	return keys, histories
}

// resolve removes the unknown outcomes from the history of one key, because each one doubles the search.
//
// Values are unique, and a swap expects only values that were read. So a change whose value was read took effect before that
// read returned. Any other change matters only as the reason why a swap that returned after its call was refused.
func resolve(history []operation) []porcupine.Operation {
	firstReadUs := map[int]int64{}
	for _, op := range history {
		if op.Kind == "read" && op.Outcome == "done" {
			if at, isRead := firstReadUs[op.Value]; !isRead || op.ReturnUs < at {
				firstReadUs[op.Value] = op.ReturnUs
			}
		}
	}
	var firstUnseenUs int64 = math.MaxInt64
	var known []operation
	for _, op := range history {
		at, isRead := firstReadUs[op.Value]
		switch {
		case op.Outcome != "unknown":
			known = append(known, op)
		case op.Kind == "read":
			// A read without an answer shows nothing.
		case isRead && at >= op.CallUs:
			op.Outcome, op.ReturnUs = "done", at
			known = append(known, op)
		case op.CallUs < firstUnseenUs:
			firstUnseenUs = op.CallUs
		}
	}
	var resolved []porcupine.Operation
	for _, op := range known {
		op.mayFollowUnseen = op.Outcome == "refused" && firstUnseenUs <= op.ReturnUs
		resolved = append(resolved,
			porcupine.Operation{ClientId: op.Client, Input: op, Call: op.CallUs, Return: op.ReturnUs})
	}
	return resolved
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: checker HISTORY")
	}
	keys, histories := load(os.Args[1])
	illegal, undecided := []string{}, []string{}
	for _, key := range keys {
		result, info := porcupine.CheckOperationsVerbose(register, resolve(histories[key]), timeoutPerKey)
		switch result {
		case porcupine.Unknown:
			undecided = append(undecided, key)
		case porcupine.Illegal:
			if illegal = append(illegal, key); len(illegal) == 1 {
				if err := porcupine.VisualizePath(register, info, os.Args[1]+".html"); err != nil {
					log.Fatal(err)
				}
			}
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(map[string][]string{"illegal": illegal, "undecided": undecided}); err != nil {
		log.Fatal(err)
	}
}
