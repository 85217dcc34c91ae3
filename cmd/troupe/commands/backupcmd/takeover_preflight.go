package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/output"
)

// errAdmitsUnauthenticated fails the dry run that precedes the move of the clients. It stops no takeover, since the operator
// may want to drop the requirement.
var errAdmitsUnauthenticated = errors.New("a new server admits clients that the old servers reject, and forwards their writes: " +
	"correct its settings and restart it. If that is intended, go on: it does not stop a takeover")

// checkPreconditions returns all reasons why the local server must not be asked to take over. It changes nothing.
func (o takeoverOptions) checkPreconditions(ctx context.Context, cfg *config.Config, out io.Writer) error {
	if _, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir); err != nil {
		return err
	} else if !running {
		return fmt.Errorf("no server runs on the data directory %s: start the server before the takeover", cfg.DataDir)
	}
	if len(cfg.Follow) == 0 {
		return errors.New("nothing to take over: this server is not replicating from Apache ZooKeeper, because its zoo.cfg has no follow= line")
	}
	if why := daemon.Status(cfg.DataDir); why.Text != "" && leaderOf(ctx, cfg) == noLeader {
		return fmt.Errorf("this server does not follow the old ensemble: %s", why.Text)
	}
	var obstacles []string
	for _, address := range o.closed {
		if err := verifyPortClosed(ctx, address); err != nil {
			obstacles = append(obstacles, err.Error())
		} else {
			fmt.Fprintf(out, "%s is closed.\n", address)
		}
	}
	if len(obstacles) > 0 && cfg.Secure.TLSEnabled() {
		fmt.Fprintf(out, "Warning: %s.\n", apache.X509Advice)
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	p, err := apache.RequestPreflight(ctx, cfg.DataDir, o.request())
	if err != nil {
		obstacles = append(obstacles, err.Error())
	}
	for _, address := range p.Following {
		fmt.Fprintf(out, "%s follows the old ensemble.\n", address)
	}
	for _, note := range p.Notes {
		fmt.Fprintf(out, "%s.\n", output.EscapeForTerminal(note))
	}
	for _, warning := range p.Warnings {
		fmt.Fprintf(out, "Warning: %s.\n", output.EscapeForTerminal(warning))
	}
	for _, why := range p.Obstacles {
		obstacles = append(obstacles, output.EscapeForTerminal(why))
	}
	if len(obstacles) > 0 {
		return errors.New(strings.Join(obstacles, ".\n  "))
	}
	if p.AdmitsUnauthenticated {
		return errAdmitsUnauthenticated
	}
	return nil
}

// verifyPortClosed returns an error if an old server's client port still accepts connections.
func verifyPortClosed(ctx context.Context, address string) error {
	switch open, err := apache.IsPortOpen(ctx, strings.TrimSpace(address)); {
	case err != nil:
		return fmt.Errorf("cannot check whether the old ZooKeeper client port %s is closed: %w", address, err)
	case open:
		return fmt.Errorf("the old ZooKeeper server at %s still accepts clients, whose writes would be lost: restart that server without that client port", address)
	}
	return nil
}
