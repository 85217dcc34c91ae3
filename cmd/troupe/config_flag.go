package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/serverlog"
)

// configFlag is the path of the zoo.cfg on a command line.
type configFlag struct {
	path      string
	loader    config.Loader
	isDefault bool // path is not from the command line
	port      *int // the client port of a server without a zoo.cfg; nil unless the command calls bindPort
	adminPort int  // the admin port of a server without a zoo.cfg; 0 leaves it unchanged
}

// The ports of a server without a zoo.cfg.
const (
	defaultPort      = 2181
	defaultAdminPort = 8080
)

// bindPort adds --port, the client port of a server without a zoo.cfg.
func (c *configFlag) bindPort(cmd *cobra.Command) {
	c.port = cmd.Flags().Int("port", defaultPort, "the client port, if no zoo.cfg is given")
}

// bindServerPorts adds --port and --admin-port to a command that starts a server.
func (c *configFlag) bindServerPorts(cmd *cobra.Command) {
	c.bindPort(cmd)
	cmd.Flags().IntVar(&c.adminPort, "admin-port", 0, fmt.Sprintf("the port of the web console, if no zoo.cfg is given (default %d)", defaultAdminPort))
}

// checkPort returns a usage error if --port or --admin-port is out of range, or is combined with a zoo.cfg.
func (c *configFlag) checkPort() error {
	switch {
	case c.adminPort != 0 && c.path != "":
		return output.Usagef("--admin-port applies only to a server started without a zoo.cfg: set admin.serverPort in %s", c.path)
	case c.adminPort < 0 || c.adminPort > 65535:
		return output.Usagef("--admin-port is %d; want a port from 1 to 65535", c.adminPort)
	case c.port == nil || *c.port == defaultPort:
		return nil
	case c.path != "":
		return output.Usagef("--port applies only to a server started without a zoo.cfg: set clientPort in %s", c.path)
	case *c.port < 1 || *c.port > 65535:
		return output.Usagef("--port is %d; want a port from 1 to 65535", *c.port)
	}
	return nil
}

// setPort applies --port and --admin-port to cfg if no zoo.cfg was given.
func (c *configFlag) setPort(cfg *config.Config) {
	if c.port != nil && c.path == "" {
		cfg.ClientPort = *c.port
		cfg.Admin.Port = cmp.Or(c.adminPort, cfg.Admin.Port)
	}
}

// bind makes cmd accept the path of a zoo.cfg, as --config or as an argument.
func (c *configFlag) bind(cmd *cobra.Command) {
	cmd.Use += " [zoo.cfg]"
	cmd.Flags().StringVarP(&c.path, "config", "c", "",
		"path of the zoo.cfg (default $TROUPE_CONFIG); without one, the server uses 127.0.0.1:2181 and ./troupe-data")
	cmd.PreRun = func(cmd *cobra.Command, _ []string) {
		c.loader = config.LoaderOf(cmd.Context())
		if c.path == "" && !cmd.Flags().Changed("port") {
			c.path, c.isDefault = os.Getenv(remote.ConfigVariable), true
		}
	}
	cmd.Args = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) > 1:
			return output.Usagef("want only one zoo.cfg, got %q", args)
		case len(args) == 1 && c.path != "":
			return output.Usagef("a zoo.cfg is given twice, with --config (%s) and as an argument (%s): give only one", c.path, args[0])
		case len(args) == 1:
			c.path = args[0]
		}
		return nil
	}
}

// withConfigKeyNames rewords a command's error with Keeper's key names, if the command was given a Keeper configuration.
func withConfigKeyNames(cmd *cobra.Command, err error) error {
	flag := cmd.Flags().Lookup("config")
	if flag == nil || flag.Value.String() == "" {
		return err
	}
	cfg, unreadable := config.LoadPartial(flag.Value.String())
	if unreadable != nil {
		return err
	}
	return serverlog.TranslateConfigKeys(&cfg, err)
}

// load reads the zoo.cfg. Without one it returns the defaults.
func (c *configFlag) load() (*config.Config, []config.Warning, error) {
	if err := c.checkPort(); err != nil {
		return new(config.Config), nil, err
	}
	cfg, warnings, err := c.loader.Load(c.path)
	cfg.File = c.path
	c.setPort(&cfg)
	return &cfg, warnings, output.WithCode(output.InvalidConfig, err)
}

// loadPartial reads only the settings that are needed to reach the server, and ignores errors in the others.
func (c *configFlag) loadPartial() (*config.Config, error) {
	if err := c.checkPort(); err != nil {
		return new(config.Config), err
	}
	cfg, err := c.loader.LoadPartial(c.path)
	cfg.File = c.path
	c.setPort(&cfg)
	return &cfg, output.WithCode(output.InvalidConfig, err)
}

// loadInUse is loadPartial, with the paths and ports of the running server in place of those that were edited since its start.
func (c *configFlag) loadInUse() (*config.Config, error) {
	cfg, err := c.loadPartial()
	if err != nil {
		return cfg, err
	}
	return daemon.InUse(cfg), nil
}

// childArguments returns the arguments with which another troupe process reads the same zoo.cfg.
func (c *configFlag) childArguments() ([]string, error) {
	if c.path == "" && c.port != nil {
		args := []string{"--port", strconv.Itoa(*c.port)}
		if c.adminPort != 0 {
			args = append(args, "--admin-port", strconv.Itoa(c.adminPort))
		}
		return args, nil
	}
	if c.path == "" {
		return nil, nil
	}
	path, err := filepath.Abs(c.path)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve the path of the zoo.cfg: %w", err)
	}
	return []string{"--config", path}, nil
}
