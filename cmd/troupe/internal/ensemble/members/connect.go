package members

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

// Connect opens a session with the target's ensemble. The result also uses the target's admin API, if that is in reach.
//
// A server that runs without a leader may be a copy whose zoo.cfg still lists the original's peers, so only a read-only
// command goes past it to the other members.
func Connect(ctx context.Context, t *target.Target, isReadOnly bool) (*Ensemble, error) {
	o, auth, err := t.SessionOptions(ctx)
	if err != nil {
		return nil, err
	}
	hasAdmin := t.HasOwnAdmin()
	if t.Config != nil && len(o.Servers) > 1 {
		r, err := t.OwnHealth(ctx)
		hasAdmin = err == nil && (r.LeaderID != wire.Nobody || !isReadOnly)
		if hasAdmin {
			o.Servers = o.Servers[:1]
		}
	}
	e, err := open(ctx, &Ensemble{options: o, auth: auth, avoidsPlaintextPorts: t.AvoidsPlaintextPorts()})
	if err != nil {
		return nil, err
	}
	if len(t.ID.Auth) == 0 && t.LocalConfig() != nil { // the local socket may prove what the session cannot
		e.ReconfigAsOwner = func(ctx context.Context, q *wire.Reconfig) error { return reconfigThroughAdmin(ctx, t, q) }
	}
	if t.Config != nil {
		e.superUserAdvice = remote.SuperUserAdvice(t.Config.SuperUserSchemes())
	}
	if hasAdmin {
		e.AdminHealth = t.OwnHealth
		e.FindOmittedPorts(ctx) // the whitelist may have refused hlth
	}
	if t.HasOwnAdmin() && e.LacksClientPorts() {
		learnClientPorts(ctx, t, e)
	}
	return e, nil
}

// learnClientPorts asks the members for the client ports that their server.N lines lack.
func learnClientPorts(ctx context.Context, t *target.Target, e *Ensemble) {
	all, err := t.MemberAdmins(ctx)
	if err != nil {
		return // the ports stay unknown, which the commands report where it matters
	}
	type configuration struct {
		ClientPort int `json:"client_port"`
	}
	answers, _, _ := target.AskMembers[configuration](ctx, all, http.MethodGet, "configuration") // likewise
	for i, a := range answers {
		if a.ClientPort > 0 {
			e.SetClientPort(all[i].ID, a.ClientPort)
		}
	}
}

// reconfigThroughAdmin requests a membership change through the admin API. It returns ErrNotOwner if the
// request has not reached the leader.
func reconfigThroughAdmin(ctx context.Context, t *target.Target, q *wire.Reconfig) error {
	admin, err := t.Admin(ctx)
	if err != nil {
		return ErrNotOwner
	}
	defer admin.Close()
	params := url.Values{"joining": {q.Joining}, "leaving": {q.Leaving}, "members": {q.NewMembers}, "version": {fmt.Sprintf("%x", q.ConfigID)}}
	var answer adminapi.Reconfig
	err = admin.Command(ctx, http.MethodPost, "reconfig?"+params.Encode(), &answer)
	switch code := output.CodeOf(err); {
	case err == nil && answer.Result == wire.OK:
		return nil
	case err == nil:
		return answer.Result
	case code == output.NoAuth, code == output.AuthFailed, code == output.PreconditionFailed:
		return ErrNotOwner
	}
	return err
}
