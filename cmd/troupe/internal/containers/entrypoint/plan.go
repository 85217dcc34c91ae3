package entrypoint

import "troupe/cmd/troupe/internal/containers/imageconfig"

// Purpose says how much of a container a command needs.
type Purpose string

// The purposes of commands.
const (
	OnlyReads    Purpose = ""              // it must not change the volumes, on which a server may be running
	ChecksConfig Purpose = "checks config" // the same, and it predicts a start
	ChangesData  Purpose = "changes data"  // it writes to the files of a stopped server
	RecoversData Purpose = "recovers data" // the same, and it needs the very configuration with which the server will start
	StartsServer Purpose = "starts server"
)

// The keys of the cobra annotations with which a command states what it needs of a container.
const (
	PurposeAnnotation    = "purpose"
	BackupFlagAnnotation = "backup flag" // the name of the flag that gives Command.BackupDir
)

// Annotations returns the annotations of a command that has this purpose.
func (p Purpose) Annotations() map[string]string {
	return map[string]string{PurposeAnnotation: string(p)}
}

// Command is what a container's setup needs to know about a command line.
type Command struct {
	Purpose     Purpose
	ConfigPath  string // "" for the container's zoo.cfg
	HasNoConfig bool   // with --port, a server reads no zoo.cfg
	BackupDir   string // the directory that a restore reads
}

// plan is what a process does: it takes the invocation's environment, carries out the steps, and runs the program with the
// invocation's arguments.
type plan struct {
	invocation
	request   imageconfig.Request
	backupDir string // for dropRoot
	steps     []step
	program   program
	finally   []step // after the program, unless that has replaced the process
}

// step is a part of a container's setup. The first one that fails ends the process.
type step string

const (
	prepareScript          step = "prepare-script" // generate a missing configuration, without any message or failure
	askKubernetes          step = "ask-kubernetes" // in a pod of the Helm chart, complete the variables
	resolve                step = "resolve"        // resolve the configuration, and warn or refuse; the steps below need it
	assumeMyID             step = "assume-myid"    // give the command the server id that a start would write
	recordConfig           step = "record-config"  // for the commands of 'docker exec'
	writeConfig            step = "write-config"
	writeMissingConfig     step = "write-missing-config"
	useTemporaryJAAS       step = "use-temporary-jaas"
	exportConfig           step = "export-config"    // point the command to the files that the steps above have written
	predictHandover        step = "predict-handover" // tell the command which files a start would give to the server's user
	createDataDirs         step = "create-data-dirs"
	dropRoot               step = "drop-root" // unless only root can read the backup
	dropRootWithoutChanges step = "drop-root-without-changes"
	initializeData         step = "initialize-data"
	restoreStaged          step = "restore-staged" // in a pod of the Helm chart, carry out a committed restore
	giveFiles              step = "give-files"
)

// program is what runs after the setup.
type program string

const (
	noProgram        program = "nothing"
	troupeCommand    program = "troupe"
	apacheScript     program = "apache-script"
	ownScript        program = "own-script" // a script that the binary replaces, and that gets a plan of its own
	usersProgram     program = "users-program"
	healthCheck      program = "health-check"
	printVariables   program = "print-variables"
	preStopHook      program = "pre-stop-hook"
	helmHook         program = "helm-hook"
	helmTest         program = "helm-test"
	restoreScript    program = "restore-script"
	continuousBackup program = "continuous-backup"
)
