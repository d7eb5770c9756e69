package node_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/node"
)

const initBody = `"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]`

func line(src, body, extra string) string {
	return fmt.Sprintf(`{"src":%q,"dest":"n1","body":{%s},"synod":{%s}}`, src, body, extra)
}

func sample() *node.Node {
	n := node.New()
	s := struct{ Total int }{}
	node.State(n, &s)
	node.OnInit(n, func(records []int) {
		for _, delta := range records {
			s.Total += delta
		}
	})
	node.Handle(n, "add", func(m node.Message, body struct{ Delta int }) {
		s.Total += body.Delta
		n.Record(body.Delta)
		n.Reply(m, node.Body{"total": s.Total})
	})
	on := func(messageType string, handler func(node.Message)) {
		node.Handle(n, messageType, func(m node.Message, _ struct{}) { handler(m) })
	}
	on("compact", func(node.Message) { n.Snapshot(s.Total) })
	on("draw", func(m node.Message) { n.Reply(m, node.Body{"value": n.Random().Int()}) })
	on("clock", func(m node.Message) { n.Reply(m, node.Body{"ns": n.Now()}) })
	on("read", func(m node.Message) {
		n.Call("lin-kv", m.Body, 50*time.Millisecond, func(reply node.Message) {
			if err := reply.Err(); err != nil {
				n.ReplyError(m, err.Code, err.Text)
			} else {
				n.Reply(m, reply.Body)
			}
		})
	})
	on("wait", func(node.Message) {
		n.SetTimer("cancelled", 0, 0)
		n.CancelTimer("cancelled")
		n.After(2*time.Millisecond, func() { n.SetTimer("ring", time.Millisecond, 3*time.Millisecond) })
	})
	node.OnTimer(n, func(name string) { n.Send("n2", node.Body{"type": name}) })
	return n
}

// run returns what the node printed, as "dest body", without init_ok and an empty done.
func run(t *testing.T, n *node.Node, inputs ...string) (printed []string) {
	t.Helper()
	var output strings.Builder
	if err := n.Serve(strings.NewReader(strings.Join(inputs, "\n")), &output); err != nil {
		t.Fatal(err)
	}
	for lines := json.NewDecoder(strings.NewReader(output.String())); lines.More(); {
		var message struct {
			Dest string
			Body json.RawMessage
		}
		if err := lines.Decode(&message); err != nil {
			t.Fatal(err)
		}
		if body := string(message.Body); body != `{"type":"done"}` && !strings.Contains(body, "init_ok") {
			printed = append(printed, message.Dest+" "+body)
		}
	}
	return printed
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestOnlySynodGetsAHello(t *testing.T) {
	expect(t, run(t, sample()))
	t.Setenv("SYNOD_MAELSTROM", "1")
	expect(t, run(t, sample()), `synod {"type":"hello"}`)
}

func TestRecordsComeBackWithInitAndAnEarlyMessageWaits(t *testing.T) {
	add, compact := line("c1", `"type":"add","msg_id":7,"delta":4`, ""), line("c1", `"type":"compact"`, "")
	expect(t, run(t, sample(), add, line("c0", initBody, `"records":[1,2]`), compact),
		`synod {"type":"record","value":4}`,
		`c1 {"in_reply_to":7,"total":7,"type":"add_ok"}`,
		`synod {"type":"snapshot","value":7}`)
}

func TestRequestsGetErrorsAndRepliesDoNot(t *testing.T) {
	got := run(t, sample(), line("c0", initBody, ""), line("c1", `"type":"add","delta":"a"`, ""),
		line("c1", `"type":"odd"`, ""), line("n2", `"type":"odd_ok","in_reply_to":0`, ""))
	if len(got) != 2 || !strings.Contains(got[0], `"code":12`) || !strings.Contains(got[1], `"code":10`) {
		t.Error(got)
	}
}

func TestACallbackRunsOnceWithTheReplyOrTheTimeout(t *testing.T) {
	start, read := line("c0", initBody, `"now":2000000`), line("c1", `"type":"read","msg_id":8`, "")
	reply := line("lin-kv", `"type":"read_ok","msg_id":3,"in_reply_to":2001,"value":5`, "")
	expect(t, run(t, sample(), start, read, reply, reply),
		`lin-kv {"msg_id":2001,"type":"read"}`,
		`synod {"max_ms":50,"min_ms":50,"name":"#2001","type":"set_timer"}`,
		`synod {"name":"#2001","type":"cancel_timer"}`,
		`c1 {"in_reply_to":8,"type":"read_ok","value":5}`)
	expect(t, run(t, sample(), start, read, line("synod", `"type":"timer","name":"#2001"`, ""), reply)[2:],
		`c1 {"code":0,"in_reply_to":8,"text":"timed out","type":"error"}`)
}

func TestSynodDecidesTheClockAndTheRandomNumbers(t *testing.T) {
	draw := func(seed string) string {
		return run(t, sample(), line("c0", initBody, `"seed":`+seed), line("c1", `"type":"draw"`, ""))[0]
	}
	if first := draw("1"); first != draw("1") || first == draw("2") {
		t.Error("the seed does not decide", first)
	}
	expect(t, run(t, sample(), line("c0", initBody, ""), line("c1", `"type":"clock"`, `"now":15`)),
		`c1 {"in_reply_to":0,"ns":15,"type":"clock_ok"}`)
}

func state(total int) string {
	return fmt.Sprintf(`"state":{"id":"n1","node_ids":["n1","n2"],"last_id":0,"node":{"Total":%d}}`, total)
}

func TestEachCheckedStepStartsFromTheGivenState(t *testing.T) {
	add := line("c1", `"type":"add","delta":1`, state(5))
	got := run(t, sample(), add, add, line("c0", initBody, `"state":null`))
	done := func(total int) string { return `synod {` + state(total) + `,"type":"done"}` }
	expect(t, []string{got[2], got[5], got[6]}, done(6), done(6), done(0))
}

func TestTheLibraryReportsWhatTheCheckerCannotSee(t *testing.T) {
	check := func(n *node.Node, input, reason string) {
		t.Helper()
		if got := run(t, n, input); !strings.Contains(got[len(got)-1], `"uncheckable":"`+reason) {
			t.Error(reason, got)
		}
	}
	check(sample(), line("c1", `"type":"clock"`, state(0)), "reads the clock")
	check(sample(), line("c1", `"type":"draw"`, state(0)), "draws random numbers")
	check(sample(), line("c1", `"type":"read"`, state(0)), "waits with a callback")
	start := line("c0", initBody, `"state":null`)
	check(node.New(), start, "does not call node.State")
	hiding := node.New()
	node.State(hiding, &struct{ Log []struct{ term int } }{})
	check(hiding, start, "keeps state in the field `term`")
}

func TestWithoutSynodTimersAreReal(t *testing.T) {
	stdin, input := io.Pipe()
	output, stdout := io.Pipe()
	defer time.AfterFunc(time.Minute, func() { stdout.Close() }).Stop()
	ended := make(chan error)
	go func() { ended <- sample().Serve(stdin, stdout) }()
	go func() {
		for _, body := range []string{initBody, `"type":"compact"`, `"type":"wait"`} {
			fmt.Fprintf(input, `{"src":"c1","dest":"n1","body":{%s}}`+"\n", body)
		}
	}()
	lines := bufio.NewScanner(output)
	for _, want := range []string{`"init_ok"`, `"ring"`} {
		if !lines.Scan() || !strings.Contains(lines.Text(), want) {
			t.Fatalf("got %q, want %s", lines.Text(), want)
		}
	}
	input.Close()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
