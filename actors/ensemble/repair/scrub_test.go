package repair

import (
	"context"
	"testing"
	"time"

	"troupe/persistence/metadata"
)

func TestScrub_StartsEarlyIfAWriteFindsAMetadataFileDamaged(t *testing.T) {
	t.Parallel()
	d := build(t, steps{member})
	d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1}))
	d.Config.ScrubInterval = time.Hour
	r, _ := newRepairer(d)
	replica, stop := run(t, d, unchanged)
	defer stop()
	d.DamageFile(metadata.MembershipFile)
	_, damage := metadata.MembershipOf(d.Config.DataDir, nil)
	r.State.SetMetadataError(damage)

	ctx, cancel := context.WithTimeout(t.Context(), firstScrubDelay*3/4)
	defer cancel()
	changed := replica.Store.Changed()
	go r.scrub(ctx, replica.Store)
	select {
	case <-changed:
	case <-ctx.Done():
	}
	if replica.Store.Condition().Damage == nil {
		t.Errorf("no damage is known before the first periodic scrub, although a write has failed with %v", damage)
	}
}
