package client

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"troupe/wire"
)

// count is a fake SASL mechanism: client and server exchange increasing numbers up to three.
type count struct{ from byte }

func (c *count) Step(token []byte) ([]byte, bool, error) {
	switch {
	case len(token) == 0:
		return []byte{c.from}, false, nil
	case token[0] != c.from+1:
		return nil, false, errors.New("the server can't count")
	case token[0] >= 3:
		return nil, true, nil
	}
	c.from = token[0] + 1
	return []byte{c.from}, false, nil
}

// userCount is a fake SASL mechanism that can also explain why the server has rejected it.
type userCount struct{ count }

func (*userCount) Refused() string { return "wrong user" }

// body is a SASL reply body that carries a token.
type body []byte

func (b body) Encode(e *wire.Encoder) { e.Buffer(b) }

func TestLogin_SucceedsOrReportsErrLogin(t *testing.T) {
	s := startFake(t, func(_ *fakeConn, r request) (wire.Reply, bool) {
		switch q := r.req.(type) {
		case *wire.Sasl:
			if q.Token[0] > 2 {
				return wire.Reply{Xid: r.xid, Err: wire.AuthFailed, Body: body(nil)}, true
			}
			return wire.Reply{Xid: r.xid, Body: body{q.Token[0] + 1}}, true
		case *wire.Exists:
			return wire.Reply{Xid: r.xid, Err: wire.NoNode}, true
		}
		return wire.Reply{Xid: r.xid}, true
	})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	begin := func(from byte, err error) Options {
		return Options{Servers: []string{s.addr()}, RetryPause: time.Millisecond, Login: func(string) (Login, error) { return &count{from}, err }}
	}
	c, err := Dial(ctx, begin(0, nil))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Do(ctx, &wire.Exists{Path: "/a"}); !errors.Is(err, wire.NoNode) {
		t.Errorf("Exists after authentication = %v, want NoNode", err)
	}
	c.Abandon()

	if c, err := Dial(ctx, begin(5, nil)); !errors.Is(err, ErrLogin) || !errors.Is(err, wire.AuthFailed) {
		t.Errorf("Dial with a refused SASL exchange = %v, %v; want ErrLogin and AuthFailed", c, err)
	}
	user := begin(0, nil)
	user.Login = func(string) (Login, error) { return &userCount{count{5}}, nil }
	if c, err := Dial(ctx, user); !errors.Is(err, ErrLogin) || !errors.Is(err, wire.AuthFailed) || !strings.HasSuffix(err.Error(), "login failed: wrong user") {
		t.Errorf("Dial with a refused user = %v, %v; want ErrLogin and AuthFailed with the mechanism's explanation", c, err)
	}
	if c, err := Dial(ctx, begin(0, errors.New("no ticket"))); err == nil || errors.Is(err, ErrLogin) {
		t.Errorf("a login that does not begin, and may do so later: %v %v", c, err)
	}

	session, err := Open(begin(5, nil), nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := session.Wait(ctx); !errors.Is(err, ErrLogin) || session.State() != AuthFailed {
		t.Errorf("after a failed authentication: state %v, error %v; want AuthFailed and ErrLogin", session.State(), err)
	}
	session.Abandon()
}
