package remote

import (
	"cmp"
	"io"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire/client"
	"troupe/wire/credentials"
)

// A setting comes from the first of these that has it: its flag, --context, its variable, and $TROUPE_CONTEXT. A context's
// credentials apply only once a Select method has seen that the command talks to that context's servers.

// ForContext returns the flags of a command that has only --context.
func ForContext(path string) *Flags { return &Flags{contextFlag: path} }

// HasContextFlag reports whether the command line has --context.
func (f *Flags) HasContextFlag() bool { return f.contextFlag != "" }

// Context returns the context that a Select method has chosen, or nil.
func (f *Flags) Context() *credentials.Context { return f.context }

// ContextFromVariable returns a --context for a suggested command if $TROUPE_CONTEXT has chosen the servers, so that the command
// means the same in another shell. It returns "" if that flag would hide a variable that is in effect.
func (f *Flags) ContextFromVariable() string {
	isCredential := func(variable string) bool {
		name, value, _ := strings.Cut(variable, "=")
		return value != "" && (name == AuthEnvVar || strings.HasPrefix(name, "TROUPE_TLS"))
	}
	if f.context == nil || f.HasContextFlag() || slices.ContainsFunc(os.Environ(), isCredential) {
		return ""
	}
	return " --context " + shellword.Quote(f.context.Path)
}

func (f *Flags) loadContext() (*credentials.Context, error) {
	if f.contextSwitch != nil && f.contextSwitch.Changed && f.contextFlag == "" { // as from an unset shell variable
		return nil, output.Usagef("--context is empty; want the path of a context file")
	}
	path := cmp.Or(f.contextFlag, os.Getenv(credentials.ContextVariable))
	if path == "" {
		return nil, nil
	}
	c, err := credentials.LoadContext(path)
	return c, output.WithCode(output.InvalidConfig, err)
}

// Select returns the connect string of a command whose --server has the value given: that value, or else the context's servers,
// or else "". It comes before Resolve.
func (f *Flags) Select(given string, errs io.Writer) (servers string, err error) {
	c, err := f.loadContext()
	if c == nil {
		return given, err
	}
	named := given
	if named == "" && !f.HasContextFlag() {
		named = os.Getenv(ServerVariable)
	}
	if named != "" && !isWithin(c, named) {
		noteUnused(errs, c, named)
		return given, nil
	}
	f.context = c
	return cmp.Or(named, c.Server), nil
}

func isWithin(c *credentials.Context, servers string) bool {
	addresses, _, err := client.ParseServers(servers)
	return err == nil && c.HasAddresses(addresses)
}

// SelectAdmin is like Select, for a command with --admin.
func (f *Flags) SelectAdmin(address string, errs io.Writer) error {
	c, err := f.loadContext()
	if c == nil {
		return err
	}
	withScheme := address
	if !strings.Contains(address, "://") {
		withScheme = "//" + address
	}
	if u, err := url.Parse(withScheme); err == nil && c.HasHost(u.Hostname()) {
		f.context = c
	} else if err == nil {
		noteUnused(errs, c, u.Host)
	}
	return nil
}

func noteUnused(errs io.Writer, c *credentials.Context, other string) {
	output.Notef(errs, "the context %s is not used, because it is for %s, and not for %s", c.Path, c.Server, other)
}

// Identities is like Resolve, for a command that talks to several ensembles. The result returns the identity for a connect string.
func (f *Flags) Identities(errs io.Writer) (func(servers string) (*Identity, error), error) {
	c, err := f.loadContext()
	if err != nil {
		return nil, err
	}
	selected := *f
	selected.context = c
	withContext := sync.OnceValues(func() (*Identity, error) { return selected.Resolve(errs) })
	without := sync.OnceValues(func() (*Identity, error) { return f.Resolve(errs) })
	return func(servers string) (*Identity, error) {
		if c != nil && isWithin(c, servers) {
			return withContext()
		}
		return without()
	}, nil
}

// getenv hides the variables that --context beats.
func (f *Flags) getenv(name string) string {
	if f.context != nil && f.HasContextFlag() {
		return ""
	}
	return os.Getenv(name)
}

// AnnounceChange says once to which ensemble a command sends its changes, if a context has chosen that.
func (id *Identity) AnnounceChange() {
	if id.context != nil {
		id.announceOnce.Do(func() { output.Notef(id.errs, "changing %s, with the context %s", id.context.Server, id.context.Path) })
	}
}

// mayReach reports whether the identity's credentials may go to a host.
func (id *Identity) mayReach(host string) bool { return id.context == nil || id.context.HasHost(host) }
