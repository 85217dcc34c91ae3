package chaos

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/bench/checks"
	"troupe/bench/internal/application"
	"troupe/wire/probe"
)

var (
	sessionID    = regexp.MustCompile(`0x[0-9a-f]+`)
	sessionCount = regexp.MustCompile(`(?m)^zk_global_sessions\t(\d+)$`)
	// ephemeralList matches a session's id, and the lines with its paths.
	ephemeralList = regexp.MustCompile(`(?m)^(0x[0-9a-f]+):((?:\n\t/.*)+)`)
)

// SessionReader returns the sessions that the server at addr knows.
type SessionReader func(ctx context.Context, addr string) (checks.Sessions, error)

// ListSessions is the SessionReader for servers that answer the word dump.
func ListSessions(ctx context.Context, addr string) (checks.Sessions, error) {
	dump, err := dumpSessions(ctx, addr)
	return checks.Sessions{Count: len(dump.ids), IDs: dump.ids}, err
}

// CountSessions is the SessionReader for servers with grants, which turn the word dump off.
func CountSessions(ctx context.Context, addr string) (checks.Sessions, error) {
	answer, err := probe.FourLetterWord(ctx, addr, "mntr")
	if err != nil {
		return checks.Sessions{}, err
	}
	match := sessionCount.FindStringSubmatch(answer)
	if match == nil {
		return checks.Sessions{}, fmt.Errorf("mntr of %s answered %q", addr, answer)
	}
	count, err := strconv.Atoi(match[1])
	return checks.Sessions{Count: count}, err
}

// sessionDump is a server's answer to the four-letter word dump.
type sessionDump struct {
	ids        []string            // of all sessions that the server knows, sorted
	ephemerals map[string][]string // by the id of their session
}

func dumpSessions(ctx context.Context, addr string) (sessionDump, error) {
	answer, err := probe.FourLetterWord(ctx, addr, "dump")
	if err != nil {
		return sessionDump{}, err
	}
	sessions, ephemerals, found := strings.Cut(answer, "ephemeral nodes dump")
	if !found {
		return sessionDump{}, fmt.Errorf("dump of %s answered %q", addr, answer)
	}
	ids := sessionID.FindAllString(sessions, -1)
	slices.Sort(ids)
	dump := sessionDump{ids: slices.Compact(ids), ephemerals: make(map[string][]string)}
	for _, list := range ephemeralList.FindAllStringSubmatch(ephemerals, -1) {
		dump.ephemerals[list[1]] = strings.Split(list[2], "\n\t")[1:]
	}
	return dump, nil
}

func (d sessionDump) has(id string) bool {
	return slices.Contains(d.ids, id) || len(d.ephemerals[id]) > 0
}

// dumpExpecting asks again if a session is missing. ZooKeeper's leader lists the sessions by their time of expiry, and can
// skip one that is renewed meanwhile.
func dumpExpecting(ctx context.Context, addr string, sessions []application.Session) (sessionDump, error) {
	first, err := dumpSessions(ctx, addr)
	if err != nil || !slices.ContainsFunc(sessions, func(s application.Session) bool { return !first.has(s.ID.String()) }) {
		return first, err
	}
	second, err := dumpSessions(ctx, addr)
	first.ids = Union(first.ids, second.ids...)
	slices.Sort(first.ids)
	return first, err
}
