package server

import (
	"fmt"
	"os"
	"runtime"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/version"
)

// logStartup logs the version, the configuration and its warnings.
func logStartup(events *event.Bus, log zerolog.Logger, path string, cfg *config.Config, warnings []config.Warning) {
	if path == "" {
		path = "defaults"
	}
	e := event.Event{Type: event.Starting, Detail: version.Number}.Emit(events, log).
		Str("version", version.Number).Str("zookeeper", version.ZooKeeperVersion)
	if cfg.Ensemble() {
		e.Str("mode", "ensemble").Int64("id", int64(cfg.MyID)).Bool("observer", cfg.Observer()).
			Str("voters", fmt.Sprint(cfg.Voters())).Str("observers", fmt.Sprint(cfg.Observers()))
	} else {
		e.Str("mode", "standalone")
	}
	e.Int("pid", os.Getpid()).Str("config", path).Str("dataDir", cfg.DataDir).Str("dataLogDir", cfg.DataLogDir).
		Str("go", runtime.Version()).Msg("troupe starts")
	for _, w := range warnings {
		log.Warn().Str("code", "config_warning").Str("file", w.File).Int("line", w.Line).Str("key", w.Key).Str("reason", w.Reason).
			Msg("configuration")
	}
}
