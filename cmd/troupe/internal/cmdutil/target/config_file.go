package target

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/sys/background"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// ConfigFile is the path of the zoo.cfg on a command line.
type ConfigFile struct {
	Path      string
	Loader    config.Loader
	IsDefault bool // Path is not from the command line
	port      *int // the client port of a server without a zoo.cfg; nil unless the command calls BindPort
	adminPort int  // the admin port of a server without a zoo.cfg; 0 leaves it unchanged
}

// The ports of a server without a zoo.cfg.
const (
	defaultPort      = 2181
	defaultAdminPort = 8080
)

// BindPort adds --port, the client port of a server without a zoo.cfg.
func (c *ConfigFile) BindPort(cmd *cobra.Command) {
	c.port = cmd.Flags().Int("port", defaultPort, "the client port, if no zoo.cfg is given")
}

// BindServerPorts adds --port and --admin-port to a command that starts a server.
func (c *ConfigFile) BindServerPorts(cmd *cobra.Command) {
	c.BindPort(cmd)
	cmd.Flags().IntVar(&c.adminPort, "admin-port", 0, fmt.Sprintf("the port of the web console, if no zoo.cfg is given (default %d)", defaultAdminPort))
}

// checkPort returns a usage error if --port or --admin-port is out of range, or is combined with a zoo.cfg.
func (c *ConfigFile) checkPort() error {
	switch {
	case c.adminPort != 0 && c.Path != "":
		return output.Usagef("--admin-port applies only to a server started without a zoo.cfg: set admin.serverPort in %s", c.Path)
	case c.adminPort < 0 || c.adminPort > 65535:
		return output.Usagef("--admin-port is %d; want a port from 1 to 65535", c.adminPort)
	case c.port == nil || *c.port == defaultPort:
		return nil
	case c.Path != "":
		return output.Usagef("--port applies only to a server started without a zoo.cfg: set clientPort in %s", c.Path)
	case *c.port < 1 || *c.port > 65535:
		return output.Usagef("--port is %d; want a port from 1 to 65535", *c.port)
	}
	return nil
}

// setPort applies --port and --admin-port to cfg if no zoo.cfg was given.
func (c *ConfigFile) setPort(cfg *config.Config) {
	if c.port != nil && c.Path == "" {
		cfg.ClientPort = *c.port
		cfg.Admin.Port = cmp.Or(c.adminPort, cfg.Admin.Port)
	}
}

// Bind makes cmd accept the path of a zoo.cfg, as --config or as an argument.
func (c *ConfigFile) Bind(cmd *cobra.Command) {
	cmd.Use += " [zoo.cfg]"
	cmd.Flags().StringVarP(&c.Path, "config", "c", "",
		"path of the zoo.cfg (default $TROUPE_CONFIG); without one, the server uses 127.0.0.1:2181 and ./troupe-data")
	cmd.PreRun = func(cmd *cobra.Command, _ []string) {
		c.Loader = config.LoaderOf(cmd.Context())
		if c.Path == "" && !cmd.Flags().Changed("port") {
			c.Path, c.IsDefault = os.Getenv(remote.ConfigVariable), true
		}
	}
	cmd.Args = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) > 1:
			return output.Usagef("want only one zoo.cfg, got %q", args)
		case len(args) == 1 && c.Path != "":
			return output.Usagef("a zoo.cfg is given twice, with --config (%s) and as an argument (%s): give only one", c.Path, args[0])
		case len(args) == 1:
			c.Path = args[0]
		}
		return nil
	}
}

// Load reads the zoo.cfg. Without one it returns the defaults.
func (c *ConfigFile) Load() (*config.Config, []config.Warning, error) {
	if err := c.checkPort(); err != nil {
		return new(config.Config), nil, err
	}
	cfg, warnings, err := c.Loader.Load(c.Path)
	cfg.File = c.Path
	c.setPort(&cfg)
	return &cfg, warnings, output.WithCode(output.InvalidConfig, err)
}

// LoadPartial reads only the settings that are needed to reach the server, and ignores errors in the others.
func (c *ConfigFile) LoadPartial() (*config.Config, error) {
	if err := c.checkPort(); err != nil {
		return new(config.Config), err
	}
	cfg, err := c.Loader.LoadPartial(c.Path)
	cfg.File = c.Path
	c.setPort(&cfg)
	return &cfg, output.WithCode(output.InvalidConfig, err)
}

// LoadInUse is LoadPartial, with the paths and ports of the running server in place of those that were edited since its start.
func (c *ConfigFile) LoadInUse() (*config.Config, error) {
	cfg, err := c.LoadPartial()
	if err != nil {
		return cfg, err
	}
	return daemon.InUse(cfg), nil
}

// ChildArguments returns the arguments with which another troupe process reads the same zoo.cfg.
func (c *ConfigFile) ChildArguments() ([]string, error) {
	if c.Path == "" && c.port != nil {
		args := []string{"--port", strconv.Itoa(*c.port)}
		if c.adminPort != 0 {
			args = append(args, "--admin-port", strconv.Itoa(c.adminPort))
		}
		return args, nil
	}
	if c.Path == "" {
		return nil, nil
	}
	path, err := filepath.Abs(c.Path)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve the path of the zoo.cfg: %w", err)
	}
	return []string{"--config", path}, nil
}

// LoadFullOrPartial reads the whole configuration if this user can, and otherwise what is needed to find the server. The
// paths and ports are those of the running server.
func (c *ConfigFile) LoadFullOrPartial() (*config.Config, error) {
	var full *config.Config
	load := background.NewTask(func() {
		if cfg, _, err := c.Load(); err == nil {
			full = cfg
		}
	})
	if load.Run(fullLoadTimeout) && full != nil {
		return daemon.InUse(full), nil
	}
	return c.LoadInUse()
}

// fullLoadTimeout keeps credentials on a hung mount from blocking a command that only needs the admin socket.
const fullLoadTimeout = 10 * time.Second

// LoadAsAnyUser loads a zoo.cfg even if this OS user cannot read the server's dataDir and secret files, which a user
// with credentials does not need. It then loads only some settings. unread is the error of the full load,
// which may explain a later failure.
func LoadAsAnyUser(ctx context.Context, path string) (cfg *config.Config, unread, err error) {
	found, _, unread := config.LoaderOf(ctx).Load(path)
	if unread != nil {
		found, err = config.LoaderOf(ctx).LoadPartial(path)
	}
	if err != nil {
		return nil, nil, output.WithCode(output.InvalidConfig, unread)
	}
	found.File = path
	return daemon.InUse(&found), unread, nil
}

// KeepPorts makes the last ports of a server without a zoo.cfg the defaults of --port and --admin-port.
func (c *ConfigFile) KeepPorts(cmd *cobra.Command) error {
	if c.Path != "" {
		return nil
	}
	cfg, err := c.LoadPartial()
	if err != nil {
		return err
	}
	last := daemon.LastPorts(cfg.DataDir)
	if last.Client != 0 && !cmd.Flags().Changed("port") {
		*c.port = last.Client
	}
	if c.adminPort == 0 && !config.IsSetInEnvironment("admin.serverPort") {
		c.adminPort = last.Admin
	}
	return nil
}
