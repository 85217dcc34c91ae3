package requesttrace

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

func TestTrace_DropsAndCountsWhatExceedsItsBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h Hub
		id, err := h.Start(Filter{})
		require.NoError(t, err)
		const flood = 20_000
		total := int64(0)
		for round, c := range []struct {
			path       string
			sent, want int
		}{
			{path: "/a", sent: flood, want: 2500},
			{path: "/a", sent: 1500, want: 200}, // after the flood
			{path: "/a", sent: 1500, want: 1000},
			{path: strings.Repeat("/a", 384), sent: 1000, want: 250},
		} {
			total += int64(c.sent)
			for range c.sent {
				h.Running().Traces[0].Add(Line{Path: c.path})
			}
			time.Sleep(time.Second)
			b, _ := h.Read(id)
			if len(b.Lines) != c.want || b.Total != total {
				t.Errorf("read %d has %d lines of %d, want %d of %d", round, len(b.Lines), b.Total, c.want, total)
			}
		}
		for range 60 { // a quiet minute must not save up a budget without bound
			time.Sleep(time.Second)
			h.Read(id)
		}
		for range flood {
			h.Running().Traces[0].Add(Line{})
		}
		if last, _ := h.Stop(id); len(last.Lines) != maxBudget || h.IsActive() {
			t.Errorf("the stop returns %d lines, active %v; want %d, and no trace", len(last.Lines), h.IsActive(), maxBudget)
		}
	})
}

func TestHub_BoundsTracesAndEndsThoseThatAreNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h Hub
		var ids []string
		for range MaxTraces {
			id, err := h.Start(Filter{})
			require.NoError(t, err)
			ids = append(ids, id)
		}
		if _, err := h.Start(Filter{}); !errors.Is(err, ErrTooMany) {
			t.Errorf("one more trace: %v, want %v", err, ErrTooMany)
		}
		abandoned := h.Running().Traces[1]
		for range 2 * IdleTimeout / time.Second {
			time.Sleep(time.Second)
			h.Read(ids[0])
		}
		if _, found := h.Read(ids[1]); found || len(h.Running().Traces) != 1 {
			t.Errorf("an abandoned trace is found: %v, with %d running; want only the one that is read", found, len(h.Running().Traces))
		}
		if abandoned.Add(Line{}); len(abandoned.lines) > 0 {
			t.Error("an ended trace still buffers lines")
		}
	})
}

func TestFilter_SelectsByEachCondition(t *testing.T) {
	for f, want := range map[Filter]bool{
		{}: true, {Subtree: "/"}: true, {Subtree: "/app"}: true, {Subtree: "/app/a"}: true, {Subtree: "/ap"}: false, {Subtree: "/app/a/b"}: false,
		{Client: "10.0.0.7"}: true, {Client: "10.0.0.0/8"}: true, {Client: "10.0.0.70"}: false,
		{Client: "sasl:ann"}: true, {Client: "ann"}: true, {Client: "digest:ann"}: false,
		{Session: 5}: true, {Session: 6}: false, {Session: 6, Client: "ann"}: false, {OnlyErrors: true}: false,
		{SlowerThan: time.Millisecond}: true, {SlowerThan: time.Second}: false,
	} {
		got := f.SelectsSession(5, "10.0.0.7:4000", []string{"sasl:ann"}) && f.SelectsPath("/app/a") && f.SelectsOutcome(wire.OK, time.Second)
		if got != want {
			t.Errorf("%+v selects the line: %v, want %v", f, got, want)
		}
	}
}

func TestHub_GivesASessionsLineOnlyToTheTracesThatAskForIt(t *testing.T) {
	for query, want := range map[string]int{
		"": 1, "client=ann&session=0x1a&errors=false&slower-than=0": 1, "session=26": 1,
		"path=/": 0, "path=/app/": 0, "client=bob": 0, "session=0x26": 0, "errors=true": 0, "slower-than=1ms": 0,
	} {
		params, err := url.ParseQuery(query)
		require.NoError(t, err)
		filter, err := ParseFilter(params)
		require.NoError(t, err)
		var h Hub
		id, err := h.Start(filter)
		require.NoError(t, err)
		h.AddSessionLine(26, wire.OK, 0, Line{Users: []string{"sasl:ann"}})
		if last, _ := h.Stop(id); len(last.Lines) != want {
			t.Errorf("%q selects %d lines, want %d", query, len(last.Lines), want)
		}
		if _, found := h.Stop(id); found { // the idle timer may race with the reader
			t.Error("a second stop has found the trace")
		}
	}
}
