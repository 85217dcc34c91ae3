package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/memberauth"
	"troupe/cmd/troupe/members"
	"troupe/cmd/troupe/output"
	"troupe/wire"
	"troupe/wire/client"
)

// membershipCommand is a command that reads or changes the membership. It needs a session, and also uses the target's
// admin API if that is in reach.
type membershipCommand struct {
	target
	wait time.Duration
	args []string // the arguments without the zoo.cfg
}

// bind adds the flags to cmd. check validates the arguments, which may be followed by a zoo.cfg.
func (m *membershipCommand) bind(cmd *cobra.Command, check cobra.PositionalArgs) *cobra.Command {
	m.target.bind(cmd)
	takeConfig := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		m.args = args
		if last := len(args) - 1; last >= 0 && isConfigArgument(args[last]) {
			m.args = args[:last]
			if err := takeConfig(cmd, args[last:]); err != nil {
				return err
			}
		}
		return check(cmd, m.args)
	}
	cmd.Flags().DurationVar(&m.wait, "wait", 30*time.Second, "how long the command may take")
	return cmd
}

// isConfigArgument reports whether an argument names a file, as opposed to a server id or a server line.
func isConfigArgument(arg string) bool {
	_, notID := strconv.ParseInt(arg, 10, 64)
	_, err := os.Stat(arg)
	return notID != nil && err == nil
}

// withEnsemble connects to the ensemble, calls f, and ends the session.
func (m *membershipCommand) withEnsemble(cmd *cobra.Command, f func(context.Context, *members.Ensemble) error) error {
	if err := m.open(cmd); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), interruptSignals()...) // an interrupted command still says what it has changed
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends it at once
	ctx, cancel := context.WithTimeout(ctx, m.wait)
	defer cancel()
	o, auth, err := m.sessionOptions(ctx)
	if err != nil {
		return err
	}
	e, err := members.Open(ctx, o, auth)
	if err != nil {
		return err
	}
	if len(m.id.Auth) == 0 && (m.cfg != nil || m.socketConfig != nil) { // the local socket may prove what the session cannot
		e.ReconfigAsOwner = m.reconfigThroughAdmin
	}
	if m.cfg != nil || m.socketConfig != nil || m.adminURL != "" {
		e.AdminHealth = m.ownHealth
		e.FindOmittedPorts(ctx) // the whitelist may have refused hlth
		if e.LacksClientPorts() {
			m.learnClientPorts(ctx, e)
		}
	}
	e.OnFirstChange = func() {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: the membership is now stored in the replicated data, and editing the server.N lines no longer changes it. "+
			"Use 'troupe ensemble add', 'remove' and 'replace' from now on, and update the lines afterwards.")
	}
	err = f(ctx, e)
	end, cancelEnd := context.WithTimeout(cmd.Context(), time.Second)
	defer cancelEnd()
	_ = e.Close(end) // closing fails if the command has removed the leader; the session then expires
	return err
}

// interruptSignals returns the signals that interrupt a command. Under nohup, SIGHUP is not one of them.
func interruptSignals() []os.Signal {
	return slices.DeleteFunc([]os.Signal{syscall.SIGINT, syscall.SIGHUP, syscall.SIGTERM}, signal.Ignored)
}

// sessionOptions returns the options of a session with the target. With a zoo.cfg, the server's own certificate and
// SASL users serve if the user has given none.
func (t *target) sessionOptions(ctx context.Context) (o client.Options, addAuth []string, err error) {
	o, addAuth = t.id.ClientOptions()
	switch {
	case t.adminURL != "":
		o.Servers, err = t.clientAddresses(ctx)
		return o, addAuth, err
	case t.cfg == nil:
		o.Servers = t.servers
		return o, addAuth, nil
	}
	ownHost, port := daemon.ClientAddress(t.cfg)
	o.Servers = []string{net.JoinHostPort(ownHost, strconv.Itoa(port))}
	if own, unreadable := daemon.ClientTLS(t.cfg); o.TLS == nil && own != nil && unreadable == nil {
		peers := t.peerTLS()
		o.TLS = func(host string) *tls.Config {
			if host == ownHost {
				return own
			}
			return peers(host)
		}
	}
	if o.Login == nil {
		o.Login, err = memberauth.SASLLogin(t.cfg, true, "")
	}
	return o, addAuth, err
}

// clientAddresses returns the members' client addresses, as the target's health report has them.
func (t *target) clientAddresses(ctx context.Context) (all []string, err error) {
	r, err := t.ownHealth(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range r.Members {
		if m.ClientAddress != "" {
			all = append(all, m.ClientAddress)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("the server does not know the members' client addresses: give them with --server")
	}
	return all, nil
}

// learnClientPorts asks the members for the client ports that their server.N lines lack.
func (t *target) learnClientPorts(ctx context.Context, e *members.Ensemble) {
	all, err := t.memberAdmins(ctx)
	if err != nil {
		return // the ports stay unknown, which the commands report where it matters
	}
	type configuration struct {
		ClientPort int `json:"client_port"`
	}
	answers, _, _ := askMembers[configuration](ctx, all, http.MethodGet, "configuration") // likewise
	for i, a := range answers {
		if a.ClientPort > 0 {
			e.SetClientPort(all[i].ID, a.ClientPort)
		}
	}
}

// reconfigThroughAdmin requests a membership change through the admin API. It returns members.ErrNotOwner if the
// request has not reached the leader.
func (t *target) reconfigThroughAdmin(ctx context.Context, q *wire.Reconfig) error {
	admin, err := t.admin(ctx)
	if err != nil {
		return members.ErrNotOwner
	}
	defer admin.Close()
	params := url.Values{"joining": {q.Joining}, "leaving": {q.Leaving}, "members": {q.NewMembers}, "version": {fmt.Sprintf("%x", q.ConfigID)}}
	var answer struct{ Result wire.ErrorCode }
	err = admin.Command(ctx, http.MethodPost, "reconfig?"+params.Encode(), &answer)
	switch code := output.CodeOf(err); {
	case err == nil && answer.Result == wire.OK:
		return nil
	case err == nil:
		return answer.Result
	case code == output.NoAuth, code == output.AuthFailed, code == output.PreconditionFailed:
		return members.ErrNotOwner
	}
	return err
}
