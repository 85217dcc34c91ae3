package backup

import (
	"fmt"
	"slices"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/cluster/membership"
)

// MembershipDiff is the difference between a restored ensemble's membership and the server lines of the zoo.cfg.
type MembershipDiff struct {
	UsesStoredMembership bool                // true if the ensemble's membership is used, false if zoo.cfg's
	IsOnThisDisk         bool                // true if the replaced data had a membership, too
	MissingInConfig      []membership.Server // servers of the ensemble that the file lacks, or has at another address
	OnlyInConfig         []membership.Server // servers of the file that the ensemble lacks, or has at another address
}

// chooseMembership picks the membership with which a restored member starts: the newest reconfig in the existing data
// or the backup. A server without data may be a new machine, so its zoo.cfg wins if that lists servers which the
// ensemble did not have.
func (p *existingData) chooseMembership(t *importer.RestoredTree) (s MembershipDiff, err error) {
	last, err := membership.Parse(t.Membership)
	existing, badExisting := membership.Parse(p.membership)
	isOnOtherMachines := p.version != 0 && err == nil && badExisting == nil && !existing.SharesAddress(last)
	if p.version > t.MembershipVersion || isOnOtherMachines {
		t.Membership, t.MembershipVersion = p.membership, p.version
		last, err = existing, badExisting
	}
	if t.Membership == "" || !p.cfg.Ensemble() {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("cannot parse the ensemble membership to restore: %w", err)
	}
	s = diffMembership(p.cfg, last, p.version != 0)
	if !s.UsesStoredMembership {
		t.Membership = ""
	}
	return s, nil
}

// diffMembership compares a stored membership with a zoo.cfg. A server's own line may have 0.0.0.0 in place of the
// address at which the others reach it. That line fits any ensemble, so another one must show that this is no drill.
func diffMembership(cfg *config.Config, stored membership.Membership, isOnThisDisk bool) MembershipDiff {
	file := cfg.List()
	fitsOtherLines := len(cfg.OtherServers()) > 0 && cfg.Self().HasWildcard() && len(file.ServersNotIn(cfg.WithOwnLine(stored))) == 0
	if !isOnThisDisk && !fitsOtherLines && len(file.ServersNotIn(stored)) > 0 {
		return MembershipDiff{MissingInConfig: stored.ServersNotIn(file), OnlyInConfig: file.ServersNotIn(stored)}
	}
	active := cfg.WithOwnLine(stored.CorrectedBy(file))
	return MembershipDiff{
		UsesStoredMembership: true,
		IsOnThisDisk:         isOnThisDisk,
		MissingInConfig:      slices.DeleteFunc(active.ServersNotIn(file), active.IsUnreachableWildcard),
		OnlyInConfig:         file.ServersNotIn(active),
	}
}
