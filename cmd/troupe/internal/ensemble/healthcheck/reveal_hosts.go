package healthcheck

import (
	"context"
	"fmt"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/members"
	"troupe/wire"
)

// revealHosts fills in the hosts that the four-letter word hlth hides, because its caller cannot authenticate. A user who
// can reads them from /zookeeper/config.
func revealHosts(ctx context.Context, t *target.Target, r *health.Report) {
	o, auth := t.ID.ClientOptions()
	isAnonymous := o.Login == nil && len(auth) == 0
	if isAnonymous || !r.HidesAddresses() || r.LeaderID == wire.Nobody { // a session needs a leader
		return
	}
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	o, auth, err := t.SessionOptions(ctx)
	var e *members.Ensemble
	if err == nil {
		e, err = members.Open(ctx, o, auth)
	}
	if err != nil {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the hosts are hidden, because this user cannot read the membership: %v", err))
		return
	}
	defer e.Close(ctx) // the session holds nothing, and may as well expire
	for _, s := range e.Membership().Servers {
		r.RevealAddress(s.ID, s.Host, "")
	}
}
