package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"troupe/cluster/health"
	"troupe/wire"
)

// scriptedAPI answers from a termination's StatefulSet and pods, unless failure returns an HTTP status. It injects the
// failures that a real API server cannot be made to produce; cmd/release/e2e has the tests against a real one.
type scriptedAPI struct {
	state   termination
	failure func() int
}

func (a scriptedAPI) RoundTrip(q *http.Request) (*http.Response, error) {
	status, answer := a.failure(), any(object{})
	name := path.Base(q.URL.Path)
	switch {
	case status != 0:
	case name == "zk":
		status, answer = http.StatusOK, a.state.set
	case a.state.pods[name] != nil:
		status, answer = http.StatusOK, a.state.pods[name]
	default:
		status = http.StatusNotFound
	}
	body, err := json.Marshal(answer)
	return &http.Response{StatusCode: status, Body: io.NopCloser(bytes.NewReader(body))}, err
}

func clientOf(t *testing.T, api scriptedAPI) *Client {
	account := t.TempDir()
	if err := os.WriteFile(filepath.Join(account, "token"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return &Client{http: &http.Client{Transport: api}, server: "https://api.invalid", account: account}
}

func TestPreStop_APIFailureNeverStopsANeededVoter(t *testing.T) {
	const forever = time.Hour
	for _, c := range []struct {
		name          string
		members, pods string
		status        int
		lasts         time.Duration
		hadAccess     bool
		want          preStopAction // wait: still waiting after two minutes
	}{
		{"throttled briefly, a voter is down", "Vvv", "u1r", http.StatusTooManyRequests, 4 * time.Second, true, actionWait},
		{"down for long, a voter is down", "Vvv", "u1r", http.StatusServiceUnavailable, forever, true, actionWait},
		{"refused briefly, a voter is down", "Vvv", "u1r", http.StatusForbidden, 5 * time.Second, true, actionWait},
		{"no permission, a voter is down", "Vvv", "u1r", http.StatusForbidden, forever, false, actionWait},
		{"throttled briefly, another pod stops first", "vvv", "01r", http.StatusTooManyRequests, 10 * time.Second, true, actionWait},
		{"down for long, all are healthy", "vvv", "r1r", http.StatusServiceUnavailable, forever, true, stop},
		{"no permission, all are healthy", "vvv", "r1r", http.StatusForbidden, forever, false, stop},
		{"Role uninstalled", "Vvv", "u1r", http.StatusForbidden, forever, true, stop},
		{"StatefulSet deleted", "Vvv", "u1r", http.StatusNotFound, forever, true, stop},
	} {
		synctest.Test(t, func(t *testing.T) {
			state, began := terminationOf(3, c.members, c.pods), time.Now()
			for _, p := range state.pods {
				p.Metadata.DeletionGracePeriodSeconds = 300
			}
			client := clientOf(t, scriptedAPI{state, func() int {
				if time.Since(began) < c.lasts {
					return c.status
				}
				return 0
			}})
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			var log bytes.Buffer
			err := PreStop(ctx, client, PreStopServer{Hostname: "zk-1", GracePeriod: 5 * time.Minute, HadAPIAccess: c.hadAccess, Log: &log,
				Health:        func(context.Context) (*health.Report, error) { return state.health, nil },
				LeaveEnsemble: func(context.Context) error { return errors.New("the server has left") }})
			if c.want == stop && err != nil || c.want == actionWait && !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: error = %v, want the hook to be %s:\n%s", c.name, err, c.want, &log)
			}
		})
	}
}

func TestDeadMembers_AreDownScaledAwayAndWithoutPod(t *testing.T) {
	for _, c := range []struct {
		name          string
		replicas      int
		members, pods string
		change        func(*termination)
		want          []wire.ServerID
	}{
		{"scaled down", 3, "vvvVO", "rrr", nil, []wire.ServerID{4, 5}},
		{"a pod of the StatefulSet is missing", 3, "Vvv", "mrr", nil, nil},
		{"a removed pod still terminates", 3, "vvvVV", "rrr1m", nil, []wire.ServerID{5}},
		{"a removed member still serves", 3, "vvvv", "rrr", nil, nil},
		{"scaled to zero", 0, "vvV", "", nil, nil},
		{"not the leader", 3, "vvvO", "rrr", func(t *termination) { t.health.ReportedBy = 1 }, nil},
		{"a member of another namespace", 3, "vvvO", "rrr", func(t *termination) { t.health.Members[3].Host += ".other" }, nil},
		{"a rollback scales down briefly", 3, "vvvVV", "rrr", func(t *termination) {
			t.set.Metadata.Annotations = map[string]string{keepAnnotation: "5@99999999999"}
		}, nil},
	} {
		state := terminationOf(c.replicas, c.members, c.pods)
		leads(&state)
		if c.change != nil {
			c.change(&state)
		}
		dead, err := clientOf(t, scriptedAPI{state, func() int { return 0 }}).DeadMembers(t.Context(), "zk", state.health)
		var got []wire.ServerID
		for _, m := range dead {
			got = append(got, m.ID)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: dead members = %v, want %v (%v)", c.name, got, c.want, err)
		}
	}
}
