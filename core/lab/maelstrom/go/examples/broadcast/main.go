// Broadcast that survives lost messages and crashes.
//
// A node records each new value before it acknowledges the value. It owes the value to each neighbour,
// and sends what it owes on a timer until the neighbour acknowledges that.
package main

import (
	"maps"
	"slices"
	"time"

	"synod/node"
)

type set = map[int]bool

type state struct {
	Seen set
	Owed map[string]set
}

type gossip struct{ Values []int }

// sorted never returns nil, which JSON would turn into null.
func sorted(values set) []int {
	return append([]int{}, slices.Sorted(maps.Keys(values))...)
}

func main() {
	n := node.New()
	var s state
	node.State(n, &s)

	setTimer := func() { n.SetTimer("gossip", 100*time.Millisecond, 200*time.Millisecond) }
	learn := func(source string, values ...int) {
		for _, value := range values {
			if !s.Seen[value] {
				n.Record(value)
				s.Seen[value] = true
				for peer, owed := range s.Owed {
					if peer != source {
						owed[value] = true
					}
				}
			}
		}
	}

	node.OnInit(n, func(records []int) {
		s = state{set{}, map[string]set{}}
		for _, value := range records {
			s.Seen[value] = true
		}
		setTimer()
	})
	node.Handle(n, "topology", func(m node.Message, body struct{ Topology map[string][]string }) {
		// After a crash the node does not know what its neighbours have, so it owes them everything.
		for _, peer := range body.Topology[n.ID()] {
			s.Owed[peer] = maps.Clone(s.Seen)
		}
		n.Reply(m, nil)
	})
	node.Handle(n, "broadcast", func(m node.Message, body struct{ Message int }) {
		learn(m.Src, body.Message)
		n.Reply(m, nil)
	})
	node.Handle(n, "read", func(m node.Message, _ struct{}) {
		n.Reply(m, node.Body{"messages": sorted(s.Seen)})
	})
	node.Handle(n, "gossip", func(m node.Message, body gossip) {
		learn(m.Src, body.Values...)
		n.Reply(m, node.Body{"values": body.Values})
	})
	node.Handle(n, "gossip_ok", func(m node.Message, body gossip) {
		for _, value := range body.Values {
			delete(s.Owed[m.Src], value)
		}
	})
	node.OnTimer(n, func(string) {
		for _, peer := range slices.Sorted(maps.Keys(s.Owed)) {
			if len(s.Owed[peer]) > 0 {
				n.Send(peer, node.Body{"type": "gossip", "values": sorted(s.Owed[peer])})
			}
		}
		setTimer()
	})
	n.Run()
}
