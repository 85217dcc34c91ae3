package members

import (
	"context"
	"errors"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

var errOtherEnsemble = errors.New("the server does not follow this ensemble")

// dialFollower connects to a server, and returns errOtherEnsemble unless it follows this ensemble. The proof is that it
// resumes a session of this ensemble or, since a local session cannot move, that it has the same history.
func (e *Ensemble) dialFollower(ctx context.Context, addresses []string) (*client.Conn, error) {
	here, err := e.openSession(ctx)
	if err != nil {
		return nil, err
	}
	fresh := e.options
	fresh.Servers = addresses
	resumed := fresh
	resumed.Session = here.SessionID()
	resumed.Password = here.Password()
	there, err := client.Dial(ctx, resumed)
	if err == nil {
		here.Abandon()
		return there, nil
	}
	defer closeQuietly(ctx, here)
	if !errors.Is(err, client.ErrSessionExpired) {
		return nil, err
	}
	// The address may be mistyped, so the server gets the password only if it demands one.
	there, err = dialSameHistory(ctx, here, fresh, nil)
	if needsAuth(err) {
		return dialSameHistory(ctx, here, fresh, e.auth)
	}
	return there, err
}

func dialSameHistory(ctx context.Context, here *client.Conn, o client.Options, auth []string) (*client.Conn, error) {
	there, err := client.Dial(ctx, o)
	if err != nil {
		return nil, err
	}
	if err = authenticate(ctx, there, auth); err == nil {
		err = compareHistories(ctx, here, there)
	}
	if err != nil {
		closeQuietly(ctx, there)
		return nil, err
	}
	return there, nil
}

// compareHistories returns errOtherEnsemble unless two servers know a common member, and the second one's zxid lies between
// those that the first has before and after.
func compareHistories(ctx context.Context, here, there *client.Conn) error {
	ours, before, err := syncedMembership(ctx, here)
	if err != nil {
		return err
	}
	theirs, between, err := syncedMembership(ctx, there)
	if err != nil {
		return err
	}
	_, after, err := syncedMembership(ctx, here)
	if err != nil {
		return err
	}
	// Until the first reconfig, each server lists the members of its own zoo.cfg, so the two lists may differ.
	if !ours.SharesAddress(theirs) || between < before || between > after {
		return errOtherEnsemble
	}
	return nil
}

// syncedMembership returns a server's membership and zxid after a sync. A standalone server has no members.
func syncedMembership(ctx context.Context, conn *client.Conn) (membership.Membership, wire.Zxid, error) {
	if err := conn.Sync(ctx, "/"); err != nil {
		return membership.Membership{}, 0, err
	}
	text, _, err := conn.Get(ctx, "/zookeeper/config", false)
	if err != nil {
		return membership.Membership{}, 0, err
	}
	members, err := membership.Parse(string(text))
	return members, conn.LastZxid(), err
}
