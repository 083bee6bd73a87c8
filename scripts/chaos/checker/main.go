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
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeoutPerKey = 5 * time.Minute

type operation struct {
	Client   int
	Key      string
	Kind     string
	Value    int // written or read; 0 is no value
	Expected int
	Outcome  string
	CallUs   int64
	ReturnUs int64
}

var register = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(operation)
		switch {
		case op.Kind == "read":
			return state == op.Value, state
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
func load(path string) ([]string, map[string][]porcupine.Operation) {
	file, err := os.Open(path)
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	var keys []string
	histories := map[string][]porcupine.Operation{}
	for decoder := json.NewDecoder(file); decoder.More(); {
		var op operation
		if err := decoder.Decode(&op); err != nil {
			log.Fatalf("reading %s: %v", path, err)
		}
		if op.Outcome == "unknown" {
			if op.Kind == "read" {
				continue
			}
			// Such a write can take effect at any later time. After all other operations, that is the same as never.
			op.ReturnUs = 1 << 53
		}
		if histories[op.Key] == nil {
			keys = append(keys, op.Key)
		}
		histories[op.Key] = append(histories[op.Key],
			porcupine.Operation{ClientId: op.Client, Input: op, Call: op.CallUs, Return: op.ReturnUs})
	}
	return keys, histories
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: checker HISTORY")
	}
	keys, histories := load(os.Args[1])
	illegal, undecided := []string{}, []string{}
	for _, key := range keys {
		result, info := porcupine.CheckOperationsVerbose(register, histories[key], timeoutPerKey)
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
