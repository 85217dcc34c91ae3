package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

// connectTimeout is how long a command waits for a connection.
const connectTimeout = 5 * time.Second

// shellOptions are the options of the command line.
type shellOptions struct {
	server   string
	timeout  time.Duration
	readOnly bool
	wait     bool // wait for a connection before the first command
	json     bool
	asZkCli  bool // see ZkCliFlag
	// hasServersCredentials means that the client uses those of this machine's server, which no other server may get.
	hasServersCredentials bool
	version               string
	client                javaConfig
}

// shell executes commands on one goroutine. Other goroutines may call only its handlers for watch events and session
// state changes.
type shell struct {
	shellOptions
	out         *printer
	interactive bool
	dataInput   io.Reader       // the standard input; nil if the commands come from it
	session     *client.Session // nil after the close command
	state       atomic.Int32    // the session's client.State
	chroot      string
	printEvents atomic.Bool
	onState     func() // called after each change of the session's state
	lines       []string
	quit        bool
	zkCliStatus zkCliStatus
	workingPath string // "" until the first cd
	hasFailedCd bool   // the last cd of a script has failed

	authenticated bool                        // the session has the credentials of --auth
	hasWatch      bool                        // a command has left a watch on the session
	expired       chan struct{}               // receives a value when the session expires
	stream        atomic.Pointer[watchStream] // the stream of the watch command, while that runs
}

func newShell(s shellOptions, out *printer, interactive bool) *shell {
	sh := &shell{shellOptions: s, out: out, interactive: interactive, onState: func() {}, expired: make(chan struct{}, 1)}
	sh.printEvents.Store(true)
	return sh
}

// openFirstSession prints configuration warnings and opens the shell's first session. With --waitforconnection it waits until the
// session is connected.
func (s *shell) openFirstSession(ctx context.Context) error {
	for _, text := range s.client.warnings {
		s.out.printError(text)
	}
	if err := s.connect(ctx, s.server); err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	if !s.wait {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if _, err := s.session.Wait(ctx); err != nil {
		why, code := s.explainNoConnection(err)
		return errors.Join(output.Errorf(code, "no connection to %s within %v: %s", s.server, s.timeout, why),
			s.disconnect(context.WithoutCancel(ctx)))
	}
	return nil
}

// explainNoConnection explains why there is no connection, given the error of waiting for one.
// It also returns the error code for --json.
func (s *shell) explainNoConnection(err error) (why string, code output.ErrorCode) {
	code = output.CodeOf(err)
	if last := s.session.Failure(); last != nil {
		err = last
	}
	hint, unavailable := s.diagnoseServers(err)
	if unavailable {
		code = output.Unavailable
	}
	return oneLine(err) + hint, code
}

// connect ends the current session, and opens one with server.
func (s *shell) connect(ctx context.Context, server string) error {
	servers, chroot, err := client.ParseServers(bracketIPv6(server, s.asZkCli))
	if err != nil {
		return err
	}
	s.warnUnclosed(s.disconnect(ctx))
	if s.hasServersCredentials && server != s.server {
		s.client.login, s.client.tls, s.hasServersCredentials = nil, nil, false
	}
	if c := s.client.context; c != nil && !c.HasAddresses(servers) {
		s.out.printError("warning: the credentials of the context " + c.Path + " are dropped, because they are for " + c.Server)
		s.client.dropCredentials()
	}
	if chroot != s.chroot {
		s.workingPath = ""
	}
	s.server, s.chroot, s.authenticated, s.hasWatch = server, chroot, false, false
	s.state.Store(int32(client.Connecting))
	s.session, err = client.Open(client.Options{Servers: servers, Chroot: chroot, SessionTimeout: s.timeout,
		FallbackDelay: client.RecommendedFallbackDelay, ReadOnly: s.readOnly, MaxFrame: s.client.maxFrame,
		Login: s.client.login, TLS: s.client.tls, OnEvent: s.event, OnWrite: s.client.onWrite}, s.onStateChange)
	return err
}

// disconnect ends the session, if there is one.
func (s *shell) disconnect(ctx context.Context) error {
	session := s.session
	if session == nil {
		return nil
	}
	s.session = nil
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return session.Close(ctx)
}

// warnUnclosed prints the error of closing a session, if any. It is only a warning: the commands' results stand, and a
// failing exit status would make a script repeat a write that has succeeded.
func (s *shell) warnUnclosed(err error) {
	if err != nil {
		s.out.printError("warning: cannot close the session, so its ephemeral znodes may remain until it expires: " + oneLine(err))
	}
}

// prompt returns a function that returns the prompt, with the session's current state.
func (s *shell) prompt() func() string {
	server, n := s.server, len(s.lines)
	working := ""
	if s.workingPath != "" {
		working = " " + output.EscapeControls(s.workingPath)
	}
	return func() string {
		return fmt.Sprintf("[zk: %s(%v)%s %d] ", server, client.State(s.state.Load()), working, n)
	}
}

// executeLine splits a line into words, and executes it.
func (s *shell) executeLine(ctx context.Context, line string) error {
	words, err := splitWords(line)
	if err == nil && len(words) == 0 {
		return nil
	}
	s.lines = append(s.lines, line)
	if err != nil {
		s.noteCd(strings.Fields(line)[0], err)
		return s.finish(newResult(s.out, s.json), "", err)
	}
	return s.execute(ctx, words)
}

// execute runs a command, and prints its result or its error. A returned error means that the command has failed.
func (s *shell) execute(ctx context.Context, words []string) error {
	a := newResult(s.out, s.json)
	name := words[0]
	if name == "redo" && len(words) > 1 {
		var err error
		words, err = s.redo(words[1])
		if err != nil {
			return s.finish(a, name, err)
		}
		name = words[0]
	}
	return s.finish(a, name, s.perform(ctx, a, words))
}

func (s *shell) finish(a *result, name string, err error) error {
	s.noteCd(name, err)
	if !s.quit {
		s.zkCliStatus.record(err)
	}
	if errors.Is(err, errNoServer) || err == nil {
		return errors.Join(err, a.finish(name, err))
	}
	if err := a.finish(name, err); err != nil {
		return err
	}
	return output.ErrFailed
}

// perform looks up the command, parses its flags, and calls it.
func (s *shell) perform(ctx context.Context, a *result, words []string) error {
	cmd, ok := commands[words[0]]
	if !ok {
		return severityError{unknownCommandError(words[0]), severityNotFound}
	}
	// After a path it may be a script's data, which must not pass for a success.
	if len(words) > 1 && (words[1] == "--help" || words[1] == "-h") {
		return s.perform(ctx, a, []string{"help", words[0]})
	}
	p, err := cmd.flags.parse(words[1:])
	if err != nil {
		return err
	}
	if err := s.resolvePath(words[0], p); err != nil {
		return err
	}
	c := &invocation{ctx: ctx, shell: s, result: a, parsedArgs: p, usage: usageErrorf("%s %s%s", words[0], cmd.usage, cmd.options)}
	if len(p.args) < cmd.min || cmd.max >= 0 && len(p.args) > cmd.max {
		return c.usage
	}
	if cmd.prepare != nil {
		if err := cmd.prepare(c); err != nil {
			return err
		}
	}
	if !cmd.offline {
		if err := s.awaitConnection(ctx); err != nil {
			return err
		}
		c.Session = s.session
	}
	if limit := s.client.requestTimeout; limit > 0 && !cmd.streams {
		var cancel context.CancelFunc
		c.ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	if err = cmd.run(c); err == nil && (p.hasFlag('w') || words[0] == "addWatch") {
		s.hasWatch = true
	}
	c.explainMissingGrant(words[0], err)
	return err
}

// awaitConnection waits for a connection.
func (s *shell) awaitConnection(ctx context.Context) error {
	if s.session == nil || s.session.State() == client.Expired {
		return &commandError{"Not connected", output.CodeOf(wire.SessionExpired)}
	}
	ctx, cancel := context.WithTimeout(ctx, min(connectTimeout, s.timeout))
	defer cancel()
	_, err := s.session.Wait(ctx)
	if err != nil && !s.interactive {
		why, code := s.explainNoConnection(err)
		return output.Errorf(code, "%w: %s", errNoServer, why)
	}
	if errors.Is(err, client.ErrLogin) {
		why, _ := s.explainNoConnection(err)
		return &commandError{"No connection: " + why, output.AuthFailed}
	}
	if f, ok := errors.AsType[*commandError](zkCliError(err, "")); ok {
		return &commandError{f.text + s.silentPort(err), f.code}
	}
	return s.authenticate(ctx)
}

// authenticate adds the credentials of --auth to the session, which repeats them on each new connection.
func (s *shell) authenticate(ctx context.Context) error {
	if s.authenticated {
		return nil
	}
	for _, auth := range s.client.addAuth {
		scheme, credential, _ := strings.Cut(auth, ":")
		if err := s.session.AddAuth(ctx, scheme, []byte(credential)); err != nil {
			return zkCliError(err, "--auth")
		}
	}
	s.authenticated = true
	return nil
}

// redo implements zkCli's redo command: it returns the words of the numbered history line, which replaces the redo line
// in the history.
func (s *shell) redo(number string) ([]string, error) {
	n, err := strconv.Atoi(number)
	if err != nil {
		return nil, severityError{usageErrorf("%s is not the number of a command", number), severityFatal}
	}
	if n < 0 || n >= len(s.lines)-1 {
		return nil, usageErrorf("Command index out of range")
	}
	words, err := splitWords(s.lines[n])
	if err != nil {
		return nil, err
	}
	if words[0] == "redo" {
		return nil, usageErrorf("No redoing redos")
	}
	s.lines[len(s.lines)-1] = s.lines[n]
	return words, nil
}

// eventNames are the names of event types, as zkCli prints them.
var eventNames = map[wire.EventType]string{
	wire.EventNone: "None", wire.EventNodeCreated: "NodeCreated", wire.EventNodeDeleted: "NodeDeleted",
	wire.EventNodeDataChanged: "NodeDataChanged", wire.EventNodeChildrenChanged: "NodeChildrenChanged",
}

// event prints a watch event.
func (s *shell) event(e wire.WatchEvent) {
	name, ok := eventNames[e.Type]
	if !ok {
		name = strconv.Itoa(int(e.Type))
	}
	if w := s.stream.Load(); w != nil {
		w.event(name, e)
		return
	}
	s.printNotice("SyncConnected", name, e.Path, e.Zxid)
}

// onStateChange handles a change of the session's state. An interactive shell prints it.
func (s *shell) onStateChange(state client.State) {
	s.state.Store(int32(state))
	s.onState()
	if state == client.Expired {
		select {
		case s.expired <- struct{}{}:
		default:
		}
	}
	if w := s.stream.Load(); w != nil {
		w.onStateChange(state)
	} else if s.interactive {
		names := map[client.State]string{client.Connected: "SyncConnected", client.ConnectedReadOnly: "ConnectedReadOnly",
			client.Connecting: "Disconnected", client.Expired: "Expired", client.Closed: "Closed",
			client.AuthFailed: "AuthFailed"}
		s.printNotice(names[state], "None", "null", noZxid)
	}
}

// noZxid is the zxid of events that were not caused by a change of a znode.
const noZxid = ^wire.Zxid(0)

// printNotice prints an event, unless printwatches is off.
func (s *shell) printNotice(state, kind, path string, zxid wire.Zxid) {
	if s.printEvents.Load() {
		s.printEvent(state, kind, path, zxid)
	}
}

func (s *shell) printEvent(state, kind, path string, zxid wire.Zxid) {
	if s.json {
		event := map[string]any{"event": kind, "state": state, "path": path}
		if zxid != noZxid {
			event["zxid"] = zxid.String()
		}
		_ = s.out.printJSON(event) // the next command reports any write error when it flushes its output
		return
	}
	s.out.text(fmt.Sprintf("\nWATCHER::\n\nWatchedEvent state:%s type:%s path:%s zxid: %d\n", state, kind, path, int64(zxid)))
	_ = s.out.flush()
}
