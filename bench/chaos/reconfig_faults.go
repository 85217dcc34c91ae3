package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/bench/internal/history"
	"troupe/wire"
	"troupe/wire/client"
)

// superuser is the credential that may reconfigure the ensemble. superDigestLine is the zoo.cfg line with its password hash.
const (
	Superuser       = "super:secret"
	superDigestLine = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="
)

// demoteFault is a fault that makes a follower an observer; the repair makes it a follower again.
func demoteFault(s *Injector) error {
	v := s.victims(oneFollower)[0]
	role := func(from, to string) func([]string) []string {
		return func(list []string) []string {
			if i := s.memberIndex(v, list); i >= 0 {
				list[i] = strings.Replace(list[i], from, to, 1)
			}
			return list
		}
	}
	s.undo = append(s.undo, func() error { return s.reconfigure(role(":observer", ":participant")) })
	return s.reconfigure(role(":participant", ":observer"))
}

// remove is a fault that removes a follower from the membership and kills it. The repair restarts it and adds it again.
func remove(s *Injector) error {
	v, line := s.victims(oneFollower)[0], ""
	s.starts = append(s.starts, func() error {
		return errors.Join(s.StartWithoutWaitingForQuorum(s.ctx, v), s.reconfigure(func(list []string) []string {
			if s.memberIndex(v, list) < 0 {
				list = append(list, line)
			}
			return list
		}))
	})
	err := s.reconfigure(func(list []string) []string {
		if i := s.memberIndex(v, list); i >= 0 {
			host, _, _ := strings.Cut(s.Addr(v), ":")
			line = strings.Replace(list[i], "=0.0.0.0:", "="+host+":", 1) // the server itself may have listed the members
			list = slices.Delete(list, i, i+1)
		}
		return list
	})
	return errors.Join(err, s.Terminate(syscall.SIGTERM, v))
}

// memberIndex is the index of a server's line in a list of servers, or -1.
func (s *Injector) memberIndex(server int, list []string) int {
	return slices.IndexFunc(list, func(line string) bool { return strings.HasPrefix(line, fmt.Sprintf("server.%d=", server+1)) })
}

// reconfigure changes the membership. It tries each server in turn until one succeeds, because other faults may be
// active.
func (s *Injector) reconfigure(change func([]string) []string) (err error) {
	ctx, cancel := context.WithTimeout(s.ctx, 30*time.Second)
	defer cancel()
	for {
		for i, server := range s.Servers {
			if err = reconfigureAt(ctx, server.Addr, change); err == nil {
				return nil
			}
			err = fmt.Errorf("server.%d: the list of servers does not change: %w", i+1, err)
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}

// reconfigureAt sends a membership change to the server at addr.
func reconfigureAt(ctx context.Context, addr string, change func([]string) []string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: history.SessionTimeout})
	if err != nil {
		return err
	}
	defer c.Abandon()
	if err := c.AddAuth(ctx, "digest", []byte(Superuser)); err != nil {
		return err
	}
	data, _, err := c.Get(ctx, "/zookeeper/config", false)
	if err != nil {
		return err
	}
	list, version, _ := strings.Cut(string(data), "version=")
	configID, err := strconv.ParseInt(strings.TrimSpace(version), 16, 64) // an operator may change the membership meanwhile
	if err != nil {
		return err
	}
	next := change(strings.Split(strings.TrimSpace(list), "\n"))
	_, _, err = c.Reconfig(ctx, &wire.Reconfig{NewMembers: strings.Join(next, ","), ConfigID: configID})
	return errors.Join(err, c.Close(ctx))
}
