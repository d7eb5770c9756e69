package node

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"time"
)

const synod = "synod"

// input is one line of the input. Synod is nil unless the node runs in stepped mode.
type input struct {
	Src   string
	Body  json.RawMessage
	Synod *struct {
		Now     time.Duration
		Seed    *uint64
		Records []json.RawMessage
		State   json.RawMessage
	}
}

// Run handles the messages on stdin until it ends. Write logs to stderr, as package log does.
func (n *Node) Run() {
	if err := n.Serve(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

// Serve is [Node.Run] on other streams.
func (n *Node) Serve(in io.Reader, out io.Writer) error {
	n.output = bufio.NewWriter(out)
	if os.Getenv("SYNOD_MAELSTROM") == "1" {
		n.print(json.RawMessage(`{"dest":"synod","body":{"type":"hello"}}`))
	}
	if err := n.output.Flush(); err != nil {
		return err
	}
	inputs := json.NewDecoder(in)
	var first input
	err := inputs.Decode(&first)
	if n.stepped = first.Synod != nil; err == nil && n.stepped {
		err = n.serveStepped(first, inputs)
	} else if err == nil {
		err = n.serveReal(first, inputs)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (n *Node) serveStepped(next input, inputs *json.Decoder) error {
	for next.Synod != nil {
		n.now, n.uncheckable = next.Synod.Now, ""
		if next.Synod.Seed != nil {
			n.random = rand.New(rand.NewPCG(*next.Synod.Seed, 0))
		}
		checked := next.Synod.State != nil
		if checked {
			if err := n.load(next.Synod.State); err != nil {
				return err
			}
		}
		if err := n.receive(next, next.Synod.Records); err != nil {
			return err
		}
		done := Body{"type": "done"}
		if checked {
			done["state"] = n.save()
			if len(n.callbacks) > 0 {
				n.uncheckable = "waits with a callback"
			}
			if n.uncheckable != "" {
				done["uncheckable"] = n.uncheckable
			}
		}
		n.tell(done)
		if err := n.output.Flush(); err != nil {
			return err
		}
		next = input{}
		if err := inputs.Decode(&next); err != nil {
			return err
		}
	}
	return errors.New(`an input in stepped mode has no key "synod"`)
}

func (n *Node) serveReal(first input, inputs *json.Decoder) error {
	inbox, failed, stopped := make(chan input), make(chan error, 1), make(chan struct{})
	defer close(stopped)
	go func() {
		for next := first; ; {
			select {
			case inbox <- next:
			case <-stopped:
				return
			}
			next = input{}
			if err := inputs.Decode(&next); err != nil {
				failed <- err
				return
			}
		}
	}()
	// The clock starts at the date, so that it also grows from one life to the next.
	start := time.Now()
	clock := func() time.Duration { return time.Duration(start.UnixNano()) + time.Since(start) }
	for {
		var name string
		var due time.Time
		for candidate, at := range n.realTimers {
			if due.IsZero() || at.Before(due) {
				name, due = candidate, at
			}
		}
		var expired <-chan time.Time
		if !due.IsZero() {
			expired = time.After(time.Until(due))
		}
		select {
		case err := <-failed:
			return err
		case <-expired:
			n.now = clock()
			delete(n.realTimers, name)
			n.expire(name)
		case next := <-inbox:
			n.now = clock()
			if err := n.receive(next, nil); err != nil {
				return err
			}
		}
		if err := n.output.Flush(); err != nil {
			return err
		}
	}
}

func (n *Node) receive(next input, records []json.RawMessage) error {
	var head struct {
		Type      string
		ID        int64  `json:"msg_id"`
		InReplyTo *int64 `json:"in_reply_to"`
	}
	if err := json.Unmarshal(next.Body, &head); err != nil {
		return fmt.Errorf("the body %s from %s: %w", next.Body, next.Src, err)
	}
	m := Message{next.Src, head.Type, head.ID, head.InReplyTo, next.Body}
	switch {
	case m.Src == synod && m.Type == "timer":
		var timer struct{ Name string }
		if err := m.Decode(&timer); err != nil {
			return err
		}
		n.expire(timer.Name)
	case m.Type == "init":
		var names struct {
			ID  string   `json:"node_id"`
			IDs []string `json:"node_ids"`
		}
		if err := m.Decode(&names); err != nil {
			return err
		}
		// Ids start at the clock's microseconds, so that a late reply to an earlier life matches no request.
		n.id, n.nodeIDs, n.lastID = names.ID, names.IDs, n.now.Microseconds()
		n.onInit(records)
		n.Reply(m, nil)
		for _, early := range n.early {
			n.dispatch(early)
		}
		n.early = nil
	case n.id == "":
		n.early = append(n.early, m)
	default:
		n.dispatch(m)
	}
	return nil
}

func (n *Node) dispatch(m Message) {
	if m.InReplyTo != nil {
		name := timerOf(*m.InReplyTo)
		if waiting, ok := n.callbacks[name]; ok {
			delete(n.callbacks, name)
			n.CancelTimer(name)
			waiting.run(m)
			return
		}
	}
	if handler, ok := n.handlers[m.Type]; ok {
		handler(m)
	} else if m.InReplyTo == nil {
		n.reject(m, NotSupported, "no handler for "+m.Type)
	}
}

func (n *Node) reject(m Message, code Code, text string) {
	fmt.Fprintf(os.Stderr, "%s rejects %s from %s: %s\n", n.id, m.Type, m.Src, text)
	// An error in answer to a reply could bounce between two nodes for ever.
	if m.InReplyTo == nil {
		n.ReplyError(m, code, text)
	}
}

func (n *Node) expire(name string) {
	waiting, ok := n.callbacks[name]
	if !ok {
		n.onTimer(name)
		return
	}
	delete(n.callbacks, name)
	body := Body{"type": "error", "code": Timeout, "text": "timed out"}
	waiting.run(Message{Src: waiting.dest, Type: "error", Body: marshal(body)})
}

func (n *Node) tell(body Body) {
	if n.stepped {
		n.Send(synod, body)
	}
}

// print buffers a line. The writer keeps an error until the next Flush returns it.
func (n *Node) print(line any) {
	_, _ = n.output.Write(append(marshal(line), '\n'))
}
