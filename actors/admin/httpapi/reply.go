package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"troupe/actors/admin/adminapi"
)

// statusError is a command's error with its HTTP status.
type statusError struct {
	status     int
	why        string
	hiddenPath string // the znode that an ACL hides, if that is the cause
}

func (e *statusError) Error() string { return e.why }

func refusal(status int, why string) error { return &statusError{status: status, why: why} }

// errorStatus returns the HTTP status of a command's error. An error without one comes from a part of the server that
// has not answered.
func errorStatus(err error) int {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status
	}
	return http.StatusServiceUnavailable
}

// replying adapts a function that returns a struct of package adminapi to the table of commands.
func replying[R any](run func(*commandService, *commandRequest) (*R, error)) func(*commandService, *commandRequest, *orderedObject) {
	return func(s *commandService, q *commandRequest, o *orderedObject) {
		reply, err := run(s, q)
		if err != nil {
			q.fail(o, errorStatus(err), err.Error())
			return
		}
		*o = replyFields(reply)
	}
}

// replyFields returns a reply's fields as encoding/json encodes them, so that encode decides only the white space.
func replyFields(reply any) orderedObject {
	text, err := json.Marshal(reply)
	mustBeJSON(err)
	switch reply.(type) {
	case *adminapi.BackupBarrier, *adminapi.Reload, *adminapi.Servers, *adminapi.Znode: // released with indented values
		return splitNested(text).(orderedObject)
	}
	return splitObject(text)
}

// splitObject returns the fields of a JSON object, each with a json.RawMessage.
func splitObject(text []byte) (o orderedObject) {
	d := json.NewDecoder(bytes.NewReader(text))
	_, err := d.Token() // the opening brace
	mustBeJSON(err)
	for d.More() {
		name, err := d.Token()
		mustBeJSON(err)
		var value json.RawMessage
		mustBeJSON(d.Decode(&value))
		o.put(name.(string), value)
	}
	return o
}

// splitNested splits the objects and arrays of a JSON value at every depth.
func splitNested(text json.RawMessage) any {
	switch text[0] {
	case '{':
		o := splitObject(text)
		for i, f := range o {
			o[i].value = splitNested(f.value.(json.RawMessage))
		}
		return o
	case '[':
		var elements []json.RawMessage
		mustBeJSON(json.Unmarshal(text, &elements))
		list := make([]any, len(elements))
		for i, e := range elements {
			list[i] = splitNested(e)
		}
		return list
	}
	return text
}

func mustBeJSON(err error) {
	if err != nil {
		panic(fmt.Errorf("bug: a value in an admin response cannot be encoded as JSON: %w", err))
	}
}

// orEmpty returns a list that is [] in JSON, and not null, if it has no elements.
func orEmpty(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}
