//go:build ignore

// The logs of the kafka workload on a single node.
package main

import (
	"bufio"
	"encoding/json"
	"os"
)

type message struct {
	Src, Dest string
	Body      struct {
		Type, Key   string
		Msg_id, Msg int
		Keys        []string
		Offsets     map[string]int
	}
}

func main() {
	logs, committed := map[string][][2]int{}, map[string]int{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var m message
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			panic(err)
		}
		b, found := m.Body, map[string]any{}
		reply := map[string]any{"type": b.Type + "_ok", "in_reply_to": b.Msg_id}
		switch b.Type {
		case "send":
			reply["offset"] = len(logs[b.Key])
			logs[b.Key] = append(logs[b.Key], [2]int{len(logs[b.Key]), b.Msg})
		case "poll":
			for key, from := range b.Offsets {
				found[key] = logs[key][from:]
			}
			reply["msgs"] = found
		case "commit_offsets":
			for key, offset := range b.Offsets {
				committed[key] = max(committed[key], offset)
			}
		case "list_committed_offsets":
			for _, key := range b.Keys {
				found[key] = committed[key]
			}
			reply["offsets"] = found
		}
		json.NewEncoder(os.Stdout).Encode(map[string]any{"src": m.Dest, "dest": m.Src, "body": reply})
	}
}
