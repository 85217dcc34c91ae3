package health

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Reason says why a server is unavailable, or warns of a condition while it serves. Package reason has the catalogue.
// The zero value means that there is nothing to report.
type Reason struct {
	Code string // stable, for scripts and alerts
	Text string // the cause and the remedy, for people

	messages string // the result of Messages as JSON, so that reasons can be compared
}

// Message is one statement of a Reason or a Report, in a form that the console can translate. The codes are not those of
// reasons, several of which share a code.
type Message struct {
	Code   string   `json:"code,omitempty"`
	Fields []string `json:"fields,omitempty"` // the variable parts of Text; "" for one that is withheld
	Text   string   `json:"text"`             // in English, for a reader that does not know the code
}

// NewMessage returns a message with the arguments of its format as fields.
func NewMessage(code, format string, args ...any) Message {
	m := Message{Code: code, Text: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		m.Fields = append(m.Fields, fmt.Sprint(arg))
	}
	return m
}

// Error returns the text, so that a Reason keeps its code when it is passed on as an error.
func (r Reason) Error() string { return r.Text }

// Messages returns what Text says, statement by statement.
func (r Reason) Messages() (all []Message) {
	switch {
	case r.Text == "":
	case r.messages == "":
		all = []Message{{Code: r.Code, Text: r.Text}}
	default:
		if err := json.Unmarshal([]byte(r.messages), &all); err != nil {
			panic(err) // unreachable: WithMessages has encoded them
		}
	}
	return all
}

// WithMessages returns the reason with other messages.
func (r Reason) WithMessages(all ...Message) Reason {
	text, err := json.Marshal(all)
	if err != nil {
		panic(err) // unreachable: a message has only strings
	}
	r.messages = string(text)
	return r
}

// Append returns the reason with a separator and another reason after it. The code stays.
func (r Reason) Append(separator string, other Reason) Reason {
	all := slices.Concat(r.Messages(), other.Messages())
	r.Text += separator + other.Text
	return r.WithMessages(all...)
}

// MemberMessages returns the messages for the problems that the members' states and links explain.
func (r Report) MemberMessages() (all []Message) {
	for _, m := range r.Members {
		all = append(all, Message{Code: "member_" + string(m.State), Fields: []string{fmt.Sprint(m.ID), fmt.Sprint(m.LagMillis / 1000)}, Text: m.problem()})
		for _, peer := range m.Unlinked {
			all = append(all, unlinkedMessage(m.ID, peer))
		}
	}
	for _, id := range r.NonMembers {
		all = append(all, nonMemberMessage(id))
	}
	return all
}
