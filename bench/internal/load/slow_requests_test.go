//go:build integration

package load

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/bench/servers"
)

// TestTarget_ReadsNewSlowRequestsFromTheLog: each call returns the complete slow-request lines logged since the previous call.
func TestTarget_ReadsNewSlowRequestsFromTheLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	log, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	target := &target{servers: []*servers.Server{{LogPath: path}}}
	const slow = `{"level":"warn","op":"setData","took_ms":4,"until_ordered_ms":1,"until_logged_ms":2.5,"until_answered_ms":0.5,"message":"slow request"}`
	for _, c := range []struct {
		logged, want string
	}{
		{"2026-12-22 INFO a line of a Java server\n" + `{"level":"info","message":"serves"}` + "\n", ""},
		{slow + "\n" + slow + "\n" + slow[:30], "slow requests: 2, until ordered 25 %, until logged 62 %, until applied 0 %, until answered 12 %"},
		{slow[30:] + "\n", "slow requests: 1, until ordered 25 %, until logged 62 %, until applied 0 %, until answered 12 %"},
		{"", ""},
	} {
		if _, err := log.WriteString(c.logged); err != nil {
			t.Fatal(err)
		}
		got := ""
		s, err := target.slowRequests()
		if s != nil {
			got = s.String()
		}
		if err != nil || got != c.want {
			t.Errorf("%q, %v; want %q", got, err, c.want)
		}
	}
}

func TestReport_MarkdownListsSlowRequests(t *testing.T) {
	row := rowOf(map[string][]float64{Troupe: {150, 150, 150}, Apache: {100}})
	for i := range 2 {
		row.Targets[0].Samples[i].SlowRequestStats = &SlowRequestStats{Requests: 2, StageMillis: map[string]float64{"until logged": 30, "until answered": 10}}
	}
	r := Report{Settings: Settings{Servers: 1}, Rows: []WorkloadResults{row}}
	var b strings.Builder
	if err := r.Document().WriteMarkdown(&b); err != nil {
		t.Fatal(err)
	}
	if want := "| set, 1 synchronous client | troupe | 4 | - | 75 % | - | 25 % |\n"; !strings.Contains(b.String(), want) {
		t.Errorf("not in the tables: %s\n%s", want, &b)
	}
}
