package differential

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/wire"
)

// pendingRequest is a request that has been sent and not answered yet.
type pendingRequest struct {
	xid            int32
	op             wire.OpCode
	hasExplicitXid bool // the script specifies the request's xid
	wakePing       bool // the request is a ping sent only to unblock a stalled Apache follower
}

// Target is one side of a comparison, Apache ZooKeeper or Troupe. It holds all connections to that server or ensemble,
// and is not safe for concurrent use.
type Target struct {
	MayStallRequests bool // the servers may stall a request until they are pinged
	UnblockingPings  int  // number of pings sent to unblock a stalled server

	// StopOtherServers stops all servers except the script's default server; nil for a standalone server.
	StopOtherServers func() error

	servers     ServerAddrs
	conns       map[string]*conn
	credentials map[string]credentials // session credentials by connection name, including closed connections
	masks
}

var errNotOpen = errors.New("connection is not open")

// NewTarget returns a Target for the given servers. No other client may use them while it is open.
func NewTarget(servers ServerAddrs) *Target {
	return &Target{servers: servers, conns: make(map[string]*conn), credentials: make(map[string]credentials), masks: newMasks()}
}

// Close closes all connections.
func (s *Target) Close() {
	for name := range s.conns {
		s.drop(name)
	}
}

func (s *Target) drop(name string) {
	if c, ok := s.conns[name]; ok {
		c.tcp.Close()
		delete(s.conns, name)
	}
}

// Run executes one step and returns the received frames, one line each: first those of the step's connection, then
// those of all others. An error means that the server neither replied nor closed the connection.
func (s *Target) Run(step *ScriptStep) ([]string, error) {
	lines, err := s.run(step)
	if err != nil {
		return nil, fmt.Errorf("connection %s: %w", step.ConnName, err)
	}
	for i := range lines {
		lines[i] = step.ConnName + " " + lines[i]
	}
	switch step.Action {
	case "drop", "alone", "word", "keys", "values":
		return lines, nil
	}
	others, err := s.collectEvents(step)
	lines = append(lines, others...)
	if step.closes() {
		sortEvents(lines)
	}
	return lines, err
}

func (s *Target) run(step *ScriptStep) ([]string, error) {
	switch step.Action {
	case "connect":
		return s.connect(step, nil)
	case "open":
		c, err := s.open(step.ConnName, homeServer)
		if err == nil {
			c.ignoreEvents = true
		}
		return nil, err
	case "alone":
		return nil, s.enterReadOnlyMode()
	case "word":
		return s.fourLetterWord(step.Args)
	case "keys":
		return s.runKeysStep(step.Args)
	case "values":
		return s.runValuesStep(step.Args)
	}
	if step.connects() {
		return s.connect(&step.PipelinedSteps[0], step.PipelinedSteps[1:])
	}
	c, ok := s.conns[step.ConnName]
	if !ok && step.Action == "drop" {
		return nil, nil // the server has already closed the connection
	}
	if !ok {
		return nil, errNotOpen
	}
	switch step.Action {
	case "request":
		return s.send(step.ConnName, []ScriptStep{*step})
	case "burst":
		return s.send(step.ConnName, step.PipelinedSteps)
	case "cut":
		return s.sendTruncations(step)
	case "bytes":
		b, err := encodeBody(step.Args, s.last)
		if err == nil {
			err = c.write(b)
		}
		if err != nil {
			return nil, err
		}
		return s.untilClosed(step.ConnName)
	case "eof":
		return s.untilClosed(step.ConnName)
	case "drop":
		s.drop(step.ConnName)
		return nil, nil
	case "await":
		return s.awaitDeletion(step)
	case "login":
		return s.sasl(step)
	case "rebase":
		return nil, s.rebase(step.ConnName, step.Args)
	case "hold":
		c.ignoreEvents = true
		return nil, nil
	case "release":
		c.ignoreEvents = false
		return s.catchUp(step.ConnName)
	}
	return nil, fmt.Errorf("cannot %s", step.Action)
}

// send sends the requests in a single write, and collects their replies.
func (s *Target) send(name string, steps []ScriptStep) ([]string, error) {
	c := s.conns[name]
	out, err := s.enqueueAll(c, nil, steps)
	if err == nil {
		err = c.write(out)
	}
	if err != nil {
		return nil, err
	}
	return s.collectReplies(name)
}

func (s *Target) enqueueAll(c *conn, out []byte, steps []ScriptStep) ([]byte, error) {
	for i := range steps {
		b, err := encodeBody(steps[i].Args, s.last)
		if err != nil {
			return nil, err
		}
		out = c.enqueue(out, &steps[i], b)
	}
	return out, nil
}

// enqueue appends the step's frame and remembers to expect a reply.
func (c *conn) enqueue(out []byte, step *ScriptStep, body []byte) []byte {
	op, _ := parseOp(step.Op) // cannot fail: the operation was validated when the script was parsed
	r := pendingRequest{op: op}
	if step.Xid != nil {
		r.xid, r.hasExplicitXid = *step.Xid, true
	} else {
		c.xid++
		r.xid = c.xid
	}
	out = appendFrame(out, r.xid, int32(op), body)
	if op == wire.OpPing {
		r.xid = int32(wire.XidPing) // a ping's reply has the ping xid, whatever xid was sent
	}
	c.pending = append(c.pending, r)
	return out
}

// collectReplies reads until every request has its reply, or the server closes.
func (s *Target) collectReplies(name string) ([]string, error) {
	c := s.conns[name]
	var lines []string
	for len(c.pending) > 0 {
		raw, err := s.readWithWakePings(c)
		if err == errClosed {
			s.drop(name)
			return append(lines, "closed"), nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w; so far came %q", err, lines)
		}
		line, ends := s.formatFrame(c, raw)
		if line == "" {
			continue
		}
		lines = append(lines, line)
		if ends {
			rest, err := s.untilClosed(name)
			return append(lines, rest...), err
		}
	}
	return lines, nil
}

// formatFrame renders a received frame, and reports whether the server closes the connection after it. The line is empty for
// the reply to a ping that only wakes a stalled server.
func (s *Target) formatFrame(c *conn, raw []byte) (line string, ends bool) {
	d := wire.NewDecoder(raw)
	h := d.ReplyHeader()
	if d.Err() != nil {
		return "frame " + hex.EncodeToString(raw), false
	}
	i := slices.IndexFunc(c.pending, func(r pendingRequest) bool { return r.xid == int32(h.Xid) })
	if h.Xid == wire.XidWatchEvent && i < 0 {
		line = "event" + s.formatBody(wire.OpNotification, d.Rest())
		if h.Zxid != ^wire.Zxid(0) || h.Err != wire.OK {
			line += " header " + s.formatHeader(h)
		}
		return line, false
	}
	if i < 0 {
		return fmt.Sprintf("reply to #%d, which was not sent: %s", h.Xid, hex.EncodeToString(raw)), false
	}
	r := c.pending[i]
	c.pending = slices.Delete(c.pending, i, i+1)
	if r.wakePing {
		s.formatHeader(h)
		return "", false
	}
	line = r.op.String() + " "
	if r.op.OfKeeper() { // Apache ZooKeeper has no name for Keeper's operations
		line = fmt.Sprintf("op%d ", r.op)
	}
	if r.hasExplicitXid {
		line += fmt.Sprintf("#%d ", h.Xid)
	}
	if i > 0 {
		line += fmt.Sprintf("(%d ahead of its turn) ", i)
	}
	return line + s.formatHeader(h) + s.formatBody(r.op, d.Rest()), endsConnection(r.op, h)
}

func endsConnection(op wire.OpCode, h wire.ReplyHeader) bool {
	switch {
	case op == wire.OpCloseSession:
		return true
	case op == wire.OpAuth:
		return h.Err != wire.OK
	}
	return h.Err == wire.Unimplemented && h.Zxid == ^wire.Zxid(0)
}

// untilClosed reads everything up to the server's close.
func (s *Target) untilClosed(name string) ([]string, error) {
	c := s.conns[name]
	var lines []string
	for {
		raw, err := c.readFrame()
		if err == errClosed {
			s.drop(name)
			return append(lines, "closed"), nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w; so far came %q", err, lines)
		}
		line, _ := s.formatFrame(c, raw)
		lines = append(lines, line)
	}
}

// collectEvents collects the watch events that a step has caused on other connections. It pings each of them, and renders the
// frames that arrive before the reply. If the step has opened a connection, drain first pings that one to learn its
// server's zxid.
func (s *Target) collectEvents(step *ScriptStep) ([]string, error) {
	before := s.upToDate()
	if step.connects() && s.conns[step.ConnName] != nil {
		if _, err := s.send(step.ConnName, []ScriptStep{ping}); err != nil {
			return nil, err
		}
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(s.conns)) {
		if name == step.ConnName || s.conns[name].ignoreEvents {
			continue
		}
		came, err := s.catchUp(name)
		if err != nil {
			return nil, fmt.Errorf("connection %s: %w", name, err)
		}
		if n := len(came); came[n-1] == before {
			came = came[:n-1]
		}
		before = s.upToDate()
		for _, line := range came {
			lines = append(lines, name+" "+line)
		}
	}
	return lines, s.awaitApplied()
}

// connects reports whether the step opens a connection and creates or resumes a session on it.
func (step *ScriptStep) connects() bool {
	return step.Action == "connect" || step.Action == "burst" && step.PipelinedSteps[0].Action == "connect"
}

// closes reports whether the step may end a session, and so delete ephemeral znodes. ZooKeeper deletes those in hash
// order, so their events must be sorted.
func (step *ScriptStep) closes() bool {
	return step.Action == "await" || step.Action == "eof" || step.Action == "release" || step.Op == wire.OpCloseSession.String() ||
		slices.ContainsFunc(step.PipelinedSteps, func(s ScriptStep) bool { return s.closes() })
}

// sortEvents sorts each run of consecutive watch events in place, and leaves the other lines where they are.
func sortEvents(lines []string) {
	start := 0
	for i, line := range lines {
		if _, what, _ := strings.Cut(line, " "); !strings.HasPrefix(what, "event ") {
			start = i + 1
			continue
		}
		slices.Sort(lines[start : i+1])
	}
}
