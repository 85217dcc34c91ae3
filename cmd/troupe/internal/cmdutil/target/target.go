package target

import (
	"cmp"
	"context"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
)

// Help describes the flags of the needs Ensemble and OneServer.
const Help = `Select a server in one of four ways:
  --context FILE    by a file with the servers and the credentials for them

  zoo.cfg           on the server's machine; no password needed as the server's user or root
  --server HOSTS    by client port, as in zoo1:2181,zoo2:2181
  --admin URL       by admin server, as in https://zoo1:8080

Without these, the command uses $TROUPE_SERVER, $TROUPE_CONTEXT, $TROUPE_CONFIG, or
the server in ./troupe-data, at 127.0.0.1:2181, or of /etc/troupe/zoo.cfg, in that order.`

// PollInterval is the polling interval of commands that wait for a condition.
const PollInterval = 200 * time.Millisecond

// Need is what a command needs of its server. It decides the command's flags, and its default server.
type Need int

// The needs.
const (
	Ensemble      Need = iota // the admin API of any member
	OneServer                 // the admin API of the selected server, and never of another
	Session                   // a session with any server that speaks the client protocol
	SessionAndLog             // like Session, with a zoo.cfg where possible
	ZooCfg                    // the path of a zoo.cfg, or else a context
	DataDirs                  // the directories of a server on this machine, or else an address
)

// Target is the server that a command talks to, and through which it finds the other members.
type Target struct {
	File       ConfigFile
	Connection remote.Flags
	// AppliesChroot is set before Open by a command that passes its paths through Path or a session. For any other command,
	// Open tells the user that a chroot has no effect.
	AppliesChroot bool

	// Open sets the following fields.
	ID      *remote.Identity
	Config  *config.Config // nil if the server was selected by an address, and for the needs ZooCfg and DataDirs
	Servers []string       // the client addresses, if they have selected the server
	Chroot  string
	// IsElsewhere is set if $TROUPE_SERVER has selected servers of which none is known to be this machine's.
	IsElsewhere bool

	need             Need
	server, adminURL string
	// socketConfig locates the local socket of a default server that was found by its client port; otherwise nil.
	socketConfig *config.Config
	errs         io.Writer
	failoverNote sync.Once
}

// Of returns the open target of a configuration's server, for a command without credentials.
func Of(cfg *config.Config) *Target {
	return &Target{need: OneServer, Config: cfg, ID: new(remote.Identity), errs: io.Discard}
}

// Bind adds the argument and the flags that select a server.
func (t *Target) Bind(cmd *cobra.Command, need Need) {
	t.need = need
	t.File.Bind(cmd)
	switch need {
	case Ensemble, OneServer, DataDirs:
		cmd.Flags().StringVarP(&t.server, "server", "s", "", "client addresses of servers, as in host1:2181,host2:2181")
		cmd.Flags().StringVar(&t.adminURL, "admin", "", "the address of a server's admin server, as in https://host1:8080")
	case Session, SessionAndLog:
		t.AppliesChroot = true
		cmd.Flags().StringVarP(&t.server, "server", "s", "",
			"client addresses, as in host1:2181,host2:2181; default: those of the zoo.cfg, $TROUPE_SERVER, or this machine's server")
	}
	t.Connection.Bind(cmd)
}

// Open checks the flags, reads the files that they name, and selects the default server if they name none.
func (t *Target) Open(cmd *cobra.Command) (err error) {
	ctx := cmd.Context()
	t.errs = cmd.ErrOrStderr()
	hasConfig := t.File.Path != "" && !t.File.IsDefault
	if err := t.selectContext(hasConfig); err != nil {
		return err
	}
	if t.need == Ensemble || t.need == OneServer || t.need == DataDirs && t.IsSelectedByAddress() {
		if err := t.loadAdminConfig(hasConfig); err != nil {
			return err
		}
	}
	if err := t.parseServers(); err != nil {
		return err
	}
	t.ID = new(remote.Identity)
	if t.need != DataDirs || t.IsSelectedByAddress() { // files need no credentials
		if t.ID, err = t.Connection.Resolve(t.errs); err != nil {
			return err
		}
	}
	switch {
	case t.adminURL != "":
		_, err = t.ID.AdminClientAt(t.adminURL)
	case t.server == "" && !hasConfig:
		if err = t.useDefault(ctx); err == nil && t.need == DataDirs && t.IsSelectedByAddress() {
			t.ID, err = t.Connection.Resolve(t.errs)
		}
	case t.need == Session && t.server != "" && hasConfig:
		output.Notef(t.errs, "--server selects the servers, so those of %s are not used", t.File.Path)
	}
	if err != nil {
		return err
	}
	if t.Chroot != "" && !t.AppliesChroot {
		output.Notef(t.errs, "the chroot %s does not apply to '%s'", t.Chroot, cmd.CommandPath())
	}
	needsSession := t.need == Session || t.need == SessionAndLog
	if needsSession && (t.server == "" || t.File.Path != "") {
		t.Config, _, err = LoadAsAnyUser(ctx, t.File.Path)
	}
	return err
}

// selectContext lets a context choose the servers, unless the command line has chosen others.
func (t *Target) selectContext(hasConfig bool) (err error) {
	switch {
	case t.adminURL != "":
		return t.Connection.SelectAdmin(t.adminURL, t.errs)
	case hasConfig && t.server == "":
		if t.Connection.HasContextFlag() {
			output.Notef(t.errs, "%s selects the server, so --context is not used", t.File.Path)
		}
		return nil
	}
	if t.server, err = t.Connection.Select(t.server, t.errs); t.Connection.Context() == nil {
		return err
	}
	if !hasConfig {
		t.File.Path = "" // $TROUPE_CONFIG may be another ensemble's
	}
	return nil
}

// loadAdminConfig reads the zoo.cfg on an admin command's line, which excludes the other ways to select a server.
func (t *Target) loadAdminConfig(hasConfig bool) (err error) {
	hasAddress := t.server != "" || t.adminURL != ""
	switch {
	case t.server != "" && t.adminURL != "", hasAddress && hasConfig:
		return output.Usagef("select the server in only one way: with a zoo.cfg, --server or --admin")
	case hasConfig:
		t.Config, err = t.File.LoadFullOrPartial()
	default:
		t.File.Path = "" // $TROUPE_CONFIG has its place in selectDefault
	}
	return err
}

func (t *Target) parseServers() (err error) {
	if t.server != "" {
		t.Servers, t.Chroot, err = client.ParseServers(t.server)
	}
	return output.WithCode(output.Usage, err)
}

func (t *Target) useDefault(ctx context.Context) error {
	s, err := selectDefault(ctx, t.need, t.ID)
	if err != nil {
		return err
	}
	if s.warning != "" {
		output.Warnf(t.errs, "%s", s.warning)
	}
	t.File.Path = s.configPath
	t.Config = s.config
	t.server = s.addresses
	t.socketConfig = s.local
	t.IsElsewhere = s.isElsewhere
	err = t.parseServers()
	_, t.Chroot = ServerVariable() // it holds even if this machine's server has replaced the variable's addresses
	return err
}

// ServerVariable returns the parts of $TROUPE_SERVER, or none if it is not a connect string.
func ServerVariable() (addresses []string, chroot string) {
	addresses, chroot, err := client.ParseServers(os.Getenv(remote.ServerVariable))
	if err != nil {
		return nil, ""
	}
	return addresses, chroot
}

// Path returns the full path of a znode that the user has named, for the admin API and for a server's files. A session
// applies the chroot by itself.
func (t *Target) Path(path string) string {
	switch {
	case t.Chroot == "", !strings.HasPrefix(path, "/"): // an invalid path must stay invalid
		return path
	case path == "/":
		return t.Chroot
	}
	return t.Chroot + path
}

// LocalConfig returns a configuration with the server's directories if it is on this machine, or else nil.
func (t *Target) LocalConfig() *config.Config { return cmp.Or(t.Config, t.socketConfig) }

// Dirs returns a configuration with the server's directories, for the need DataDirs.
func (t *Target) Dirs() (*config.Config, error) {
	if t.socketConfig != nil {
		return t.socketConfig, nil
	}
	return t.File.LoadInUse()
}

// NotePath tells a user with a chroot which znode a path stands for. what is the command's answer, as in "the history".
func (t *Target) NotePath(what, path string) {
	if t.Chroot != "" {
		output.Notef(t.errs, "with the chroot %s, this is %s of %s", t.Chroot, what, path)
	}
}
