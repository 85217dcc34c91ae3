package differential

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/wire"
)

// sendTruncations sends the request once for every truncation of its body. Successive lengths with equal replies are merged into
// one line. Zxids are rendered as their increase since the previous reply.
func (s *Target) sendTruncations(step *ScriptStep) ([]string, error) {
	whole, err := encodeBody(step.Args, s.last)
	if err != nil {
		return nil, err
	}
	var lines []string
	first := 0
	same := ""
	for n := range len(whole) {
		one := *step
		one.Args = []RequestToken{RequestToken("x'" + hex.EncodeToString(whole[:n]) + "'")}
		before := s.last
		came, err := s.send(step.ConnName, []ScriptStep{one})
		if err != nil {
			return nil, fmt.Errorf("cut to %d bytes: %w", n, err)
		}
		for i := range came {
			came[i] = strings.ReplaceAll(came[i], s.zxid(wire.Zxid(s.last)), fmt.Sprintf("+%d", s.last-before))
		}
		if all := strings.Join(came, " | "); n == 0 || all != same {
			first, same = n, all
			lines = append(lines, "")
		}
		lines[len(lines)-1] = fmt.Sprintf("cut to %d..%d: %s", first, n, same)
	}
	return lines, nil
}

const (
	awaitTimeout = 60 * time.Second
	awaitEvery   = 20 * time.Millisecond
)

// awaitDeletion polls until a znode is gone. Only events are rendered, since the number of polls varies.
func (s *Target) awaitDeletion(step *ScriptStep) ([]string, error) {
	exists := ScriptStep{Op: wire.OpExists.String(), Args: append(slices.Clone(step.Args), "no")}
	gone := fmt.Sprintf("exists %s ", code(wire.NoNode))
	var events []string
	for deadline := time.Now().Add(awaitTimeout); ; time.Sleep(awaitEvery) {
		lines, err := s.send(step.ConnName, []ScriptStep{exists})
		if err != nil {
			return nil, err
		}
		reply := lines[len(lines)-1]
		events = append(events, lines[:len(lines)-1]...)
		if strings.HasPrefix(reply, gone) {
			return events, nil
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("%v is still there after %v", step.Args, awaitTimeout)
		}
	}
}

// rebase sets the origin from which zxids are rendered: the latest zxid or, given a path, the zxid of that znode's
// create.
func (s *Target) rebase(name string, args []RequestToken) error {
	first := ping
	if len(args) > 0 {
		first = ScriptStep{Op: wire.OpCreate.String(), Args: []RequestToken{args[0], `""`, "open", "0"}}
	}
	if _, err := s.send(name, []ScriptStep{first}); err != nil {
		return err
	}
	s.base, s.hasBase = s.last-1, true
	return nil
}

// enterReadOnlyMode stops all servers except the script's default server, and waits until that one serves in read-only mode.
func (s *Target) enterReadOnlyMode() error {
	if s.StopOtherServers == nil {
		return errors.New("there are no other servers")
	}
	if err := s.StopOtherServers(); err != nil {
		return err
	}
	s.servers = ServerAddrs{homeServer: s.servers[homeServer]}
	for deadline := time.Now().Add(awaitTimeout); ; time.Sleep(awaitEvery) {
		answer, err := s.answer(homeServer, "isro")
		switch {
		case err == nil && answer == "ro":
			return nil
		case time.Now().After(deadline):
			return errors.Join(fmt.Errorf("after %v the server does not serve reads, and answers %q", awaitTimeout, answer), err)
		}
	}
}
