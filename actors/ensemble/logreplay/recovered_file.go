package logreplay

import (
	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/persistence/metadata"
)

// ListedMembers returns the members in the server.N lines. A standalone server has none, even if it lists itself.
func ListedMembers(cfg *config.Config) membership.Membership {
	if !cfg.Ensemble() {
		return membership.Membership{}
	}
	return cfg.List()
}

// CheckRecoveredFile returns an error if the voters have been edited between 'troupe ensemble recover' and the first election.
func (d *Data) CheckRecoveredFile(cfg *config.Config, o persistence.Options) error {
	record, err := metadata.LoadRestoreRecord(cfg.DataDir, o.Files)
	if err != nil {
		return err
	}
	imported, _ := d.Log().ImportStatus()
	return restore.CheckFile(record.Recovery.WithPending(imported), ListedMembers(cfg))
}
