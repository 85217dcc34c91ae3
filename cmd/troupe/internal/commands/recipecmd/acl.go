package recipecmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/acltext"
	"troupe/wire"
	"troupe/wire/recipe"
)

// warnIfUnprotected reports a path that existed before, and lets anybody do what --acl is meant to prevent. That path's ACL
// decides who may add and delete its children. It is not changed, because other applications may depend on it.
func (f *connectFlags) warnIfUnprotected(ctx context.Context, cmd *cobra.Command, c *recipe.Client, path string) {
	wanted, err := acltext.Parse(f.acl)
	denied := (wire.PermCreate | wire.PermDelete | wire.PermAdmin) &^ wire.PermsOfAnybody(wanted)
	if err != nil || denied == 0 {
		return
	}
	// The caller's next request meets any failure too, and reports it.
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := c.Conn(ctx)
	if err != nil {
		return
	}
	if existing, _, err := conn.GetACL(ctx, path); err == nil && wire.PermsOfAnybody(existing)&denied != 0 {
		notef(cmd, "--acl does not protect %s, which exists already with world:anyone:%s; change that with 'troupe cli setAcl'",
			path, wire.PermsOfAnybody(existing).Letters())
	}
}
