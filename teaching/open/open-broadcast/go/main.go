// Broadcast through a hub, as in the solution for Python.
package main

import (
	"maps"
	"slices"
	"time"

	"synod/node"
)

const (
	tick = 100 * time.Millisecond
	// A round trip takes up to this many ticks.
	retryTicks = 4
)

// A pending map holds the tick at which each value is to be sent next.
type pending = map[int]int

type batch struct{ Values []int }

type record struct {
	Value         int
	IsResponsible bool
}

func main() {
	n := node.New()
	seen, relayed := map[int]bool{}, map[int]bool{}
	forHub, owed := pending{}, map[string]pending{}
	ticks, hub := 0, 0

	learn := func(isResponsible bool, values ...int) {
		for _, value := range values {
			if isResponsible || !seen[value] {
				n.Record(record{value, isResponsible})
				seen[value] = true
			}
		}
	}
	relay := func(values ...int) {
		for _, value := range values {
			if !relayed[value] {
				relayed[value] = true
				for _, values := range owed {
					values[value] = ticks
				}
			}
		}
	}
	due := func(values pending) []int {
		return slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(value int) bool { return values[value] > ticks })
	}
	sendDue := func(peer, kind string, values pending) {
		if sent := due(values); len(sent) > 0 {
			n.Send(peer, node.Body{"type": kind, "values": sent})
			for _, value := range sent {
				values[value] = ticks + retryTicks
			}
		}
	}

	node.OnInit(n, func(records []record) {
		for _, peer := range n.NodeIDs() {
			if peer != n.ID() {
				owed[peer] = pending{}
			}
		}
		// A node that crashed does not know who has its values, so it sends them all again.
		for _, record := range records {
			seen[record.Value] = true
			if record.IsResponsible {
				relay(record.Value)
			}
		}
		n.SetTimer("tick", tick, tick)
	})
	node.Handle(n, "topology", func(m node.Message, _ struct{}) { n.Reply(m, nil) })
	node.Handle(n, "read", func(m node.Message, _ struct{}) {
		n.Reply(m, node.Body{"messages": slices.Sorted(maps.Keys(seen))})
	})
	node.Handle(n, "broadcast", func(m node.Message, body struct{ Message int }) {
		learn(true, body.Message)
		forHub[body.Message] = ticks
		sendDue(n.NodeIDs()[hub], "relay", forHub)
		n.Reply(m, nil)
	})
	node.Handle(n, "relay", func(m node.Message, body batch) {
		learn(true, body.Values...)
		relay(body.Values...)
		n.Reply(m, node.Body{"values": body.Values})
	})
	node.Handle(n, "relay_ok", func(_ node.Message, body batch) {
		for _, value := range body.Values {
			delete(forHub, value)
		}
	})
	node.Handle(n, "gossip", func(m node.Message, body batch) {
		learn(false, body.Values...)
		n.Reply(m, node.Body{"values": body.Values})
	})
	node.Handle(n, "gossip_ok", func(m node.Message, body batch) {
		for _, value := range body.Values {
			delete(owed[m.Src], value)
		}
	})
	node.OnTimer(n, func(string) {
		ticks++
		if len(due(forHub)) > 0 {
			hub = (hub + 1) % len(n.NodeIDs())
			for value := range forHub {
				forHub[value] = ticks
			}
			sendDue(n.NodeIDs()[hub], "relay", forHub)
		}
		for _, peer := range n.NodeIDs() {
			sendDue(peer, "gossip", owed[peer])
		}
		n.SetTimer("tick", tick, tick)
	})
	n.Run()
}
