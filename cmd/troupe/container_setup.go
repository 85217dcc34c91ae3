package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"troupe/actors/config"
	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/remote"
)

// commandPurpose says how much of a container a command needs.
type commandPurpose int

const (
	onlyReads    commandPurpose = iota // it must not change the volumes, on which a server may be running
	checksConfig                       // the same, and it predicts a start
	changesData                        // it writes to the files of a stopped server
	startsServer
)

// containerCommand is what a container's setup needs to know about a command line.
type containerCommand struct {
	purpose     commandPurpose
	configPath  string // "" for the container's zoo.cfg
	hasNoConfig bool   // with --port, a server reads no zoo.cfg
	backupDir   string // the directory that a restore reads
}

// parseTroupeCommand parses a command line with the commands' own flags, wherever they stand.
func parseTroupeCommand(args []string) containerCommand {
	root := newRoot()
	cmd, rest, err := root.Find(normalizeLongFlags(root, cli.NormalizeFlags(args)))
	if err != nil || cmd.Flags().Lookup("config") == nil {
		return containerCommand{}
	}
	cmd.InitDefaultHelpFlag()
	flags := cmd.Flags()
	if cmd.ParseFlags(rest) != nil || flags.Changed("help") || cmd.ValidateArgs(flags.Args()) != nil {
		return containerCommand{} // the command prints its help, or the error
	}
	c := containerCommand{configPath: flags.Lookup("config").Value.String()}
	if c.configPath == "" {
		c.configPath, c.hasNoConfig = os.Getenv(remote.ConfigVariable), flags.Changed("port")
	}
	switch cmd.CommandPath() {
	case "troupe server", "troupe start", "troupe restart":
		c.purpose = startsServer
	case "troupe check":
		c.purpose = checksConfig
	case "troupe repair":
		c.purpose = changesData
	case "troupe restore":
		c.purpose = changesData
		if from := flags.Lookup("from").Value.String(); !backup.IsURL(from) {
			c.backupDir = from
		}
	}
	return c
}

func (s *scriptRun) parseServerCommand(args []string) containerCommand {
	action, path := s.serverArguments(args)
	if slices.Contains([]string{"start", "start-foreground", "restart"}, action) {
		return containerCommand{purpose: startsServer, configPath: path}
	}
	return containerCommand{configPath: path}
}

// runPrepared sets up as much of the container as the container's command needs, and runs that command.
func (s *scriptRun) runPrepared(c containerCommand, command func() int) (status int, err error) {
	if c.purpose == onlyReads || c.purpose == checksConfig {
		if err := s.prepareReader(c); err != nil {
			return 1, err
		}
		return command(), nil
	}
	set, err := s.setUpContainer(c, true)
	if err != nil {
		return 1, err
	}
	return command(), set.GiveFiles() // a restore may have stayed root
}

// prepareScript generates the zoo.cfg for another program, such as a shell that edits the file and then starts a server.
// The program runs even if that fails: it may correct the variables, and a start reports what is still wrong.
func (s *scriptRun) prepareScript() {
	here, err := container.CurrentEnvironment(s.startedAsBitnami())
	if err != nil {
		return
	}
	here.IgnoresServerID = true
	if set, err := container.Read(here); err == nil && set.WriteMissingConfig() == nil {
		_ = set.ShareCredentials()
	}
}

// prepareReader generates the zoo.cfg for a command that must not change the volumes.
func (s *scriptRun) prepareReader(c containerCommand) error {
	here, err := container.CurrentEnvironment(s.startedAsBitnami())
	if err != nil {
		return err
	}
	here.ConfigPath, here.MayBeAnotherServer = c.configPath, c.purpose != checksConfig
	here.IgnoresServerID = c.purpose != checksConfig
	set, err := s.readSetup(here)
	if err != nil {
		return err
	}
	config.PendingMyID = set.MyID
	if err := set.WriteMissingConfig(); err != nil {
		return err
	}
	if c.purpose == checksConfig {
		if err := set.UseTemporaryJAAS(); err != nil {
			return err
		}
	}
	if err := s.selectContainerConfig(); err != nil {
		return err
	}
	return set.DropRootWithoutChanges()
}

// prepareScriptedStart sets up the container if a user's script starts a server. As in the official image, that server runs
// as the script's user.
func (s *scriptRun) prepareScriptedStart(parse func(args []string) containerCommand, args []string) error {
	if s.isSetUp || !inImage() {
		return nil
	}
	c := parse(args)
	if c.purpose != startsServer || c.hasNoConfig || c.configPath == "" {
		return nil
	}
	_, err := s.setUpContainer(c, false)
	return err
}

func (s *scriptRun) startedAsBitnami() bool {
	name := filepath.Base(s.name)
	return name == "entrypoint.sh" || name == "run.sh"
}

// readSetup resolves the configuration, and prints the warnings about it.
func (s *scriptRun) readSetup(here container.Environment) (*container.Setup, error) {
	set, err := container.Read(here)
	if err != nil {
		return nil, err
	}
	for _, note := range set.Warnings {
		fmt.Fprintln(s.errs, "troupe: warning:", note)
	}
	return set, set.SetLogLevel()
}

// setUpContainer writes the configuration and prepares the data directories. If a server of the Helm chart is about to start,
// it also carries out a committed restore. Only the container's own command gives up root.
func (s *scriptRun) setUpContainer(c containerCommand, isContainersCommand bool) (*container.Setup, error) {
	here, err := container.CurrentEnvironment(s.startedAsBitnami())
	if err != nil {
		return nil, err
	}
	serves := c.purpose == startsServer
	here.ConfigPath, here.MayBeAnotherServer = c.configPath, !serves || !isContainersCommand
	here.IgnoresServerID = !serves
	var pod *chartPod
	if serves && (isContainersCommand || c.configPath == filepath.Join(confDirOfImage(), "zoo.cfg")) {
		if pod, err = s.openChartPod(&here); err != nil {
			return nil, err
		}
	}
	here.InChartPod = pod != nil
	set, err := s.readSetup(here)
	if err != nil {
		return nil, err
	}
	steps := []func() error{set.WriteMissingConfig, set.UseTemporaryJAAS, s.selectContainerConfig, set.CreateDataDirs}
	if serves {
		steps[0] = set.WriteConfig
		set.RecordConfigInUse()
	}
	switch {
	case !isContainersCommand:
	case c.backupDir != "" && !set.ServerUserCanRead(c.backupDir):
		steps = append(steps, set.GiveFiles)
	default:
		steps = append(steps, set.DropRoot)
	}
	for _, step := range append(steps, set.InitializeData) {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if pod != nil {
		return set, pod.restoreStaged(set)
	}
	return set, nil
}
