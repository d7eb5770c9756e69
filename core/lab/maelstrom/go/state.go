package node

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
)

// State tells the model checker where the node keeps all its state. Other runs do not need it.
// The state must survive encoding/json, so all fields of its structs must be exported.
// The checker overwrites *state before each handler.
func State[S any](n *Node, state *S) { n.state = state }

type saved struct {
	ID      string   `json:"id"`
	NodeIDs []string `json:"node_ids"`
	LastID  int64    `json:"last_id"`
	Node    any      `json:"node"`
}

func (n *Node) save() json.RawMessage {
	text, err := json.Marshal(saved{n.id, n.nodeIDs, n.lastID, n.state})
	if err != nil {
		n.uncheckable = fmt.Sprintf("has a state that is not JSON (%v)", err)
		return json.RawMessage("{}")
	}
	return text
}

func (n *Node) load(text json.RawMessage) error {
	if n.firstState == nil {
		n.firstState = n.save()
		if n.state == nil {
			n.uncheckable = "does not call node.State"
		} else if field := lostField(reflect.TypeOf(n.state), map[reflect.Type]bool{}); field != "" {
			n.uncheckable = fmt.Sprintf("keeps state in the field `%s`, which encoding/json leaves out", field)
		}
	}
	if n.uncheckable != "" || n.state == nil {
		return nil
	}
	if string(text) == "null" {
		text = n.firstState
	}
	reflect.ValueOf(n.state).Elem().SetZero()
	loaded := saved{Node: n.state}
	err := json.Unmarshal(text, &loaded)
	n.id, n.nodeIDs, n.lastID = loaded.ID, loaded.NodeIDs, loaded.LastID
	return err
}

// lostField returns the name of a field within a type that encoding/json leaves out, or "".
func lostField(t reflect.Type, visited map[reflect.Type]bool) string {
	pointer := reflect.PointerTo(t)
	if visited[t] || pointer.Implements(reflect.TypeFor[json.Marshaler]()) ||
		pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return ""
	}
	visited[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return lostField(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			embedded := field.Anonymous && field.Type.Kind() == reflect.Struct
			if !field.IsExported() && !embedded || field.Tag.Get("json") == "-" {
				return field.Name
			}
			if name := lostField(field.Type, visited); name != "" {
				return name
			}
		}
	}
	return ""
}
