package entrypoint

import (
	"path/filepath"
	"slices"

	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/zkscript"
)

// entrypointScripts are the names of the entry point in the official image and in Bitnami's.
var entrypointScripts = []string{imageconfig.EntrypointName, "entrypoint.sh", "run.sh"}

// imageScripts are the image's other scripts, besides ZooKeeper's.
var imageScripts = map[string]program{
	"healthcheck.sh":   healthCheck,
	"script-variables": printVariables,
	"pre-stop.sh":      preStopHook,
	"restore.sh":       restoreScript,
}

// decide returns the plan of an invocation.
func decide(in invocation) plan {
	name, args := in.name(), in.args[1:]
	p := plan{invocation: in}
	p.request.ScriptLogDir = in.scriptLogDir
	p.request.StartedAsBitnami = name == "entrypoint.sh" || name == "run.sh"
	switch {
	case slices.Contains(entrypointScripts, name):
		if !p.addChartTask(args) {
			p.addContainersCommand(args)
		}
	case imageScripts[name] != "":
		p.program = imageScripts[name]
	default:
		p.addDirectCommand()
	}
	return p
}

// addDirectCommand plans 'troupe' or one of ZooKeeper's scripts without the entry point. If a user's script in the image
// starts a server so, the container is set up. As in the official image, that server runs as the script's user.
func (p *plan) addDirectCommand() {
	script := zkscript.NameOf(p.name())
	p.program = apacheScript
	switch script {
	case "":
		p.program = troupeCommand
	case zkscript.CLI:
		p.env = p.env.with("ZOOCFGDIR", p.paths().ConfDir) // as zkEnv.sh does
	}
	if p.isSetUp || !p.inImage {
		return
	}
	switch c := p.command(); {
	case c.HasNoConfig, c.ConfigPath == "":
	case c.Purpose == StartsServer, c.Purpose == RecoversData:
		p.addWriterSteps(c, false)
	case c.Purpose == ChecksConfig: // as by 'docker exec', before a restart of the container
		p.request.ConfigPath = c.ConfigPath
		p.request.IgnoresServerID = true
		p.add(predictHandover)
	}
}

// command interprets the arguments of 'troupe' or of one of ZooKeeper's scripts.
func (p *plan) command() (c Command) {
	switch zkscript.NameOf(p.name()) {
	case "":
		c = p.parse(p.args[1:], p.env.get(remote.ConfigVariable))
	case zkscript.Server:
		server := zkscript.PlanServer(p.args[1:], p.paths())
		c.ConfigPath = server.ConfigPath
		if server.StartsServer() {
			c.Purpose = StartsServer
		}
	}
	return c
}

// addContainersCommand plans the command in the entry point's arguments. A server runs in this process, which is the
// container's PID 1.
func (p *plan) addContainersCommand(args []string) {
	foreground := []string{"zkServer.sh", "start-foreground"}
	switch {
	case len(args) == 0, p.name() == "run.sh":
		args = append(foreground, args...)
	case filepath.Base(args[0]) == "run.sh" && !p.isUsersScript(args[0]):
		args = append(foreground, args[1:]...)
	}
	p.args = args
	p.env = p.envWithConfDir()
	p.program = p.containersProgram()
	if p.program == ownScript || p.program == usersProgram {
		p.isSetUp = false // the program may start a server
		p.request.IgnoresServerID = true
		p.steps = []step{prepareScript}
		return
	}
	switch c := p.command(); c.Purpose {
	case OnlyReads, ChecksConfig:
		p.addReaderSteps(c)
	case ChangesData, RecoversData, StartsServer:
		p.addWriterSteps(c, true)
		p.finally = []step{giveFiles} // a restore may have stayed root
	}
}

func (p *plan) containersProgram() program {
	name := p.name()
	isImageScript := imageScripts[name] != "" || slices.Contains(entrypointScripts, name)
	switch {
	case name == "troupe":
		return troupeCommand
	case name == "zkServer.sh":
		return apacheScript
	case zkscript.NameOf(name) != "", isImageScript && !p.isUsersScript(p.args[0]):
		return ownScript
	}
	return usersProgram
}

// addChartTask plans the task of a container of the Helm chart, and reports whether the command is one:
//
//	bash -c SCRIPT troupe-chart-NAME ARGUMENT...
//
// The binary runs the task itself, since the -static image has no shell. It ignores the script.
func (p *plan) addChartTask(command []string) bool {
	if len(command) < 4 || command[0] != "bash" {
		return false
	}
	args := command[4:]
	switch command[3] {
	case "troupe-chart-backup":
		p.program = continuousBackup
	case "troupe-chart-hook":
		p.program = helmHook
	case "troupe-chart-restore":
		p.program = noProgram
		if p.mayHaveStagedRestore() {
			p.addWriterSteps(Command{Purpose: StartsServer}, true)
		}
	case "troupe-chart-test":
		p.program = helmTest
		p.env = p.env.without("ZOO_SERVER_OLD_USERS_FILE").without("ZOO_SERVER_OLD_PASSWORDS_FILE") // this pod does not mount them
		if len(args) == 3 && args[2] != "" {
			p.env = p.env.with("CLIENT_JVMFLAGS", args[2])
		}
		p.addReaderSteps(Command{}) // writes the credentials
	default:
		return false
	}
	p.args = slices.Concat(p.args[:1], args)
	return true
}

// addReaderSteps generates the zoo.cfg for a command that must not change the volumes.
func (p *plan) addReaderSteps(c Command) {
	predictsStart := c.Purpose == ChecksConfig
	p.request.ConfigPath = c.ConfigPath
	p.request.MayBeAnotherServer = !predictsStart
	p.request.IgnoresServerID = !predictsStart
	p.add(resolve, assumeMyID, writeMissingConfig)
	p.addIf(predictsStart, useTemporaryJAAS, predictHandover)
	p.add(exportConfig, dropRootWithoutChanges)
}

// addWriterSteps writes the configuration and prepares the data directories. Only the container's own command gives up root.
func (p *plan) addWriterSteps(c Command, isContainersCommand bool) {
	serves := c.Purpose == StartsServer
	needsNextConfig := serves || c.Purpose == RecoversData
	isContainersServer := isContainersCommand || c.ConfigPath == filepath.Join(p.confDirOfImage(), "zoo.cfg")
	p.request.ConfigPath = c.ConfigPath
	p.request.MayBeAnotherServer = !serves || !isContainersCommand
	p.request.IgnoresServerID = !needsNextConfig
	p.backupDir = c.BackupDir
	p.addIf(serves && isContainersServer, askKubernetes)
	p.add(resolve)
	p.addIf(serves, recordConfig)
	p.addIf(needsNextConfig, writeConfig)
	p.addIf(!needsNextConfig, writeMissingConfig)
	p.add(useTemporaryJAAS, exportConfig, createDataDirs)
	p.addIf(isContainersCommand, dropRoot)
	p.add(initializeData)
	p.addIf(serves && isContainersServer, restoreStaged)
}

func (p *plan) add(steps ...step) { p.steps = append(p.steps, steps...) }

func (p *plan) addIf(isNeeded bool, steps ...step) {
	if isNeeded {
		p.add(steps...)
	}
}
