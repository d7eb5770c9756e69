package node

import (
	"encoding/json"
	"fmt"
	"maps"
)

// Body is a message body to send. A struct with JSON tags or a [json.RawMessage] works as well.
type Body = map[string]any

// Message is a message that arrived. A node may keep it and reply later.
type Message struct {
	Src  string
	Type string
	// ID is the body's msg_id, or 0.
	ID int64
	// InReplyTo is nil unless the message is a reply.
	InReplyTo *int64
	Body      json.RawMessage
}

// Decode reads the body into the value that target points to.
func (m Message) Decode(target any) error {
	return json.Unmarshal(m.Body, target)
}

// Err returns the error of an error reply, and nil for every other message.
func (m Message) Err() *Error {
	if m.Type != "error" {
		return nil
	}
	failure := &Error{Code: Crash}
	if err := m.Decode(failure); err != nil {
		return &Error{Crash, err.Error()}
	}
	return failure
}

// Code is one of Maelstrom's error codes.
type Code int

// Timeout and Crash mean that the operation may have happened. The other codes mean that it did not.
const (
	Timeout                Code = 0
	NodeNotFound           Code = 1
	NotSupported           Code = 10
	TemporarilyUnavailable Code = 11
	MalformedRequest       Code = 12
	Crash                  Code = 13
	Abort                  Code = 14
	KeyDoesNotExist        Code = 20
	KeyAlreadyExists       Code = 21
	PreconditionFailed     Code = 22
	TxnConflict            Code = 30
)

// Error is the content of an error reply.
type Error struct {
	Code Code   `json:"code"`
	Text string `json:"text"`
}

func (e *Error) Error() string {
	return fmt.Sprintf("error %d: %s", e.Code, e.Text)
}

// fields returns a copy of a body to which the library can add fields.
func fields(body any) Body {
	copied := Body{}
	if plain, ok := body.(Body); ok {
		maps.Copy(copied, plain)
		return copied
	}
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(marshal(body), &raw); err != nil {
		panic(fmt.Sprintf("a body must be a JSON object, and a %T is not", body))
	}
	for name, value := range raw {
		copied[name] = value
	}
	return copied
}

// marshal panics on a value that is not JSON, because that is a bug in the node.
func marshal(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}
