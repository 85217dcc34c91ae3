package inplace

import (
	"context"
	"fmt"
	"slices"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/persistence"
	"troupe/wire/peermsg"
)

// CheckHasMigrated returns an error unless the local server, which has a leader of its own ensemble, is known to serve
// ZooKeeper's data. Empty servers that were started without follow= have a leader too.
func CheckHasMigrated(ctx context.Context, c *config.Config) error {
	switch migrated, err := hasMigrated(ctx, c); {
	case err != nil:
		return fmt.Errorf("%w: %w. Leave the old servers running, and run 'troupe takeover --result' where the takeover was requested",
			apache.ErrOutcomeUnknown, err)
	case !migrated:
		return fmt.Errorf("this server was started without follow=, and serves other data than ZooKeeper's: leave the old servers running. "+
			"To migrate, stop each such server, move %s away, and start it with follow= in its zoo.cfg", dataDirs(c))
	}
	return nil
}

func hasMigrated(ctx context.Context, c *config.Config) (bool, error) {
	if p, _ := PredecessorOf(c.File); p.Original != nil && p.Original.Zxid == 0 { // ZooKeeper had nothing to import
		return true, nil
	}
	if !c.Ensemble() { // it has no quorum port, and cannot have received the data from a peer
		dirs, err := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, persistence.Options{})
		return dirs.ImportedZxid != 0, err
	}
	client, err := actors.NewPeerClient(c)
	if err != nil {
		return false, err
	}
	defer client.Dialer.Resolver.Close()
	own, err := client.Migration(ctx, c.Self().QuorumAddress())
	if err == nil {
		return own != nil && own.Phase != peermsg.MigrationNone, nil
	}
	// A machine may not reach its own advertised address.
	if slices.ContainsFunc(apache.AskPeers(ctx, client, c), apache.Peer.HasSeenCutover) {
		return true, nil
	}
	return false, fmt.Errorf("no other server confirms it, and this server's quorum port does not answer: %w", err)
}
