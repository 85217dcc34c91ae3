package remote

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/client"
)

// Grants are a client's own grants. A server's NoAuth does not say whether a grant or an ACL has decided, and proves that the
// znode exists only in the second case. A nil Grants belongs to a client that needs none.
type Grants struct {
	table  *grants.Table
	ids    []wire.ID
	chroot string
}

// ReadGrants asks the server for the grants of a client with a chroot, which may be "".
func ReadGrants(ctx context.Context, c client.API, chroot string) (*Grants, error) {
	text, isAnswered, err := AskServer(ctx, c, znode.OwnGrantsPath)
	if !isAnswered {
		return nil, err
	}
	all, err := grants.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("the server's list of your grants: %w", err)
	}
	g := &Grants{table: grants.NewTable(all), chroot: chroot}
	for _, one := range all {
		if !slices.Contains(g.ids, one.Identity) {
			g.ids = append(g.ids, one.Identity)
		}
	}
	return g, nil
}

// AskServer reads one of the paths at which a Troupe server says what it enforces. Other servers have no answer, even if a
// client has created a znode there.
func AskServer(ctx context.Context, c client.API, query string) (answer []byte, isAnswered bool, err error) {
	answer, stat, err := c.Absolute().Get(ctx, query, false)
	if errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) {
		return nil, false, nil
	}
	return answer, err == nil && stat.Czxid == 0, err
}

// maxListedGrants is how many grants a message names.
const maxListedGrants = 10

// Missing returns a sentence about the missing grant if the client lacks rights on a path below its chroot, and otherwise "".
func (g *Grants) Missing(znodePath string, needed grants.Rights) string {
	if g == nil {
		return ""
	}
	absolute := path.Join(g.chroot, znodePath)
	if g.table.Allows(g.ids, absolute, needed) || znode.IsKeeperVirtualPath(absolute) {
		return ""
	}
	refusal, all := fmt.Sprintf("no grant lets you %s %s", needed.Verb(), absolute), g.table.All()
	if len(all) == 0 {
		return refusal + "; you have no grants: check --auth, and see 'troupe help access-control'"
	}
	var names []string
	for _, one := range all[:min(len(all), maxListedGrants)] {
		names = append(names, fmt.Sprintf("%s (%s)", one.Path, one.Access))
	}
	if len(all) > maxListedGrants {
		names = append(names, fmt.Sprintf("and %d more", len(all)-maxListedGrants))
	}
	return refusal + "; your grants: " + strings.Join(names, ", ")
}

// Check is like Missing, but returns an error that wraps wire.NoAuth, or nil.
func (g *Grants) Check(znodePath string, needed grants.Rights) error {
	if why := g.Missing(znodePath, needed); why != "" {
		return fmt.Errorf("%w: %s", wire.NoAuth, why)
	}
	return nil
}
