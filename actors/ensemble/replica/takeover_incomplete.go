package replica

import (
	"errors"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/startup"
	"troupe/persistence"
)

// CheckTakeoverIncomplete reports whether a server would wait with reason.TakeoverIncomplete. It returns an error if
// the settings of a migration would prevent the start. It writes nothing if o is read-only.
func CheckTakeoverIncomplete(cfg *config.Config, o persistence.Options) (bool, error) {
	f := startup.Facts{Config: startupConfig(cfg)}
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	f.Directory.HasData = info.HasData
	f.Directory.ZooKeeperFiles, _ = findZooKeeperFiles(cfg, o) // the check of an import reports unreadable files
	if err == nil && f.LacksCopiedData() {
		err = refusal(cfg, startup.NoCopiedData)
	}
	err = errors.Join(apache.CheckServerIDs(cfg), err)
	if err != nil || info.ImportedZxid == 0 || len(cfg.Follow) > 0 || cfg.TrustCopied {
		return false, err
	}
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return false, err
	}
	copied, _ := log.ImportStatus()
	if err := errors.Join(log.Close(), state.Close()); !copied || err != nil {
		return false, err
	}
	m, err := logreplay.Open(cfg, o, nil, zerolog.Nop())
	if err != nil {
		return false, err
	}
	f.Log = describeLog(m)
	return f.IsUnfinishedMigration(), m.Close()
}
