package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// checkPreconditions returns all reasons why the local server must not be asked to take over. It changes nothing.
func (o takeoverOptions) checkPreconditions(ctx context.Context, cfg *config.Config, out io.Writer) error {
	if _, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir); err != nil {
		return err
	} else if !running && o.cutover {
		return errors.New("this machine is not done: ask --dry-run for the next step")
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
		if found, err := verifyPortClosed(ctx, cfg, strings.TrimSpace(address)); err != nil {
			obstacles = append(obstacles, err.Error())
		} else {
			fmt.Fprintf(out, "%s %s.\n", address, found)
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
	if o.onlyWarnings {
		p.Following = nil
		p.Notes = nil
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
	return nil
}

// verifyPortClosed returns an error if an old server still accepts connections at a client address, and otherwise says
// what is there.
func verifyPortClosed(ctx context.Context, cfg *config.Config, address string) (string, error) {
	switch open, err := apache.IsPortOpen(ctx, address); {
	case err != nil:
		return "", fmt.Errorf("cannot check whether the old ZooKeeper client port %s is closed: %w", address, err)
	case !open:
		return "is closed", nil
	case !apache.IsTroupe(ctx, cfg, address):
		return "", fmt.Errorf("the old ZooKeeper server at %s still accepts clients, whose writes would be lost: restart that server without that client port", address)
	case !usesOldMachines(ctx, cfg, address):
		return "", fmt.Errorf("%s is a new server, which proves nothing about the old ones: list the old servers' client addresses", address)
	}
	return "is served by Troupe", nil
}

// usesOldMachines reports whether an old voter's machine has a client address, or one of the new servers.
func usesOldMachines(ctx context.Context, cfg *config.Config, address string) bool {
	resolve := func(addresses []string) (ips []string) {
		for _, a := range addresses {
			host, _, _ := net.SplitHostPort(a)                    // each has been dialed or validated
			found, _ := net.DefaultResolver.LookupHost(ctx, host) // an unknown host matches nothing
			ips = append(ips, found...)
		}
		return ips
	}
	own := []string{address}
	for _, s := range cfg.Servers {
		own = append(own, s.FirstQuorumAddress())
	}
	old := resolve(cfg.Follow)
	return slices.ContainsFunc(resolve(own), func(ip string) bool { return slices.Contains(old, ip) })
}
