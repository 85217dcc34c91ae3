package members

import (
	"cmp"
	"time"

	"troupe/actors/config"
	"troupe/actors/sys/coalesce"
	"troupe/wire/ctxtime"
)

// configPollInterval is how often the configuration file is checked for a change.
const configPollInterval = time.Second

// watchConfig sends configChanged until the actor stops. Operators edit the files of servers that they do not restart, and
// the next start depends on what a file had meanwhile: see updateBaseline.
func (a *membersActor) watchConfig() {
	files := config.NewWatcher(a.o.Config.File)
	for cfg := cmp.Or(files.Changed(), a.o.Config); ; cfg = files.Changed() {
		if cfg != nil {
			a.send(&configChanged{lines: cfg.List(), trustIsSet: cfg.TrustEmpty})
		}
		if a.o.Config.File == "" || ctxtime.Sleep(a.ctx, coalesce.Next(configPollInterval)) != nil {
			return
		}
	}
}
