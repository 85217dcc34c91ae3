package server

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire"
)

func TestStartupLog_HasVersionAndConfigWarnings(t *testing.T) {
	var b bytes.Buffer
	cfg := config.Default()
	logStartup(nil, zerolog.New(&b), "", &cfg, nil)
	cfg.MyID = 3
	for i := range 3 {
		cfg.Servers = append(cfg.Servers, membership.Server{ID: wire.ServerID(i + 1)})
	}
	cfg.Servers[2].Role = membership.Observer
	logStartup(nil, zerolog.New(&b), "zoo.cfg", &cfg, []config.Warning{{Key: "k", Reason: "r"}})
	lines := strings.Split(b.String(), "\n")
	for i, want := range []string{`"mode":"standalone"`, `"mode":"ensemble","id":3,"observer":true,"voters":"[1 2]","observers":"[3]"`,
		`"key":"k","reason":"r"`} {
		if !strings.Contains(lines[i], want) {
			t.Errorf("%q lacks %s", lines[i], want)
		}
	}
}
