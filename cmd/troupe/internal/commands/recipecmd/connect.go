package recipecmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/acltext"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// closeTimeout is how long a command waits at its end for the servers to close its session.
const closeTimeout = 2 * time.Second

// connectFlags are the flags with which every command of this package connects.
type connectFlags struct {
	servers        string
	sessionTimeout duration
	connectTimeout duration
	acl            string
	login          remote.Flags

	acceptsOlderData bool // see recipe.WithOlderDataAccepted

	options []recipe.Option // set by resolve
	target  client.Options  // set by resolve, for explaining a failure
	need    grantNeed       // set by the command, for the same purpose
}

func (f *connectFlags) bind(cmd *cobra.Command, connectTimeout time.Duration) {
	f.sessionTimeout, f.connectTimeout = duration(recipe.DefaultSessionTimeout), duration(connectTimeout)
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVarP(&f.servers, "server", "s", "", target.ServerFlagHelp)
	flags.Var(&f.sessionTimeout, "session-timeout", "how long the servers keep the session of a silent client")
	flags.Var(&f.connectTimeout, "connect-timeout", "fail if there is no first connection within this time; 0 waits forever")
	f.login.Bind(cmd)
}

// bindACL adds the flag of the commands that create znodes.
func (f *connectFlags) bindACL(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.acl, "acl", "", "the ACL of PATH and the znodes below it, when they are created, as in auth::cdrwa,world:anyone:r; default: their parent's")
}

// resolve checks the flags, reads the files that they name, and prompts for a missing password.
func (f *connectFlags) resolve(cmd *cobra.Command) error {
	if t := time.Duration(f.sessionTimeout); t < 100*time.Millisecond || t > 24*time.Hour {
		return output.Usagef("--session-timeout is %v; want 100ms to 24h, as in 15s", t)
	}
	servers, err := f.login.Select(f.servers, cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	id, err := f.login.Resolve(cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	f.servers, err = target.ClientServers(cmd.Context(), servers, id)
	if err != nil {
		return err
	}
	addresses, chroot, err := client.ParseServers(f.servers)
	if err != nil {
		return output.WithCode(output.Usage, err)
	}
	var credentials []string
	f.target, credentials = id.ClientOptions()
	f.target.Servers, f.target.Chroot = addresses, chroot
	for _, credential := range credentials {
		scheme, secret, _ := strings.Cut(credential, ":")
		f.target.Auth = append(f.target.Auth, wire.Auth{Scheme: scheme, Auth: []byte(secret)})
	}
	if id.TLS != nil {
		f.target.TLS = func(host string) *tls.Config { // these commands run for longer than a certificate is valid
			if current, err := f.login.Reload(id); err == nil && current.TLS != nil {
				return current.TLS(host)
			}
			return id.TLS(host)
		}
	}
	f.options = []recipe.Option{recipe.WithClientOptions(f.target), recipe.WithSessionTimeout(time.Duration(f.sessionTimeout))}
	if f.acceptsOlderData {
		f.options = append(f.options, recipe.WithOlderDataAccepted())
	}
	if f.acl == "" {
		return nil
	}
	acl, err := acltext.Parse(f.acl)
	if err != nil {
		return output.WithCode(output.Usage, err)
	}
	f.options = append(f.options, recipe.WithACL(acl))
	return nil
}

// connect opens a client that reports outages on standard error.
func (f *connectFlags) connect(ctx context.Context, cmd *cobra.Command) (*recipe.Client, error) {
	var reportsOutages atomic.Bool // a failure to connect in time is the command's error instead
	reportsOutages.Store(f.connectTimeout == 0)
	listener := recipe.WithRetryListener(func(cause error) {
		switch {
		case !reportsOutages.Load():
		case errors.Is(cause, recipe.ErrOlderData):
			if f.acceptsOlderData { // otherwise it is the command's error
				notef(cmd, "%v; continuing in a new session", cause)
			}
		case cause != nil:
			notef(cmd, "%v; retrying", cause)
		default:
			notef(cmd, "recovered")
		}
	})
	if f.connectTimeout > 0 {
		var cancel context.CancelFunc
		tooLate := output.Errorf(output.Unreachable, "cannot connect to %s within %v", f.servers, &f.connectTimeout)
		ctx, cancel = context.WithTimeoutCause(ctx, time.Duration(f.connectTimeout), tooLate)
		defer cancel()
	}
	c, err := recipe.Connect(ctx, f.servers, append(f.options, listener)...)
	if output.CodeOf(err) == output.Unreachable {
		return nil, fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, f.target))
	}
	reportsOutages.Store(true)
	return c, err
}

// closeSession ends the client's session. If no server confirms that, the session expires by itself.
func closeSession(c *recipe.Client, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout+c.RoundTrip())
	defer cancel()
	return c.Close(ctx)
}

// notef prints one line on standard error. The text may come from a server or from other clients.
func notef(cmd *cobra.Command, format string, args ...any) {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s: %s\n", cmd.CommandPath(), output.EscapeForTerminal(fmt.Sprintf(format, args...)))
}

// explainRefusal adds the remedy to a server's refusal.
func (f *connectFlags) explainRefusal(err error) error {
	if why := f.missingGrant(err); why != "" {
		return fmt.Errorf("%w: %s", wire.NoAuth, why)
	}
	hasLogin := f.target.Login != nil || len(f.target.Auth) > 0
	switch {
	case errors.Is(err, recipe.ErrOlderData):
		return fmt.Errorf("%w; start this command again to use their data", err)
	case errors.Is(err, client.ErrACLNotCopied):
		return fmt.Errorf("%w; pass --acl, or use --auth for a user who has all permissions there", err)
	case errors.Is(err, wire.NoAuth) && hasLogin:
		return fmt.Errorf("%w: an ACL forbids this to your user; check the path, and whether --server needs a chroot, as in HOST:PORT/app", err)
	case errors.Is(err, wire.NoAuth):
		return fmt.Errorf("%w: an ACL forbids this; pass --auth or --auth-file", err)
	case errors.Is(err, wire.InvalidACL) && hasLogin:
		return fmt.Errorf("%w: check --acl", err)
	case errors.Is(err, wire.InvalidACL):
		return fmt.Errorf("%w: check --acl; the scheme auth needs --auth", err)
	}
	return err
}

// znodePath checks a path from the command line, and returns it without a trailing slash.
func znodePath(arg string) (string, error) {
	path := arg
	if path != "/" {
		path = strings.TrimSuffix(path, "/")
	}
	if !wire.ValidPath(path) {
		return "", output.Usagef("%q is not the path of a znode, such as /app/name", arg)
	}
	return path, nil
}

// splitAtDash returns the arguments before "--", and the command after it.
func splitAtDash(cmd *cobra.Command, args []string) (own, command []string) {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		return args[:dash], args[dash:]
	}
	return args, nil
}

// duration is a flag's value that may have a unit, as in 1m30s. A bare number is in seconds, as for flock and timeout.
type duration time.Duration

func (d *duration) Type() string { return "duration" }

func (d *duration) String() string {
	if *d == 0 {
		return "0" // --help does not print this as a default
	}
	return time.Duration(*d).String()
}

func (d *duration) Set(text string) error {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += "s"
	}
	parsed, err := time.ParseDuration(text)
	if err != nil || parsed < 0 {
		return errors.New("want a duration, as in 30s or 5m")
	}
	*d = duration(parsed)
	return nil
}
