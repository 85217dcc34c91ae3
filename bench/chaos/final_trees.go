package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/bench/internal/history"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// expiryTime is how long sessions without a connection may take to expire: one and a half times the longest timeout,
// and a tick.
const expiryTime = history.SessionTimeout*3/2 + checks.TickTime

// CollectTrees reads each server's final tree and session list into the run record. It first waits for the workload's
// sessions, TTL znodes and empty containers to expire.
func CollectTrees(ctx context.Context, e *checks.RunRecord, addrs []string, readSessions SessionReader) (err error) {
	var conns []*client.Conn
	defer func() {
		for _, c := range conns {
			err = errors.Join(err, c.Close(ctx))
		}
	}()
	for _, addr := range addrs {
		conn, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: history.SessionTimeout})
		if err != nil {
			return err
		}
		conns = append(conns, conn)
		// With localSessionsEnabled, the other servers learn of a session only when it asks for an ephemeral znode.
		// The request may be denied, since the user's command may have protected the root.
		_, err = conn.Create(ctx, fmt.Sprint("/chaos-reader-", conn.SessionID()), nil, wire.OpenACL, wire.ModeEphemeral)
		if err != nil && !errors.Is(err, wire.NoAuth) {
			return err
		}
	}
	e.FinalSessions, err = awaitSessions(ctx, addrs, readSessions, len(conns))
	if err != nil {
		return err
	}
	e.UndeletedExpiredZnodes, err = awaitExpiry(ctx, conns[0], e.Ops)
	if err != nil {
		return fmt.Errorf("wait for TTL nodes: %w", err)
	}
	all := make(map[string]clients.Tree)
	for i, conn := range conns {
		all[addrs[i]] = clients.Tree{}
		for _, top := range []string{history.Root, history.QuotaRoot + history.Root} {
			part, err := clients.ReadTree(ctx, conn, top)
			if err != nil {
				return err
			}
			maps.Copy(all[addrs[i]], part)
		}
	}
	e.FinalTrees = all
	return nil
}

// awaitFinalTrees repeats CollectTrees for RecoveryTimeout while a server does not answer. On a busy machine, an election
// may follow the last fault, and close the connections.
func (o *Options) awaitFinalTrees(ctx context.Context, e *checks.RunRecord, addrs []string) error {
	const pause = time.Second
	for late := time.Now().Add(o.RecoveryTimeout); ; {
		err := CollectTrees(ctx, e, addrs, ListSessions)
		if err == nil || isWrongAnswer(err) || ctx.Err() != nil || !time.Now().Before(late) {
			return err
		}
		if err := errors.Join(report.Progressf(o.Progress, "reading the final trees again: %v", err), servers.Sleep(ctx, pause)); err != nil {
			return err
		}
	}
}

// isWrongAnswer reports whether a server has sent an error code or a malformed reply. A second attempt must not hide
// those, even if a connection was lost too.
func isWrongAnswer(err error) bool {
	_, hasCode := errors.AsType[wire.ErrorCode](err)
	return hasCode || errors.Is(err, client.ErrProtocol)
}

// PollInterval is the time between two polls of the servers.
const PollInterval = 100 * time.Millisecond

// awaitSessions waits up to expiryTime until all servers list the same sessions, and their number equals want. It
// returns each server's sessions by address, even if they still differ.
func awaitSessions(ctx context.Context, addrs []string, read SessionReader, want int) (all map[string]checks.Sessions, err error) {
	for late := time.Now().Add(expiryTime); ; {
		all = make(map[string]checks.Sessions)
		done := true
		for _, addr := range addrs {
			if all[addr], err = read(ctx, addr); err != nil {
				return nil, err
			}
			done = done && all[addr].Count == want && all[addr].Equal(all[addrs[0]])
		}
		if done || time.Now().After(late) {
			return all, nil // differing session lists are reported later, by the check named "equal"
		}
		if err := servers.Sleep(ctx, PollInterval); err != nil {
			return nil, err
		}
	}
}

// awaitExpiry waits until the TTL znodes and empty containers are gone, for at most checks.ExpiryGracePeriod. It returns those
// that are left.
func awaitExpiry(ctx context.Context, conn *client.Conn, ops []history.Op) (left []string, err error) {
	goes := make(map[string]bool)
	for i := range ops {
		switch o := &ops[i]; {
		case o.Kind == history.CreateTTL:
			goes[o.Path] = true
		case o.Kind == history.DeleteInContainer && o.Outcome == history.Succeeded:
			goes[strings.TrimSuffix(o.Path, history.ContainerChildName)] = true
		}
	}
	for late := time.Now().Add(checks.ExpiryGracePeriod); ; {
		names, _, err := conn.Children(ctx, history.TTLAndContainerRoot, false)
		if err != nil {
			return nil, err
		}
		left = nil
		for _, name := range names {
			if path := history.TTLAndContainerRoot + "/" + name; goes[path] {
				left = append(left, path)
			}
		}
		if len(left) == 0 || time.Now().After(late) {
			return left, nil
		}
		if err := servers.Sleep(ctx, PollInterval); err != nil {
			return nil, err
		}
	}
}
