package admission

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// everySecond calls send and then ticks, for some seconds.
func everySecond(c *Controller, seconds int, send func(second int)) {
	for second := range seconds {
		send(second)
		c.tick(c.lastTick + time.Second)
	}
}

func ratesOf(rows []PathUsage) string {
	var all []string
	for _, u := range rows {
		if u.Subtree {
			u.Path = strings.TrimSuffix(u.Path, "/") + "/*"
		}
		all = append(all, fmt.Sprintf("%s=%.0f", u.Path, u.Requests))
	}
	return strings.Join(all, " ")
}

func TestRecordPath_KeepsClickHousePathsWithEmoji(t *testing.T) {
	for path, want := range map[string]string{"/tables/😀": "/tables/😀", "/tables/\x01": "/"} {
		c := New(Options{})
		everySecond(c, 1, func(int) { open(c, "10.0.0.1").RecordPath(path, 1, 100, time.Millisecond) })
		if got := c.Paths(); len(got) != 1 || got[0].Path != want {
			t.Errorf("rows after a request for %q = %+v, want one for %q", path, got, want)
		}
	}
}

func TestPaths_ExtrapolateOnlyFromEnoughSamples(t *testing.T) {
	for _, c := range []struct {
		name            string
		seconds, stride int
		samples         int    // in each second
		path, want      string // a # in the path is the sample's number
	}{
		{name: "three requests that were all sampled", seconds: 1, stride: 15, samples: 3, path: "/app/rare"},
		{name: "a request a second", seconds: 20, stride: 1, samples: 1, path: "/app/slow", want: "/app/slow=1"},
		{name: "a batch a second", seconds: 20, stride: 60, samples: 1, path: "/app/batch", want: "/app/batch=60"},
		{name: "a hot path", seconds: 1, stride: 15, samples: 1000, path: "/app/hot", want: "/app/hot=7500"},
		{name: "the root", seconds: 1, stride: 2, samples: 10, path: "/", want: "/=10"},
		{name: "a flood of unique paths", seconds: 1, stride: 10, samples: 100, path: "/app/#/x", want: "/app/*=500"},
	} {
		control := New(Options{})
		conn := open(control, "10.0.0.1")
		everySecond(control, c.seconds, func(int) {
			for i := range c.samples {
				conn.RecordPath(strings.ReplaceAll(c.path, "#", fmt.Sprint(i)), c.stride, 100, time.Millisecond)
			}
		})
		if got := ratesOf(control.Paths()); got != c.want {
			t.Errorf("%s: the rates are %q, want %q", c.name, got, c.want)
		}
	}
}

func TestPaths_CountedRequestsDoNotVouchForASample(t *testing.T) {
	c := New(Options{})
	conn := open(c, "10.0.0.1")
	everySecond(c, 1, func(int) {
		for range 20 {
			conn.RecordPath("/a", 1, 100, time.Millisecond)
		}
		conn.RecordPath("/a", 1000, 100, time.Millisecond)
	})
	if got, want := ratesOf(c.Paths()), "/a=10"; got != want {
		t.Errorf("the rates are %q, want %q", got, want)
	}
}

func TestPathsOf_HasOnlyTheClientsOwnRequests(t *testing.T) {
	c := New(Options{})
	reader, flooder := open(c, "10.0.0.1"), open(c, "10.0.0.11")
	everySecond(c, 20, func(second int) {
		reader.RecordPath("/config", 1, 100, time.Millisecond)
		for i := range 500 {
			flooder.RecordPath(fmt.Sprintf("/jobs/%d-%d", second, i), 1, 100, time.Millisecond)
		}
	})
	if got, want := ratesOf(c.PathsOf("10.0.0.1")), "/config=1"; got != want {
		t.Errorf("the reader's rates are %q, want %q", got, want)
	}
	if got := c.PathsOf("10.0.0.11"); len(got) > maxClientPaths || got[0].Path != "/jobs" || got[0].Requests < 480 {
		t.Errorf("the flooder's rates are %q, want few rows, and nearly 500 for /jobs/*", ratesOf(got))
	}
}
