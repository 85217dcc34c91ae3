package manual

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/event"
)

// TestCodes_ManualListsEveryUnavailabilityReasonAndLogEvent checks that the manual lists every unavailability reason and log event. It also
// fails for a log event at level info or above that has no code.
func TestCodes_ManualListsEveryUnavailabilityReasonAndLogEvent(t *testing.T) {
	// Many reasons have this advice, which the page gives once.
	const firewallAdvice = ". If a server runs but does not answer, check the firewall and the source address of the connections"
	toCell := strings.NewReplacer("{}", "…", firewallAdvice, "")
	var reasons []string
	for _, r := range reason.AllTemplates() {
		reasons = append(reasons, fmt.Sprintf("| `%s` | %s |\n", r.Code, EscapeCell(toCell.Replace(r.Text))))
	}
	page := pageNamed(t, "codes")
	text := withTable(t, page.Text(), "reasons", "| code | cause and remedy |\n|---|---|\n", reasons)
	checkGenerated(t, page.File(), withTable(t, text, "log events", "| code | level | message |\n|---|---|---|\n", logEvents(t)))
}

// withTable replaces the table that follows a marker.
func withTable(t *testing.T, text, name, header string, rows []string) string {
	t.Helper()
	marker := "<!-- made by a test: " + name + " -->\n"
	before, rest, found := strings.Cut(text, marker)
	if !found {
		t.Fatalf("the page lacks the marker %q", marker)
	}
	slices.Sort(rows)
	text = before + marker + header + strings.Join(slices.Compact(rows), "")
	if _, after, more := strings.Cut(rest, "\n\n"); more {
		text += "\n" + after
	}
	return text
}

// logEvents returns a table row for each log event in the server's source.
func logEvents(t *testing.T) (rows []string) {
	t.Helper()
	types, logged := eventTypes(t), make(map[string]bool)
	for _, dir := range []string{"actors", "persistence", "cmd/troupe"} {
		err := filepath.WalkDir(filepath.Join("..", "..", "..", dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			positions := token.NewFileSet()
			file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for _, e := range eventsIn(file, types) {
				logged[e.code] = true
				if e.code != "" {
					rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", e.code, e.level, EscapeCell(e.describe(t))))
				} else if !e.computedCode {
					t.Errorf(`%s: the log event has no code; want .Str("code", "snake_case")`, positions.Position(e.pos))
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, typ := range event.Types() {
		if !logged[typ.Code] { // its log line is made from the type alone
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", typ.Code, typ.Level, EscapeCell(strings.ReplaceAll(typ.Text, "{server}", "…"))))
		}
	}
	return rows
}

var typeDefinition = regexp.MustCompile(`(\w+)\s+= define\("(\w+)"`)

// eventTypes returns the types of package event by the names of their variables.
func eventTypes(t *testing.T) map[string]*event.Type {
	t.Helper()
	paths, _ := filepath.Glob("../../../actors/telemetry/event/*.go") // fails only for a bad pattern
	types := make(map[string]*event.Type)
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range typeDefinition.FindAllStringSubmatch(string(source), -1) {
			types[m[1]] = event.Lookup(m[2])
		}
	}
	if len(types) != len(event.Types()) {
		t.Fatalf("found %d of the %d event types in the source", len(types), len(event.Types()))
	}
	return types
}

// typeIn returns the event type that an expression names, or nil.
func typeIn(e ast.Node, types map[string]*event.Type) (found *event.Type) {
	ast.Inspect(e, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && fmt.Sprint(s.X) == "event" && types[s.Sel.Name] != nil {
			found = types[s.Sel.Name]
		}
		return found == nil
	})
	return found
}

// logEvent is a chain of zerolog calls, such as log.Warn().Str("code", "x").Msg("y").
type logEvent struct {
	pos                  token.Pos
	level, code, message string
	computedCode         bool // the code is not a literal, as for an unavailability reason
}

// meanings describes the log events whose whole message is computed, and whose event type has no text.
var meanings = map[string]string{
	"actor_library_warning":          "a warning or an error of the Proto.Actor library, in its own words",
	"client_disconnected":            "the server has closed a client's connection, and the message says why",
	"import_old_files_stale":         "ZooKeeper's version-2 directory is not updated after the import, so use 'troupe backup' instead of copying it",
	"membership_differs_from_config": "the stored membership, which is in effect, differs from the configured server.N lines",
	"runtime_output":                 "output of the Go runtime, such as a goroutine's stack, in the field text",
	"session_expired":                "a session has expired",
	"sessions_expired":               "many sessions have expired at once; the level debug lists them",
	"start_retry":                    "the server retries its start, because a port is in use or its own host name does not resolve",
}

// describe returns the event's message or, if that has no constant part, its meaning in parentheses.
func (e logEvent) describe(t *testing.T) string {
	t.Helper()
	if strings.Trim(e.message, "…:;,. ") != "" {
		return e.message
	}
	meaning := meanings[e.code]
	if typ := event.Lookup(e.code); meaning == "" && typ != nil {
		meaning = strings.ReplaceAll(typ.Text, "{server}", "…")
	}
	if meaning == "" {
		t.Errorf("the message of %s has no constant part; want an entry in meanings", e.code)
	}
	return "(" + meaning + ")"
}

var levels = map[string]string{"Info": "info", "Warn": "warn", "Error": "error"}

// eventsIn finds the zerolog events in a Go file. An event that is built in several statements is paired with the next
// Msg call in the file.
func eventsIn(file *ast.File, types map[string]*event.Type) (events []logEvent) {
	ast.Inspect(file, func(n ast.Node) bool {
		e, calls := logEvent{}, 0
		if assignment, ok := n.(*ast.AssignStmt); ok && len(assignment.Rhs) == 1 { // an event that is emitted by a later statement
			if _, isCall := assignment.Rhs[0].(*ast.CallExpr); !isCall && typeIn(assignment, types) != nil {
				typ := typeIn(assignment, types)
				events = append(events, logEvent{level: typ.Level.String(), code: typ.Code})
				return false
			}
		}
		for call, ok := n.(*ast.CallExpr); ok; calls++ {
			method, isMethod := call.Fun.(*ast.SelectorExpr)
			if !isMethod {
				break
			}
			switch name := method.Sel.Name; {
			case name == "Msg" || name == "Msgf":
				e.message = literal(call.Args[0])
			case name == "Str" && literal(call.Args[0]) == "code":
				e.code = literal(call.Args[1])
				if strings.Contains(e.code, "…") {
					e.code, e.computedCode = "", true
				}
			case name == "Emit" && typeIn(method.X, types) != nil:
				typ := typeIn(method.X, types)
				e.code = typ.Code
				e.level = typ.Level.String()
			case levels[name] != "" && len(call.Args) == 0 && calls > 0:
				e.pos, e.level = call.Pos(), levels[name]
			}
			call, ok = method.X.(*ast.CallExpr)
		}
		if e.level != "" || e.code != "" {
			events = append(events, e)
			return false
		}
		for i := len(events) - 1; i >= 0 && events[i].message == ""; i-- {
			events[i].message = e.message
		}
		return true
	})
	return events
}

var formatVerb = regexp.MustCompile(`%[-+#.\d]*[a-z]`)

// literal returns the text of a string expression, with … for the parts that are computed.
func literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return formatVerb.ReplaceAllString(text, "…")
		}
	case *ast.BinaryExpr:
		return literal(e.X) + literal(e.Y)
	}
	return "…"
}
