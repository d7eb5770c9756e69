// Package node helps to write a node for `synod maelstrom` or Maelstrom.
// The manual is docs/any-language.md in Synod's repository.
//
//	n := node.New()
//	node.Handle(n, "echo", func(m node.Message, body struct{ Echo any }) {
//		n.Reply(m, node.Body{"echo": body.Echo})
//	})
//	n.Run()
//
// Handlers run one at a time. They must not block or start goroutines. Go ranges over a map in a random
// order, so sort the keys wherever the order shows in what the node sends.
package node

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Node is one node. Make it with [New], register its handlers, and call [Node.Run].
type Node struct {
	onInit   func([]json.RawMessage)
	onTimer  func(string)
	handlers map[string]func(Message)
	// A callback is stored under the name of its timer, which is # and an id.
	callbacks map[string]callback
	// Under Maelstrom, a peer's message can overtake init.
	early []Message

	id      string
	nodeIDs []string
	lastID  int64
	now     time.Duration
	random  *rand.Rand

	output     *bufio.Writer
	stepped    bool
	realTimers map[string]time.Time

	state      any
	firstState json.RawMessage
	// uncheckable is the reason why the model checker cannot trust the current step.
	uncheckable string
}

type callback struct {
	dest string
	run  func(Message)
}

// New returns a node without handlers.
func New() *Node {
	return &Node{
		onInit:     func([]json.RawMessage) {},
		onTimer:    func(name string) { panic("the timer " + name + " expired, and OnTimer was not called") },
		handlers:   map[string]func(Message){},
		callbacks:  map[string]callback{},
		random:     rand.New(rand.NewPCG(rand.Uint64(), 0)),
		realTimers: map[string]time.Time{},
	}
}

// Handle registers the handler of one type of message, whose body is decoded into a B.
// A request that does not fit B gets the error [MalformedRequest].
func Handle[B any](n *Node, messageType string, handler func(m Message, body B)) {
	n.handlers[messageType] = func(m Message) {
		var body B
		if err := m.Decode(&body); err != nil {
			n.reject(m, MalformedRequest, err.Error())
			return
		}
		handler(m, body)
	}
}

// OnInit registers the handler that runs first in each life of the node, with the records of its
// earlier lives, each decoded into an R. The library sends init_ok.
func OnInit[R any](n *Node, handler func(records []R)) {
	n.onInit = func(raw []json.RawMessage) {
		records := make([]R, len(raw))
		for i := range raw {
			if err := json.Unmarshal(raw[i], &records[i]); err != nil {
				panic(fmt.Sprintf("the record %s does not fit the handler of OnInit: %v", raw[i], err))
			}
		}
		handler(records)
	}
}

// OnTimer registers the handler of all timers of [Node.SetTimer].
func OnTimer(n *Node, handler func(name string)) { n.onTimer = handler }

// ID returns this node's name, such as "n1".
func (n *Node) ID() string { return n.id }

// NodeIDs returns the names of all nodes, this one included.
func (n *Node) NodeIDs() []string { return slices.Clone(n.nodeIDs) }

// Now returns the time, which is virtual in stepped mode. The model checker refuses a node that reads it.
func (n *Node) Now() time.Duration {
	n.uncheckable = "reads the clock"
	return n.now
}

// Random returns random numbers, from the test's seed in stepped mode.
// The model checker refuses a node that draws any.
func (n *Node) Random() *rand.Rand {
	n.uncheckable = "draws random numbers"
	return n.random
}

// Send sends a message.
func (n *Node) Send(dest string, body any) {
	n.print(struct {
		Src  string `json:"src"`
		Dest string `json:"dest"`
		Body any    `json:"body"`
	}{n.id, dest, body})
}

// Reply answers a message. The reply's type is the request's with _ok, unless the body has a type.
// The body may be nil.
func (n *Node) Reply(request Message, body any) {
	reply := fields(body)
	if _, ok := reply["type"]; !ok {
		reply["type"] = request.Type + "_ok"
	}
	delete(reply, "msg_id")
	// A reply always has in_reply_to, so that a node without a handler for it drops it. No request has the id 0.
	reply["in_reply_to"] = request.ID
	n.Send(request.Src, reply)
}

// ReplyError answers a message with an error.
func (n *Node) ReplyError(request Message, code Code, text string) {
	n.Reply(request, Body{"type": "error", "code": code, "text": text})
}

// Request sends a message with a new msg_id to a node or a service, and returns the id.
// The reply goes to the handler of its type, if there is one.
func (n *Node) Request(dest string, body any) int64 {
	n.lastID++
	request := fields(body)
	request["msg_id"] = n.lastID
	n.Send(dest, request)
	return n.lastID
}

// Call is like [Node.Request], and runs then once: with the reply, or after timeout with the error [Timeout].
func (n *Node) Call(dest string, body any, timeout time.Duration, then func(reply Message)) {
	n.wait(n.Request(dest, body), timeout, callback{dest, then})
}

// After runs then once, after a delay.
func (n *Node) After(delay time.Duration, then func()) {
	n.lastID++
	n.wait(n.lastID, delay, callback{n.id, func(Message) { then() }})
}

func (n *Node) wait(id int64, delay time.Duration, then callback) {
	n.callbacks[timerOf(id)] = then
	n.SetTimer(timerOf(id), delay, delay)
}

func timerOf(id int64) string { return fmt.Sprint("#", id) }

// SetTimer calls the handler of [OnTimer] once, after a random delay from least to most.
// The timer replaces one of the same name.
func (n *Node) SetTimer(name string, least, most time.Duration) {
	if least < 0 || most < least {
		panic(fmt.Sprintf("the timer %s needs 0 <= least <= most, not %v and %v", name, least, most))
	}
	n.tell(Body{"type": "set_timer", "name": name, "min_ms": float64(least) / 1e6, "max_ms": float64(most) / 1e6})
	if !n.stepped {
		n.realTimers[name] = time.Now().Add(max(time.Millisecond, least+rand.N(most-least+1)))
	}
}

// CancelTimer stops a timer, if it is set.
func (n *Node) CancelTimer(name string) {
	n.tell(Body{"type": "cancel_timer", "name": name})
	delete(n.realTimers, name)
}

// Record appends a value to the node's records. It is durable before any message of this handler leaves.
func (n *Node) Record(value any) { n.tell(Body{"type": "record", "value": value}) }

// Snapshot replaces all of the node's records by this one, atomically.
func (n *Node) Snapshot(value any) { n.tell(Body{"type": "snapshot", "value": value}) }
