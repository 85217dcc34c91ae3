package session

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// traceErrors returns a function that returns the new lines of a trace with --errors.
func (f *fixture) traceErrors() func() string {
	id, err := f.Metrics.Traces.Start(requesttrace.Filter{OnlyErrors: true})
	require.NoError(f.T, err)
	return func() (text string) {
		batch, _ := f.Metrics.Traces.Read(id)
		for _, l := range batch.Lines {
			text += strings.Join(strings.Fields(fmt.Sprintln(strings.TrimPrefix(l.Session, requesttrace.NoSession), l.Op, l.Path, l.Result, l.Detail)), " ") + "\n"
		}
		return text
	}
}

// walkServerSource visits the syntax of the server's code, without its tests.
func walkServerSource(t *testing.T, visit func(file string, n ast.Node)) {
	require.NoError(t, filepath.WalkDir("../..", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(syntax, func(n ast.Node) bool {
			visit(filepath.ToSlash(file), n)
			return true
		})
		return nil
	}))
}

// source returns a name such as a.b.c, or the value of string literals that are joined with +.
func source(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return source(e.X) + "." + e.Sel.Name
	case *ast.BinaryExpr:
		return source(e.X) + source(e.Y)
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // "" for a number
		return text
	}
	return ""
}

// declaredReasons returns the text of each constant of the types disconnects.Reason and connection.Reason, by its name.
func declaredReasons(t *testing.T) map[string]string {
	all := make(map[string]string)
	walkServerSource(t, func(file string, n ast.Node) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 || source(spec.Values[0]) == "" {
			return
		}
		kind := source(spec.Type)
		if kind == "disconnects.Reason" || kind == "connection.Reason" || kind == "Reason" && strings.Contains(file, "/connection/") {
			all[spec.Names[0].Name] = source(spec.Values[0])
		}
	})
	if len(all) < 40 {
		t.Fatalf("found only %d reasons in the source: %v", len(all), all)
	}
	return all
}

func TestTrace_ShowsEveryReasonInEveryPhaseOfAConnection(t *testing.T) {
	phases := map[string]func(*fixture){
		"connect":        func(f *fixture) { f.settle() },
		"0x9 connect":    func(f *fixture) { f.send(connectFrame(wire.ConnectRequest{Session: 9, Timeout: 4000})) },
		"0x7 disconnect": (*fixture).connect,
	}
	for name, reason := range declaredReasons(t) {
		for begin, reach := range phases {
			withFixture(t, func(f *fixture) {
				read := f.traceErrors()
				reach(f)
				f.tell(&Close{Reason: disconnects.NewError(disconnects.Reason(reason), "limit", 5, "error", "SECRET")})
				got, want := read(), strings.TrimPrefix(reason, "connection closed: ")+" (limit=5)\n"
				if !strings.HasPrefix(got, begin+" ConnectionLoss ") || !strings.HasSuffix(got, want) || strings.Count(got, "\n") != 1 {
					f.Errorf("%s: the trace has %q, want one line from %q to %q", name, got, begin, want)
				}
			})
		}
	}
}

// TestTrace_IsBypassedOnlyByWarnings covers the reasons that no session actor sees: they must be given to Log.Refuse, since
// Log.Add only logs.
func TestTrace_IsBypassedOnlyByWarnings(t *testing.T) {
	reasons, calls := declaredReasons(t), 0
	endsConnection := regexp.MustCompile(`^(connection (closed|refused)|session ended|no client connections|four-letter word refused)`)
	tracedByCaller := []string{"../../clientconn/session/disconnect.go cut", "../../clientconn/gateway/gateway.go reasonPanic"}
	walkServerSource(t, func(file string, n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || !strings.HasSuffix(source(call.Fun), "DisconnectLog.Add") && source(call.Fun) != "l.log.Add" {
			return
		}
		calls++
		name := source(call.Args[1])
		if made, ok := call.Args[1].(*ast.CallExpr); ok {
			name = source(made.Args[0])
		}
		isWarning := reasons[name] != "" && !endsConnection.MatchString(reasons[name])
		if !isWarning && !slices.Contains(tracedByCaller, file+" "+name) {
			t.Errorf("%s logs %s without tracing it; want Refuse instead of Add", file, name)
		}
	})
	if calls <= len(tracedByCaller) {
		t.Errorf("found only %d calls of Log.Add", calls)
	}
}

func TestTrace_ShowsNoProbe(t *testing.T) {
	withFixture(t, func(f *fixture) {
		read := f.traceErrors()
		f.settle()
		f.hangUp()
		expectEqual(f.T, "the trace", read(), "")
	})
}

func TestTrace_BlamesALargeReplyOnlyIfTheClientThenCloses(t *testing.T) {
	const overhead = wire.ReplyHeaderSize + 4 + wire.StatSize
	for name, c := range map[string]struct {
		bytes    int
		then     func(*fixture)
		isBlamed bool
	}{
		"at the limit":       {bytes: javaMaxReplyBytes, then: func(*fixture) {}},
		"over the limit":     {bytes: javaMaxReplyBytes + 1, then: func(*fixture) {}, isBlamed: true},
		"a crossing request": {bytes: 2 << 20, then: func(f *fixture) { f.send(getDataFrame(2)); f.tell(deliverReplies(2)) }, isBlamed: true},
		"a later request":    {bytes: 2 << 20, then: func(f *fixture) { f.pass(time.Second); f.send(getDataFrame(2)); f.tell(deliverReplies(2)) }},
		"a much later close": {bytes: 2 << 20, then: func(f *fixture) { f.pass(rejectionTime) }},
	} {
		withFixture(t, func(f *fixture) {
			read := f.traceErrors()
			f.connect()
			f.send(getDataFrame(1))
			f.tell(deliverData(1, c.bytes-overhead))
			f.read()
			c.then(f)
			f.hangUp()
			got := read()
			isBlamed := strings.Contains(got, fmt.Sprintf("ConnectionLoss closed from the client's side right after a reply of %d bytes to getData", c.bytes))
			if isBlamed != c.isBlamed || !isBlamed && got != "" {
				f.Errorf("%s: the trace has %q; want the reply blamed: %t", name, got, c.isBlamed)
			}
		})
	}
}

func TestTrace_ShowsASASLFailureThatTheClientIsNotTold(t *testing.T) {
	withFixture(t, func(f *fixture) {
		read := f.traceErrors()
		f.connect()
		f.tell(framesOf(&wire.Sasl{Token: []byte{}}))
		failure := responder.Failure{From: 0, To: 1,
			Reason: "wrong password"}
		f.tell(&responder.Deliver{Replies: []wire.Reply{{}}, TraceNotes: &responder.TraceNotes{Failures: []responder.Failure{failure}}})
		expectEqual(f.T, "the trace", read(), "0x7 sasl AuthFailed wrong password\n")
	})
}
