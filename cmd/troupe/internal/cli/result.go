package cli

import (
	"encoding/base64"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

// result is a command's output: lines of text or, with --json, the fields of one JSON object. Commands produce both,
// and the unwanted form is discarded.
type result struct {
	out    *printer
	fields map[string]any // nil for text
}

func newResult(out *printer, asJSON bool) *result {
	a := &result{out: out}
	if asJSON {
		a.fields = map[string]any{}
	}
	return a
}

// line prints a line of text.
func (a *result) line(format string, args ...any) { a.print(fmt.Sprintf(format, args...) + "\n") }

// print prints text without adding a newline.
func (a *result) print(text string) {
	if a.fields == nil {
		a.out.text(text)
	}
}

// setField sets a field of the command's JSON result. It does nothing without --json.
func (a *result) setField(name string, value any) {
	if a.fields != nil {
		a.fields[name] = value
	}
}

// add appends an element to an array field of the command's JSON result. It does nothing without --json.
func (a *result) add(name string, element any) {
	if a.fields != nil {
		list, _ := a.fields[name].([]any)
		a.fields[name] = append(list, element)
	}
}

// printStat prints a Stat.
func (a *result) printStat(s wire.Stat) {
	for _, f := range []struct {
		name, member string
		value        any
	}{
		{"cZxid", "czxid", s.Czxid.String()}, {"ctime", "ctime", s.Ctime},
		{"mZxid", "mzxid", s.Mzxid.String()}, {"mtime", "mtime", s.Mtime},
		{"pZxid", "pzxid", s.Pzxid.String()}, {"cversion", "cversion", s.Cversion},
		{"dataVersion", "version", s.Version}, {"aclVersion", "aversion", s.Aversion},
		{"ephemeralOwner", "ephemeralOwner", s.EphemeralOwner.String()},
		{"dataLength", "dataLength", s.DataLength}, {"numChildren", "numChildren", s.NumChildren},
	} {
		shown := f.value
		if ms, ok := shown.(int64); ok {
			shown = time.UnixMilli(ms).Format("Mon Jan 02 15:04:05 MST 2006")
		}
		a.line("%s = %v", f.name, shown)
		if a.fields != nil {
			stat, _ := a.fields["stat"].(map[string]any)
			if stat == nil {
				stat = map[string]any{}
				a.fields["stat"] = stat
			}
			stat[f.member] = f.value
		}
	}
}

// data prints a znode's data.
func (a *result) data(b []byte) {
	if b == nil {
		a.line("null")
	} else {
		a.line("%s", b)
	}
	a.fieldData(b)
}

// fieldData puts znode data into the JSON result: as "data" if it is valid UTF-8, and otherwise as "dataBase64".
func (a *result) fieldData(b []byte) {
	switch {
	case b == nil:
		a.setField("data", nil)
	case utf8.Valid(b):
		a.setField("data", string(b))
	default:
		a.setField("dataBase64", base64.StdEncoding.EncodeToString(b))
	}
}

// finish prints the command's error, or the complete JSON object.
func (a *result) finish(command string, err error) error {
	if a.fields == nil {
		if err != nil {
			a.out.printError(err.Error())
		}
		return a.out.flush()
	}
	a.fields["command"] = command
	a.fields["ok"] = err == nil
	if err != nil {
		a.fields["error"] = err.Error()
		a.fields["code"] = output.CodeOf(err)
		if f, ok := errors.AsType[*commandError](err); ok {
			a.fields["code"] = f.code
		}
	}
	return a.out.printJSON(a.fields)
}
