//go:build integration

package operator

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/state"
	"troupe/wire"
)

// load gives each server a client with an ephemeral node and a watch.
func load(t *testing.T, all []*server) {
	t.Helper()
	open := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	for i, s := range all {
		c := connect(t, s)
		if i == 0 {
			if _, err := c.Create(t.Context(), "/app", []byte("x"), open, wire.ModePersistent); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.Sync(t.Context(), "/app"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Create(t.Context(), "/app/e", []byte("x"), open, wire.ModeEphemeralSequential); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.Get(t.Context(), "/app", true); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCommands_ReturnSameJSONFieldsAsZooKeeper: every admin command returns the same fields, with the same types, as on
// Apache ZooKeeper 3.9.6.
func TestCommands_ReturnSameJSONFieldsAsZooKeeper(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile("testdata/fields.tsv")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][][2]string{} // by role and command
	for line := range strings.Lines(string(data)) {
		if f := strings.Split(strings.TrimSpace(line), "\t"); len(f) == 4 {
			want[f[0]+" "+f[1]] = append(want[f[0]+" "+f[1]], [2]string{f[2], f[3]})
		}
	}
	if len(want) < 70 {
		t.Fatalf("only %d answers to compare", len(want))
	}
	alone, ensemble := start(t, 1, allowResetCommands), start(t, 3, allowResetCommands)
	// wait for the snapshot that the server takes at startup
	awaitPage(t, alone[0].commands+"/commands/last_snapshot", http.StatusOK, `"zxid" : "0",\s+"timestamp" : 1[0-9]{9},`)
	load(t, alone)
	load(t, ensemble)
	end := time.Now().Add(time.Minute) // some fields appear only once the server has a first sample
	for key, fields := range want {
		role, command, _ := strings.Cut(key, " ")
		s := alone[0]
		if role != "alone" {
			s = awaitMode(t, ensemble, state.Role(role))
		}
		err := s.hasFields(t, command, fields)
		for ; err != nil && time.Now().Before(end); err = s.hasFields(t, command, fields) {
			time.Sleep(10 * time.Millisecond)
		}
		if err != nil {
			t.Errorf("%s: %v", key, err)
		}
	}
}

// hasFields returns an error unless a command's response has the given fields with their types.
func (s *server) hasFields(t *testing.T, command string, fields [][2]string) (wrong error) {
	t.Helper()
	_, text, header := fetch(t, "GET", s.commands+"/commands/"+command, "", "")
	var answer any
	if err := json.Unmarshal([]byte(text), &answer); err != nil || header.Get("Content-Type") != "application/json" {
		return errors.Join(err, fmt.Errorf("%s: %s", header.Get("Content-Type"), text))
	}
	got := map[string]string{}
	flatten("", answer, got, numbers(text))
	for _, f := range fields {
		if got[f[0]] != f[1] {
			wrong = errors.Join(wrong, fmt.Errorf("%s has the type %q, want %s as in Apache ZooKeeper", f[0], got[f[0]], f[1]))
		}
	}
	return wrong
}

// variable matches JSON keys that vary between runs: session ids, server ids and paths.
var variable = regexp.MustCompile(`^(\d+|/.*)$`)

// flatten records the type of each JSON field under its path.
func flatten(path string, v any, to map[string]string, number func(name string) string) {
	put := func(kind string) {
		if path != "" {
			to[path] = kind
		}
	}
	below := func(name string) string { return strings.TrimPrefix(path+"/"+name, "/") }
	switch v := v.(type) {
	case map[string]any:
		put("object")
		for name, one := range v {
			if variable.MatchString(name) {
				name = "*"
			}
			flatten(below(name), one, to, number)
		}
	case []any:
		put("list")
		for _, one := range v {
			flatten(below("[]"), one, to, number)
		}
	case nil:
		put("null")
	case bool:
		put("bool")
	case string:
		put("string")
	case float64:
		put(number(path[strings.LastIndexByte(path, '/')+1:]))
	}
}

// numbers returns a function that gives the numeric type of a JSON field, by whether its value in the response text has
// a decimal point.
func numbers(text string) func(name string) string {
	return func(name string) string {
		if regexp.MustCompile(`"` + regexp.QuoteMeta(name) + `" : -?\d+\.`).MatchString(text) {
			return "float"
		}
		return "int"
	}
}
