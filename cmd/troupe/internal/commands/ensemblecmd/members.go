package ensemblecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/members"
	"troupe/wire"
)

func newMembers() *cobra.Command {
	r := membershipCommand{isReadOnly: true}
	var asJSON bool
	cmd := r.bind(&cobra.Command{
		Use:   "members",
		Short: "List the servers of a running ensemble",
		Long: `List the servers of a running ensemble: id, role, host, quorum and election
port, client port, state, last zxid and version.

If the ensemble has changed its membership automatically, the reason is shown. The
last line is the configuration version, for use with 'reconfig -v' in 'troupe cli'.

` + target.Help,
		Example: `  troupe ensemble members zoo.cfg
  troupe ensemble members --server zoo1.example:2181`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return r.withEnsemble(cmd, func(ctx context.Context, e *members.Ensemble) error {
				if asJSON {
					return output.PrintJSON(cmd.OutOrStdout(), listMembers(ctx, e))
				}
				return listMembers(ctx, e).print(cmd.OutOrStdout())
			})
		},
	}, func(_ *cobra.Command, args []string) error {
		if len(args) > 0 {
			return output.Usagef("the argument must be a zoo.cfg (to give a server address, use --server): there is no file %q", args[0])
		}
		return nil
	})
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// memberList is the output of 'troupe ensemble members --json'.
type memberList struct {
	output.Result
	Members       []listedMember `json:"members"`
	ConfigVersion string         `json:"config_version"`
	AutopilotHeld bool           `json:"autopilot_held"`
	LastChange    string         `json:"last_change,omitempty"`

	version int64
}

type listedMember struct {
	ID         wire.ServerID `json:"id"`
	Role       string        `json:"role"`
	Addresses  []string      `json:"quorum_addresses"`
	ClientPort int           `json:"client_port"`
	// State is leader, follower, observer, read-only, not_serving, unreachable or unknown.
	State string `json:"state"`
	Zxid  string `json:"zxid,omitempty"`
	health.Release

	server membership.Server
}

// stateTexts maps JSON states to their wording in the text table, where that differs.
var stateTexts = map[string]string{"unknown": "unknown: add its client address to --server", "unreachable": "cannot be reached",
	"not_serving": "does not serve"}

func listMembers(ctx context.Context, e *members.Ensemble) memberList {
	states := e.ServerStates(ctx)
	r := e.Health(ctx, states)
	l := memberList{Result: output.ResultOf(nil),
		version: e.ConfigVersion(), ConfigVersion: strconv.FormatInt(e.ConfigVersion(), 16),
		AutopilotHeld: e.Membership().AutopilotPaused, LastChange: e.Membership().ChangeReason}
	for _, s := range states {
		seen, _ := r.Member(s.ID)
		m := listedMember{ID: s.ID, Role: s.Role.String(), ClientPort: cmp.Or(s.ClientPort, s.SecurePort),
			State: cmp.Or(string(s.Mode), "not_serving"), Zxid: s.Zxid, Release: seen.Release, server: s.Server}
		if line, _ := e.Membership().Server(s.ID); line.SecurePort == 0 { // the table shows the line's port, even if TLS has needed another
			m.ClientPort = cmp.Or(line.ClientPort, m.ClientPort)
		}
		switch {
		case s.Err == nil:
		case seen.State == health.Serving || seen.State == health.Lagging: // the leader's health report says that the server is up
			m.State = roleOf(seen, false)
		case errors.Is(s.Err, members.ErrNoClientPort) && seen.State != health.Down:
			m.State = "unknown"
		default:
			m.State = "unreachable"
		}
		for _, a := range s.Addresses() {
			m.Addresses = append(m.Addresses, net.JoinHostPort(a.Host, strconv.Itoa(a.QuorumPort)))
		}
		l.Members = append(l.Members, m)
	}
	return l
}

func (l memberList) print(out io.Writer) error {
	table := output.Table{{"SERVER", "ROLE", "HOST", "PORTS", "CLIENTS", "STATE", "ZXID", "VERSION"}}
	for _, m := range l.Members {
		var hosts, ports []string // multiple addresses are joined with |, as in zoo.cfg
		for _, a := range m.server.Addresses() {
			hosts, ports = append(hosts, a.Host), append(ports, fmt.Sprintf("%d, %d", a.QuorumPort, a.ElectionPort))
		}
		clientPort := "-" // unknown
		if m.ClientPort != 0 {
			clientPort = strconv.Itoa(m.ClientPort)
		}
		table.Add(int64(m.ID), m.Role, strings.Join(hosts, "|"), strings.Join(ports, "|"), clientPort,
			cmp.Or(stateTexts[m.State], m.State), cmp.Or(m.Zxid, "-"), versionOf(health.Member{Release: m.Release}))
	}
	if err := table.Print(out); err != nil {
		return err
	}
	if l.AutopilotHeld {
		fmt.Fprintln(out, "held: automatic membership changes are paused until 'troupe ensemble resume'")
	}
	if l.LastChange != "" {
		fmt.Fprintln(out, "last change:", l.LastChange)
	}
	_, err := fmt.Fprintf(out, "version %x\n", l.version)
	return err
}

const serverArgument = `Write the server as in its line in zoo.cfg, without "server." in front. The client
port may be left out if it is the same as on the other servers.

  4=zoo4.example:2888:3888;2181
  5=zoo5.example:2888:3888:observer`

const membershipRights = `The command needs a super user: run it on a server as that server's user or root,
or pass --auth. It also works without reconfigEnabled=true.

The leader refuses a change after which the healthy voters could not elect a
leader. A command that fails says what it has changed. Run it again to finish or
to correct it.

` + target.Help

func newAdd() *cobra.Command {
	var r membershipCommand
	return r.bindChange(&cobra.Command{
		Use:   "add N=HOST:PORT:PORT[:observer][;CLIENTPORT]",
		Short: "Add a server to a running ensemble",
		Long: `Add a server to a running ensemble. Start the new server first, with a zoo.cfg
that has a server.N line for every current member and for the new server. The
new server gets a vote only after it has synced with the leader. For a member at
the same address, the command sets the role and the client port.

` + serverArgument + "\n\n" + membershipRights,
		Example: `  troupe ensemble add 4=zoo4.example:2888:3888 zoo.cfg
  troupe ensemble add '4=zoo4.example:2888:3888;2181' --server zoo1.example:2181 --auth digest:super`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return r.withEnsemble(cmd, func(ctx context.Context, e *members.Ensemble) error {
				s, changed, err := e.Add(ctx, r.args[0])
				if err == nil {
					r.result = changeResult{ID: &s.ID, Line: serverLine(s), Changed: &changed}
					fmt.Fprintf(cmd.OutOrStdout(), "server %d has been added\n", s.ID)
					if !changed {
						fmt.Fprintln(cmd.OutOrStdout(), "It was a member before this command, which has changed nothing.")
					}
					printServerLine(cmd.OutOrStdout(), "Add this line to", s)
				}
				return err
			})
		},
	}, oneServerArg)
}

func printServerLine(out io.Writer, action string, s membership.Server) {
	fmt.Fprintf(out, "%s the zoo.cfg of every other server; a server needs the line if it ever starts with an empty disk:\n%s",
		action, membership.FormatServers([]membership.Server{s}))
}

func newRemove() *cobra.Command {
	var r membershipCommand
	var ids []wire.ServerID
	return r.bindChange(&cobra.Command{
		Use:   "remove N...",
		Short: "Remove servers from a running ensemble",
		Long: `Remove servers by their ids, whether or not they are running. Afterwards, stop
the removed servers, and delete their server.N lines from every zoo.cfg.

` + membershipRights,
		Example: `  troupe ensemble remove 4 5 zoo.cfg`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return r.withEnsemble(cmd, func(ctx context.Context, e *members.Ensemble) error {
				absent, err := e.Remove(ctx, ids)
				if err == nil {
					removed := slices.DeleteFunc(slices.Clone(ids), func(id wire.ServerID) bool { return slices.Contains(absent, id) })
					r.result = changeResult{Removed: removed, NotMembers: absent, Changed: new(len(removed) > 0)}
					printRemoval(cmd.OutOrStdout(), ids, absent)
				}
				return err
			})
		},
	}, func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return output.Usagef("the server id is missing: give the id of each server to remove")
		}
		for _, a := range args {
			n, err := strconv.ParseInt(a, 10, 64)
			if err != nil {
				return output.Usagef("%q is not a server id", a)
			}
			ids = append(ids, wire.ServerID(n))
		}
		return nil
	})
}

func printRemoval(out io.Writer, ids, absent []wire.ServerID) {
	var removed []string
	for _, id := range ids {
		if slices.Contains(absent, id) {
			fmt.Fprintf(out, "server %d is not a member: it was removed earlier, or the id is wrong\n", id)
		} else {
			removed = append(removed, fmt.Sprint(id))
		}
	}
	if len(removed) > 0 {
		fmt.Fprintf(out, "removed: %s; what was removed may be stopped now\n", strings.Join(removed, ", "))
	}
}

func newReplace() *cobra.Command {
	var r membershipCommand
	return r.bindChange(&cobra.Command{
		Use:   "replace N[=HOST:PORT:PORT[:ROLE][;CLIENTPORT]]",
		Short: "Replace a failed server with a new one",
		Long: `Start the new server first, with an empty disk. If it has the old server's
address, give only its id; otherwise give its whole server line. The command
returns when the new server has caught up. Until then, that server does not vote.
It keeps the old server's role, unless the line has :participant or :observer.
No other server needs a restart.

` + serverArgument + "\n\n" + membershipRights,
		Example: `  troupe ensemble replace 2 zoo.cfg
  troupe ensemble replace 2=zoo9.example:2888:3888 zoo.cfg`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return r.withEnsemble(cmd, func(ctx context.Context, e *members.Ensemble) error {
				done, err := e.Replace(ctx, r.args[0])
				if err == nil {
					if !done.Gone {
						r.result = changeResult{ID: &done.New.ID, Line: serverLine(done.New)}
					}
					printReplacement(cmd.OutOrStdout(), done, strings.Contains(r.args[0], "="))
				}
				return err
			})
		},
	}, oneServerArg)
}

func printReplacement(out io.Writer, r members.Replacement, lineWasTyped bool) {
	switch {
	case r.Gone:
		fmt.Fprintf(out, "server %d has already been removed, and later servers have joined under new ids: see 'troupe ensemble members'\n", r.Old.ID)
		return
	case r.OnlyAddress:
		fmt.Fprintf(out, "server %d keeps its data, and the membership has its address\n", r.New.ID)
	case r.OnlyRole:
		fmt.Fprintf(out, "server %d has the role %v, and keeps its address and its data\n", r.New.ID, r.New.Role)
	default:
		fmt.Fprintln(out, "the new server serves")
	}
	if r.New.ID != r.Old.ID {
		fmt.Fprintf(out, "It has joined as server %d, and server %d is removed.\n", r.New.ID, r.Old.ID)
	} else if lineWasTyped {
		printServerLine(out, "Put this line into", r.New)
	}
}

func oneServerArg(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return output.Usagef("give exactly one server line as the argument, and quote it for the shell, as in '4=host:2888:3888;2181'")
	}
	return nil
}
