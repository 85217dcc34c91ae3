package target

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// No member relays a snapshot or the WAL, so a command that downloads them fails over among the addresses that it was given.

// ListedServer is a server that --server or a context names.
type ListedServer struct {
	Address string // of its client port
	// Admin asks the server where its admin API is. The caller closes the client.
	Admin func(context.Context) (*remote.AdminClient, error)
}

// ListedServers returns the servers of t.Servers, which are reached with an identity.
func (t *Target) ListedServers(id *remote.Identity) (all []ListedServer) {
	for _, address := range t.Servers {
		one := &Target{need: OneServer, Connection: t.Connection, ID: id, server: address, Servers: []string{address}, errs: t.errs}
		all = append(all, ListedServer{Address: address, Admin: one.OwnAdmin})
	}
	return all
}

// EachAdmin yields the admin API of the best informed server, and then those of the other listed ones, or why they are out of
// reach. It closes each client.
func (t *Target) EachAdmin(ctx context.Context) iter.Seq2[*remote.AdminClient, error] {
	return func(yield func(*remote.AdminClient, error) bool) {
		openers := []func(context.Context) (*remote.AdminClient, error){t.OwnAdmin}
		if len(t.Servers) > 1 {
			for _, s := range t.ListedServers(t.ID) {
				openers = append(openers, s.Admin)
			}
		}
		var seen []string
		for _, open := range openers {
			admin, err := open(ctx)
			if err != nil {
				if !yield(nil, err) {
					return
				}
				continue
			}
			// All local sockets have one URL.
			isRepeated := admin.Endpoint().Root != remote.SocketRoot && slices.Contains(seen, admin.URL(""))
			seen = append(seen, admin.URL(""))
			goesOn := isRepeated || yield(admin, nil)
			admin.Close()
			if !goesOn {
				return
			}
		}
	}
}

// IsSelectedByAddress reports whether the need DataDirs has got a running server's address, and no directories.
func (t *Target) IsSelectedByAddress() bool {
	return t.socketConfig == nil && (t.server != "" || t.adminURL != "")
}

// SessionFlags returns what a suggested command needs, beyond the command line's --context and credentials, to open a session
// with the same servers, without a chroot.
func (t *Target) SessionFlags(ctx context.Context) (string, error) {
	flags := t.Connection.ContextFromVariable()
	if c := t.Connection.Context(); c != nil && t.server == c.Server && t.Chroot == "" {
		return flags, nil
	}
	o, _, err := t.SessionOptions(ctx)
	if err == nil && len(o.Servers) == 0 {
		err = errors.New("none is known")
	}
	if err != nil {
		return "", fmt.Errorf("the servers' client addresses: %w", err)
	}
	return flags + " --server " + shellword.Quote(strings.Join(o.Servers, ",")), nil
}
