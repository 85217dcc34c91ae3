package recipe_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

const (
	parent = "/p"
	target = "/p/z"
)

// writeCase is one call on the model. The fault hits its first write.
type writeCase struct {
	call, initial, fault, other string
	otherIsFirst                bool // the other client's writes precede that write; otherwise they follow it
	check                       string
}

var (
	writeCalls = map[string]func(context.Context, *recipe.Client, []*wire.Check) (recipe.Value, error){
		"create": func(ctx context.Context, c *recipe.Client, checks []*wire.Check) (recipe.Value, error) {
			return recipe.Value{}, c.Create(ctx, target, []byte("mine"), checks...)
		},
		"set": func(ctx context.Context, c *recipe.Client, checks []*wire.Check) (recipe.Value, error) {
			return c.Set(ctx, target, []byte("mine"), 1, checks...)
		},
		"append": func(ctx context.Context, c *recipe.Client, checks []*wire.Check) (recipe.Value, error) {
			return c.Update(ctx, target, func(v recipe.Value) ([]byte, error) { return append(v.Data, "+mine"...), nil }, checks...)
		},
		"assign": func(ctx context.Context, c *recipe.Client, checks []*wire.Check) (recipe.Value, error) {
			return c.Update(ctx, target, func(recipe.Value) ([]byte, error) { return []byte("mine"), nil }, checks...)
		},
		"delete": func(ctx context.Context, c *recipe.Client, checks []*wire.Check) (recipe.Value, error) {
			return recipe.Value{}, c.Delete(ctx, target, checks...)
		},
	}
	createTarget = &wire.Create{Path: target, Data: []byte("theirs")}
	setTarget    = &wire.SetData{Path: target, Data: []byte("theirs"), Version: client.AnyVersion}
	deleteTarget = &wire.Delete{Path: target, Version: client.AnyVersion}
	initialTrees = map[string][]wire.Request{
		"no parent": nil,
		"missing":   {&wire.Create{Path: parent}},
		"exists":    {&wire.Create{Path: parent}, createTarget, &wire.SetData{Path: target, Data: []byte("old")}},
	}
	othersWrites = map[string][]wire.Request{
		"nothing":                 nil,
		"a sibling":               {&wire.Create{Path: parent + "/sibling"}},
		"set":                     {setTarget},
		"set twice":               {setTarget, setTarget},
		"set the same":            {&wire.SetData{Path: target, Data: []byte("mine"), Version: client.AnyVersion}},
		"create":                  {createTarget},
		"create the same":         {&wire.Create{Path: target, Data: []byte("mine")}},
		"delete, create the same": {deleteTarget, &wire.Create{Path: target, Data: []byte("mine")}},
		"delete":                  {deleteTarget},
		"delete all":              {deleteTarget, &wire.Delete{Path: parent, Version: client.AnyVersion}},
		"create, delete":          {createTarget, deleteTarget},
		"delete, create":          {deleteTarget, createTarget},
		"reach same version":      {deleteTarget, createTarget, setTarget},
	}
	writeFaults = []string{"none", "request lost", "reply lost", "throttled", "applied, timed out", "delayed, session lost", "reply and session lost"}
)

// outcome is what the call has returned, and what the model has applied of it.
type outcome struct {
	value    recipe.Value
	err      error
	returned modelTree // when the call returned
	applied  int
	wasHit   bool // the call has sent a write, so the fault and the other client have acted
}

func (c writeCase) run(t *testing.T) (o outcome) {
	m := newModel()
	m.commit(append(slices.Clone(initialTrees[c.initial]), &wire.Create{Path: "/lock"})...)
	interfere := func() {
		for _, op := range othersWrites[c.other] {
			m.commit(op)
		}
	}
	delayed := func() wire.Reply { return wire.Reply{} }
	m.onMulti = func(q *wire.Multi, commit func() wire.Reply) (reply wire.Reply, isSent bool) {
		write := q.Ops[len(q.Ops)-1]
		apply := func() wire.Reply {
			before := m.tree[target].data
			reply := commit()
			if write.Op() == wire.OpCheck || reply.Body.(*wire.MultiReply).Results[0].Op == wire.OpError {
				return reply
			}
			o.applied++
			// The protocol cannot tell a new znode with the same version from the one that was read.
			if after := m.tree[target].data; c.call == "append" && after != before+"+mine" && c.other != "reach same version" {
				t.Errorf("%+v: %q has overwritten %q", c, after, before)
			}
			return reply
		}
		if o.wasHit || write.Op() == wire.OpCheck {
			return apply(), true
		}
		o.wasHit = true
		if c.otherIsFirst {
			interfere()
		} else {
			defer interfere()
		}
		if strings.HasSuffix(c.fault, "session lost") {
			clear(m.sessions)
		}
		switch c.fault {
		case "none":
			return apply(), true
		case "throttled":
			return wire.Reply{Err: wire.ThrottledOp}, true
		case "applied, timed out":
			apply()
			return wire.Reply{Err: wire.OperationTimeout}, true
		case "reply lost", "reply and session lost":
			apply()
		case "delayed, session lost":
			delayed = apply
		}
		return wire.Reply{}, false
	}
	var checks []*wire.Check
	if c.check != "" {
		checks = append(checks, &wire.Check{Path: c.check, Version: client.AnyVersion})
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	value, err := writeCalls[c.call](ctx, m.connect(t), checks)
	m.locked(func() {
		o.value, o.err, o.returned = value, err, m.tree
		if c.call != "delete" && c.initial != "exists" {
			m.commit(deleteTarget) // which lets a delayed create succeed
		}
		delayed()
	})
	return o
}

// mustKnow reports whether a client can always learn the outcome.
func (c writeCase) mustKnow(o outcome) bool {
	undisturbed := c.other == "nothing" || c.other == "a sibling" && c.initial == "exists"
	isIdempotent := c.call == "assign" || c.call == "delete"
	switch {
	case !o.wasHit, c.fault == "none":
		return true
	case c.fault == "request lost", c.fault == "throttled":
		return undisturbed || c.initial == "exists" && c.other == "set"
	case c.fault == "reply lost", c.fault == "applied, timed out":
		return undisturbed && (isIdempotent || o.applied == 0) || c.call == "delete" && c.other == "delete all"
	case c.fault == "reply and session lost":
		return undisturbed && c.call == "assign" && c.initial == "exists" && o.applied == 1
	}
	return false
}

func (c writeCase) verify(o outcome) error {
	z, exists := o.returned[target]
	isAsWanted := exists && z.data == "mine" && c.call != "create" || !exists && c.call == "delete"
	undisturbed := c.other == "nothing" && c.check != "/gone"
	_, hasParent := o.returned[parent]
	isSuperseded := c.call == "assign" && c.initial == "exists" && exists && z.stat.Czxid == 1 && z.stat.Version > 1
	switch {
	case errors.Is(o.err, context.DeadlineExceeded):
		return errors.New("the call does not end")
	case o.applied > 1:
		return errors.New("it was applied twice")
	case o.applied > 0 && c.check == "/gone":
		return errors.New("it was applied despite its check")
	case errors.Is(o.err, recipe.ErrOutcomeUnknown):
		if c.mustKnow(o) {
			return errors.New("the outcome could be known")
		}
		return nil
	case o.wasHit && strings.HasSuffix(c.fault, "session lost") && !isSuperseded:
		return errors.New("the write of the former session may still be applied")
	case hasParent && c.other == "delete all" && c.initial == "exists" && (c.call == "set" || c.call == "delete"):
		return errors.New("it has created the parent again")
	case o.err != nil && o.applied > 0:
		return errors.New("it has failed, but was applied")
	case o.err == nil && o.applied == 0 && !isAsWanted:
		return errors.New("it has succeeded, but was not applied")
	case o.err == nil && c.check == "/gone" && !o.wasHit:
		return errors.New("it has succeeded despite its check")
	case o.err != nil && c.check != "/gone" && c.call != "create" && c.call != "set":
		return errors.New("it has not retried")
	case !undisturbed:
		return nil
	}
	var wantErr error
	if c.call == "create" && c.initial == "exists" {
		wantErr = wire.NodeExists
	} else if c.call == "set" && c.initial != "exists" {
		wantErr = wire.NoNode
	}
	if !errors.Is(o.err, wantErr) {
		return fmt.Errorf("want the error %v", wantErr)
	}
	if v := o.value; o.err == nil && c.call != "create" && (v.Exists != exists || string(v.Data) != z.data || v.Version != z.stat.Version) {
		return fmt.Errorf("want the value %+v", z)
	}
	return nil
}

func TestWrites_ReportWhatTheModelHasApplied(t *testing.T) {
	t.Parallel()
	var cases []writeCase
	for call := range writeCalls {
		for initial := range initialTrees {
			for _, fault := range writeFaults {
				for _, check := range []string{"/lock", "/gone"} {
					cases = append(cases, writeCase{call: call, initial: initial, fault: fault, other: "nothing", check: check})
				}
				for other := range othersWrites {
					for _, first := range []bool{true, false} {
						cases = append(cases, writeCase{call: call, initial: initial, fault: fault, other: other, otherIsFirst: first})
					}
				}
			}
		}
	}
	for _, c := range cases {
		synctest.Test(t, func(t *testing.T) {
			o := c.run(t)
			if err := c.verify(o); err != nil {
				t.Errorf("%+v: %v: applied %d times, and returned %+v, %v", c, err, o.applied, o.value, o.err)
			}
		})
	}
}

func TestUpdate_AfterALostReplyNeedsNoCheckToSucceed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		m.commit(append(slices.Clone(initialTrees["exists"]), &wire.Create{Path: "/lock"})...)
		m.onMulti = func(_ *wire.Multi, apply func() wire.Reply) (wire.Reply, bool) {
			defer m.commit(&wire.Delete{Path: "/lock", Version: client.AnyVersion})
			return apply(), m.requests[wire.OpMulti] > 1
		}
		_, err := writeCalls["assign"](t.Context(), m.connect(t), []*wire.Check{{Path: "/lock", Version: client.AnyVersion}})
		require.NoError(t, err)
	})
}

func TestUpdate_DoesNotSucceedWhileAFormerSessionsWriteCanBeApplied(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		m.commit(initialTrees["exists"]...)
		m.onMulti = func(*wire.Multi, func() wire.Reply) (wire.Reply, bool) {
			clear(m.sessions)
			return wire.Reply{}, false
		}
		wanted := "mine"
		_, err := m.connect(t).Update(t.Context(), target, func(v recipe.Value) ([]byte, error) {
			defer func() { wanted = string(v.Data) }() // the caller has changed its mind by the second call
			return []byte(wanted), nil
		})
		if !errors.Is(err, recipe.ErrOutcomeUnknown) {
			t.Errorf("got %v, want ErrOutcomeUnknown", err)
		}
	})
}

func TestUpdate_RetriesAWriteThatWasNotSent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		m.commit(initialTrees["exists"]...)
		c := m.connect(t)
		interrupt := sync.OnceFunc(func() {
			conn(t, c).Abandon()
			m.locked(func() { m.commit(setTarget, setTarget) })
		})
		v, err := c.Update(t.Context(), target, func(v recipe.Value) ([]byte, error) {
			interrupt()
			return append(v.Data, "+mine"...), nil
		})
		if err != nil || string(v.Data) != "theirs+mine" {
			t.Errorf("got %q, %v; want the change applied to the latest value", v.Data, err)
		}
	})
}

func TestCreate_ReportsARefusalAndHintsAtALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		m.onMulti = func(q *wire.Multi, _ func() wire.Reply) (wire.Reply, bool) {
			isLarge := len(q.Ops[0].(*wire.Create).Data) > 0
			if isLarge {
				clear(m.sessions) // as a local session ends when its client moves
			}
			return wire.Reply{Err: wire.QuotaExceeded}, !isLarge
		}
		c := m.connect(t)
		if err := c.Create(t.Context(), "/z", nil); !errors.Is(err, wire.QuotaExceeded) {
			t.Errorf("got %v, want QuotaExceeded", err)
		}
		if err := c.Create(t.Context(), "/z", make([]byte, 2000)); !errors.Is(err, recipe.ErrOutcomeUnknown) || !strings.Contains(err.Error(), "jute.maxbuffer") {
			t.Errorf("got %v, want an unknown outcome with its likely cause", err)
		}
	})
}

func TestWrites_GiveUpOnlyOnALargeValueThatKeepsLosingTheConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		size, losses int
		want         error
	}{
		"above the limit":              {size: 2000, losses: 1000, want: recipe.ErrTooLarge},
		"a large value, and a restart": {size: 2000, losses: 4},
		"a small value, and flapping":  {size: 10, losses: 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel()
			m.onMulti = func(_ *wire.Multi, apply func() wire.Reply) (wire.Reply, bool) {
				if m.requests[wire.OpMulti] <= c.losses {
					return wire.Reply{}, false
				}
				return apply(), true
			}
			err := m.connect(t).Create(t.Context(), "/z", make([]byte, c.size))
			if !errors.Is(err, c.want) || c.want != nil && m.requests[wire.OpMulti] > 5 {
				t.Errorf("%s: got %v after %d attempts, want %v", name, err, m.requests[wire.OpMulti], c.want)
			}
		})
	}
}

func TestCreate_SendsOneReadAndOneWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		c := m.connect(t)
		m.locked(func() { clear(m.requests) })
		require.NoError(t, c.Create(t.Context(), "/z", nil))
		if got := m.requests; len(got) != 2 || got[wire.OpGetACL] != 1 || got[wire.OpMulti] != 1 {
			t.Errorf("the requests are %v, want one getACL and one multi", got)
		}
	})
}

func TestGet_SeesEveryAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		reader := m.connect(t)
		require.NoError(t, m.connect(t).Create(t.Context(), "/z", []byte("new")))
		if v, err := reader.Get(t.Context(), "/z"); err != nil || string(v.Data) != "new" {
			t.Errorf("got %+v, %v; want the new znode", v, err)
		}
	})
}

func TestUpdate_BacksOffUnderContention(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const writers, updates = 50, 4
		m := newModel()
		var attempts atomic.Int32
		var all sync.WaitGroup
		for range writers {
			c := m.connect(t, recipe.WithSessionTimeout(time.Hour))
			all.Go(func() {
				for range updates {
					_, err := c.Update(t.Context(), "/z", func(v recipe.Value) ([]byte, error) {
						attempts.Add(1)
						time.Sleep(5 * time.Millisecond) // in place of a round trip
						return append(v.Data, 'x'), nil
					})
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		// Without a backoff, each update takes about half as many attempts as there are writers.
		if done := len(m.tree["/z"].data); done != writers*updates || attempts.Load() > 8*writers*updates {
			t.Errorf("%d updates took %d attempts, want %d with at most 8 each", done, attempts.Load(), writers*updates)
		}
	})
}

func TestUpdate_PassesOnItsOwnAndTheCallersRefusals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		c := m.connect(t)
		if _, err := c.Update(t.Context(), "/z", func(recipe.Value) ([]byte, error) { return nil, client.ErrConnectionLost }); err != client.ErrConnectionLost {
			t.Errorf("got %v, want the error of the change", err)
		}
		if err := c.Create(t.Context(), "/z", make([]byte, 1<<20)); err == nil {
			t.Error("a value above the default limit was accepted")
		}
		if err := c.Create(t.Context(), "z", nil); err == nil {
			t.Error("a relative path was accepted")
		}
		if n := m.requests[wire.OpMulti]; n > 0 {
			t.Errorf("%d writes were sent, want none", n)
		}
	})
}
