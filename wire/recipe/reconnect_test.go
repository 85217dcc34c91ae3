package recipe_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// listenTo returns an option that collects what the retry listener is told. Read that under the model's mutex.
func listenTo(m *model, causes *[]error) recipe.Option {
	return recipe.WithRetryListener(func(cause error) { m.locked(func() { *causes = append(*causes, cause) }) })
}

func TestReconnect_RefusedLoginDoesNotRenewTheSession(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		var causes []error
		const timeout = 4 * time.Second // the client then gives up on an attempt before the refusal arrives
		c := m.connect(t, listenTo(m, &causes), recipe.WithSessionTimeout(timeout))
		session := sessionOf(t, c)
		m.locked(func() { m.refusesLogin = func(string) bool { return true } })
		conn(t, c).Abandon()
		time.Sleep(2 * timeout)
		m.locked(func() { clear(m.requests) })
		time.Sleep(time.Minute)
		m.locked(func() {
			if m.resumed != 1 || m.requests[wire.OpAuth] > 100 {
				t.Errorf("the session was renewed %d times, and the last minute had %d logins", m.resumed, m.requests[wire.OpAuth])
			}
			if len(causes) != 1 || !errors.Is(causes[0], client.ErrLogin) {
				t.Errorf("the listener was told %v, want the refusal once", causes)
			}
			m.refusesLogin = func(string) bool { return false }
		})
		// The model lets no session expire, so this shows that only the servers end it.
		if got := sessionOf(t, c); got != session {
			t.Errorf("session %#x after the refusals, want %#x", got, session)
		}
		time.Sleep(timeout) // for the model's delayed answers
	})
}

func TestReconnect_PassesOutdatedServers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newModel()
		var causes []error
		c := m.connect(t, listenTo(m, &causes))
		session := sessionOf(t, c)
		m.locked(func() { m.refusesLogin = func(address string) bool { return address != "b:1" } })
		for range 3 {
			conn(t, c).Abandon()
			if got := sessionOf(t, c); got != session || len(causes) > 0 {
				t.Fatalf("session %#x and the reports %v, want %#x and none", got, causes, session)
			}
		}
		time.Sleep(5 * time.Second) // for the model's delayed answers
	})
}

func TestReconnect_ToOlderData(t *testing.T) {
	t.Parallel()
	for _, accepts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel()
			m.zxid = 1000
			var causes []error
			options := []recipe.Option{listenTo(m, &causes)}
			if accepts {
				options = append(options, recipe.WithOlderDataAccepted())
			}
			c := m.connect(t, options...)
			session := sessionOf(t, c)
			m.locked(func() { m.zxid = 0 })
			conn(t, c).Abandon()
			for range 2 {
				if _, err := c.Get(t.Context(), "/"); accepts && err != nil || !accepts && !errors.Is(err, recipe.ErrOlderData) {
					t.Errorf("Get: %v, with older data accepted = %v", err, accepts)
				}
				time.Sleep(time.Minute)
			}
			if !accepts {
				for _, err := range c.WatchChanges(t.Context(), "/") {
					if !errors.Is(err, recipe.ErrOlderData) {
						t.Fatalf("the second session yields %v, want ErrOlderData", err)
					}
				}
			}
			m.locked(func() { m.zxid = 2000 })
			time.Sleep(time.Minute)
			_, err := c.Get(t.Context(), "/")
			require.NoError(t, err)
			if sessionOf(t, c) == session {
				t.Error("the session was resumed, with the znodes that failed calls have left")
			}
			m.locked(func() {
				if len(causes) != 3 || !errors.Is(causes[1], recipe.ErrOlderData) || causes[2] != nil {
					t.Errorf("the listener was told %v, want an outage, its cause and its end", causes)
				}
			})
		})
	}
}
