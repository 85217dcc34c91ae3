package members

import (
	"context"
	"fmt"
	"slices"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// Remove removes servers. It returns those that were no members any more when the command began.
func (e *Ensemble) Remove(ctx context.Context, ids []wire.ServerID) (absent []wire.ServerID, err error) {
	err = e.run(ctx, func(ctx context.Context) error {
		absent = nil
		var present []wire.ServerID
		for _, id := range ids {
			_, isMember := e.member(id)
			_, wasMember := e.initial.Server(id)
			switch {
			case isMember:
				present = append(present, id)
			case wasMember:
			case e.mayHaveBeenMember(id):
				absent = append(absent, id)
			default:
				return fmt.Errorf("server %d is not a member of the ensemble", id)
			}
		}
		if len(present) == 0 {
			return nil
		}
		return e.remove(ctx, present)
	})
	return absent, err
}

// mayHaveBeenMember reports whether an earlier change may have removed a server.
func (e *Ensemble) mayHaveBeenMember(id wire.ServerID) bool {
	if e.isSelfManaged() {
		return id > 0 && id <= e.membership.LastID
	}
	return id >= 0 && e.version != 0
}

// remove does not read the membership back, since it may have removed the leader, or the session's server.
func (e *Ensemble) remove(ctx context.Context, ids []wire.ServerID) error {
	rest := slices.DeleteFunc(slices.Clone(e.membership.Servers), func(s membership.Server) bool { return slices.Contains(ids, s.ID) })
	return e.reconfig(ctx, membership.Membership{Servers: rest, Groups: e.membership.Groups.Without(ids)}, &wire.Reconfig{Leaving: quorum.JoinIDs(ids, ",")})
}
