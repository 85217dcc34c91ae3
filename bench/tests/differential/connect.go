package differential

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"troupe/wire"
)

const defaultTimeout = 30000 // session timeout, in milliseconds

// credentials is what a connection needs to resume its session on another server.
type credentials struct {
	session  wire.SessionID
	password []byte
}

// connectFrame builds a connection's first frame from key=value arguments:
//
//	timeout=30000     milliseconds
//	session=a         that connection's last session; a number is taken as it is
//	password=a        that connection's password; else a string token
//	zxid=zxid-1       lastZxidSeen, 0 if not given
//	version=0         protocolVersion
//	readOnly=no       yes, no, none (the byte is absent) or a token
//	trail=x'00'       bytes after all that
//	on=other          not sent: the server to connect to, see ServerAddrs
func (s *Target) connectFrame(args []RequestToken) ([]byte, error) {
	field := map[string]string{"timeout": strconv.Itoa(defaultTimeout), "session": "0", "zxid": "0L",
		"version": "0", "readOnly": "no", "trail": "x''", "password": `"` + strings.Repeat(`\x00`, 16) + `"`}
	for _, arg := range args {
		key, value, ok := strings.Cut(string(arg), "=")
		if _, known := field[key]; !ok || !known {
			return nil, fmt.Errorf("connect does not take %q", arg)
		}
		field[key] = value
	}
	if field["readOnly"] == "none" {
		field["readOnly"] = "x''"
	}
	if l, ok := s.credentials[field["session"]]; ok {
		field["session"] = strconv.FormatInt(int64(l.session), 10)
	} else if _, err := strconv.ParseInt(field["session"], 10, 64); err != nil {
		return nil, fmt.Errorf("session %s: %w", field["session"], errNotOpen)
	}
	if l, ok := s.credentials[field["password"]]; ok {
		field["password"] = strconv.Quote(string(l.password))
	}
	var tokens []RequestToken
	for _, key := range []string{"version", "zxid", "timeout", "session", "password", "readOnly", "trail"} {
		if key == "session" {
			field[key] += "L"
		}
		tokens = append(tokens, RequestToken(field[key]))
	}
	b, err := encodeBody(tokens, s.last)
	return append(appendInt(nil, int32(len(b))), b...), err
}

// open dials a TCP connection, replacing any earlier connection of that name.
func (s *Target) open(name, where string) (*conn, error) {
	c, err := s.dial(where)
	if err != nil {
		return nil, err
	}
	s.drop(name)
	s.conns[name] = c
	return c, nil
}

// connect opens a connection, pipelines requests after the connect request, and renders the replies.
func (s *Target) connect(step *ScriptStep, behind []ScriptStep) ([]string, error) {
	where, args := destination(step.Args)
	out, err := s.connectFrame(args)
	if err != nil {
		return nil, err
	}
	c, err := s.open(step.ConnName, where)
	if err != nil {
		return nil, err
	}
	out, err = s.enqueueAll(c, out, behind)
	if err != nil {
		return nil, err
	}
	if err := c.write(out); err != nil {
		return nil, err
	}
	lines, err := s.connectResponse(step.ConnName)
	if err != nil || s.conns[step.ConnName] == nil {
		return lines, err
	}
	replies, err := s.collectReplies(step.ConnName)
	if err == nil {
		err = s.setBase(step.ConnName)
	}
	return append(lines, replies...), err
}

func (s *Target) connectResponse(name string) ([]string, error) {
	raw, err := s.conns[name].readFrame()
	if err == errClosed {
		s.drop(name)
		return []string{"closed"}, nil
	}
	if err != nil {
		return nil, err
	}
	r, err := wire.DecodeConnectResponse(raw)
	if err != nil {
		return nil, err
	}
	line := s.connected(r, raw)
	if r.Session == 0 {
		rest, err := s.untilClosed(name)
		return append([]string{line}, rest...), err
	}
	s.credentials[name] = credentials{r.Session, bytes.Clone(r.Password)}
	return []string{line}, nil
}

func (s *Target) connected(r *wire.ConnectResponse, raw []byte) string {
	password := fmt.Sprintf("%d bytes", len(r.Password))
	if bytes.Count(r.Password, []byte{0}) == len(r.Password) {
		password += " of zero"
	}
	readOnly := "none"
	if r.HasReadOnly {
		readOnly = strconv.FormatBool(r.ReadOnly)
	}
	line := fmt.Sprintf("connected version=%d timeout=%d session=%s password=%s readOnly=%s",
		r.Protocol, r.Timeout, s.session(r.Session), password, readOnly)
	var e wire.Encoder
	e.ConnectResponseFrame(r)
	if !bytes.Equal(e.Bytes()[4:], raw) {
		line += fmt.Sprintf(" in %d bytes", len(raw))
	}
	return line
}

// setBase fixes the origin from which zxids are rendered, so that the first session's creation shows as zxid 1, as on a
// fresh Apache ZooKeeper.
func (s *Target) setBase(name string) error {
	if s.hasBase || s.conns[name] == nil {
		return nil
	}
	return s.rebase(name, nil)
}
