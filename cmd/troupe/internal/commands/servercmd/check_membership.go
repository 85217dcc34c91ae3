package servercmd

import (
	"fmt"

	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/persistence/metadata"
)

// checkFormerSize warns if a restored server would wait for more servers than its configuration has. After a restore,
// ensemble.size is only a minimum.
func (r *checkReport) checkFormerSize(cfg *config.Config) {
	stored, _ := metadata.MembershipOf(cfg.DataDir, nil) // the check of the data reports a damaged file
	if cfg.Gather.Enabled() && stored.FormerSize > max(cfg.Gather.Size, len(cfg.Gather.Names)) {
		fmt.Fprintf(r.errs, "warning: this server would wait until it finds %d servers. %s\n", stored.FormerSize, backup.FormerSizeAdvice(stored.FormerSize))
	}
}

// checkFormerMember announces a refusal that depends on the ensemble which the server finds, and which the check cannot see.
func (r *checkReport) checkFormerMember(cfg *config.Config) {
	stored, _ := metadata.MembershipOf(cfg.DataDir, nil) // the check of the data reports a damaged file
	if cfg.Gather.Enabled() && stored.HasLeft && stored.ServerID != 0 {
		fmt.Fprintf(r.out, "This server has left an ensemble. An ensemble in which a voter or a serving observer has the id %d "+
			"refuses it until you empty its dataDir and dataLogDir.\n", stored.ServerID)
	}
}

// twoImportersNote is the exception to standaloneDataNote: two self-managed servers begin with a single voter.
const twoImportersNote = "If only two servers have such files, the one with the higher zxid serves at once, even if their data differ. " +
	"To be safe, keep the files on one server only."

// standaloneDataNote announces a refusal that depends on the other servers' disks, which the check cannot see.
const standaloneDataNote = "The first election compares this server's standalone data with those of the other voters. " +
	"If they differ or cannot be compared, the servers refuse each other until you choose one and empty the others. Empty servers are not affected."

// checkFirstElection announces what can stop the first election of an ensemble.
func (r *checkReport) checkFirstElection(cfg *config.Config, data logreplay.VerifyResult) {
	if data.HasStandaloneData {
		fmt.Fprintln(r.out, standaloneDataNote)
	}
}
