package httpapi

import (
	"encoding/json"
	"strings"
	"testing"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// If a new leader fails before its first report on learner lag, the previous leader's report is shown.
func TestListServers_ShowsLastKnownLagAfterTwoLeaderFailures(t *testing.T) {
	cfg, _, err := config.Parse(strings.NewReader("dataDir=/d\nclientPort=1\ninitLimit=1\nsyncLimit=1\nserver.1=a:2:3\nserver.2=b:2:3\nserver.3=c:2:3\n"),
		"zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	cfg.MyID = 2
	m := metrics.NewRegistry()
	m.State.SetLeader(1)
	m.State.SetLearnerProgress([]peermsg.LearnerProgress{{Server: 2, Serving: true}, {Server: 3, Serving: true}})
	m.State.SetLeader(3)
	m.State.SetLearnerProgress(nil)
	m.State.SetLeader(wire.Nobody)
	var answer orderedObject
	findCommand("servers").respond(New(Options{Info: monitor.New(&cfg, m)}).commands, nil, &answer)
	text := encode(answer)
	var got struct {
		Told    *int64 `json:"told_ms"`
		Servers []struct{ Led, Serving bool }
	}
	if err := json.Unmarshal(text, &got); err != nil || got.Told == nil || len(got.Servers) != 3 || !got.Servers[0].Led || !got.Servers[2].Serving {
		t.Errorf("response = %s (%v), want the first leader's report on three servers", text, err)
	}
}
