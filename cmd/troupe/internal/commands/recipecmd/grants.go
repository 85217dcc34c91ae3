package recipecmd

import (
	"context"
	"errors"
	"time"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
)

// grantNeed is what a command needs of its user's grants.
type grantNeed struct {
	path   string
	rights grants.Rights
}

// grantsTimeout limits the time that a failing command spends on its message.
const grantsTimeout = 5 * time.Second

// missingGrant returns which grant a NoAuth is due to, or "" if none is known to be missing. It opens a session of its own,
// because the command's may have ended.
func (f *connectFlags) missingGrant(refusal error) string {
	if !errors.Is(refusal, wire.NoAuth) || len(f.target.Servers) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), grantsTimeout)
	defer cancel()
	o := f.target
	o.SessionTimeout = time.Duration(f.sessionTimeout)
	o.FallbackDelay = client.RecommendedFallbackDelay
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return ""
	}
	defer conn.Close(ctx)
	own, _ := remote.ReadGrants(ctx, conn.API, o.Chroot) // it is nil after an error
	return own.Missing(f.need.path, f.need.rights)
}
