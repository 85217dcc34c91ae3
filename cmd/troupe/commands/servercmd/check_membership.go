package servercmd

import (
	"context"
	"fmt"

	"troupe/actors/admin/events"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/cmdutil/daemon"
	"troupe/cmd/troupe/data/backup"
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
	record, _ := metadata.LoadRestoreRecord(cfg.DataDir, nil) // the check of the data reports a damaged file
	if data.IsUnserved && record.Recovery != nil && record.Recovery.Log == nil {
		fmt.Fprintln(r.errs, "warning: an earlier release has recovered these data, and the first election has not ended. "+
			"Servers that this release recovers refuse them. If there are any, run 'troupe ensemble recover --undo' here, and recover again")
	}
}

// initialVersionRelease is the first release whose leader raises a new ensemble's cluster version with a quorum.
const initialVersionRelease = "0.13.0"

// checkInitialVersion announces that the upgrade locks out an absent member of a 0.1 release. No file shows its release.
func (r *checkReport) checkInitialVersion(cfg *config.Config, data logreplay.VerifyResult) {
	if data.LacksInitialVersion && data.LastZxid != 0 && events.WrittenBefore(cfg, initialVersionRelease) {
		fmt.Fprintln(r.out, "This ensemble lacks features for its low cluster version. This release raises the version without waiting "+
			"for absent members. An absent member that runs a 0.1 release is then refused until you upgrade it.")
	}
}

// checkUnlistedServers warns of servers that have their link only for the quorum secret, which admits no server with data:
// see membership.Admission. No file shows such servers, so it asks the running server.
func (r *checkReport) checkUnlistedServers(ctx context.Context, cfg *config.Config) {
	followsFiles := cfg.Ensemble() && !cfg.Gather.Enabled() && r.MembershipSource != health.SourceReconfig
	if !followsFiles || cfg.Reconfig || cfg.QuorumTLS != nil || len(cfg.QuorumSecret) == 0 {
		return
	}
	report, err := daemon.Health(ctx, cfg)
	isUnknown := err != nil || report.Status == health.Unavailable
	if isUnknown && events.WrittenBefore(cfg, lastReleaseWithNotices) {
		fmt.Fprintln(r.out, "The quorum secret no longer admits a server that has data: list every observer in the server.N lines of the voters.")
	}
	isVoter := cfg.Self().Role == membership.Participant
	for _, id := range report.NonMembers {
		if !isVoter || !cfg.List().Lists(id) {
			fmt.Fprintf(r.errs, "warning: server %d is not a member, and the quorum secret admits only empty servers, so it loses its link "+
				"when the voters restart: to keep it, list it in their server.N lines\n", id)
		}
	}
}

// checkForcedEdit announces when trustEmptyServers overrides the stored voters, which earlier releases allowed more often.
func (r *checkReport) checkForcedEdit(cfg *config.Config) {
	if cfg.TrustEmpty && cfg.Ensemble() && !cfg.Gather.Enabled() {
		fmt.Fprintln(r.out, "trustEmptyServers forces an edit of the voters only while their quorum is unreachable. On a minority of the voters, "+
			"the edit must also remove a voter or change the weights. "+
			"Prefer 'troupe ensemble recover', which takes the newest disk. After that command, the key does not let an empty server bootstrap.")
	}
}
