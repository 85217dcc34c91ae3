package entrypoint

import (
	"bytes"
	"os"
	"os/exec"

	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/containers/pod"
	"troupe/cmd/troupe/internal/zkscript"
	"troupe/wire/properties"
)

// host answers the questions on which a plan depends. None of them changes anything.
type host struct {
	inImage              bool
	exists               func(path string) bool
	isUsersScript        func(program string) bool
	configInUse          func(confDir string) string
	defaultConfDir       func(program string) string
	mayHaveStagedRestore func() bool
	parse                func(args []string, defaultConfig string) Command
}

func currentHost(commands Commands) host {
	return host{
		inImage:              imageconfig.InImage(),
		exists:               exists,
		isUsersScript:        isUsersScript,
		configInUse:          imageconfig.ConfigInUse,
		defaultConfDir:       zkscript.DefaultConfDir,
		mayHaveStagedRestore: pod.MayHaveStagedRestore,
		parse:                commands.Parse,
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// isUsersScript reports whether a program only has the name of one of the image's scripts, as /scripts/run.sh does.
func isUsersScript(name string) bool {
	path, err := exec.LookPath(name)
	if err != nil || imageconfig.IsThisBinary(path) {
		return false
	}
	start, err := properties.ReadFilePrefix(path, 64)
	return err == nil && !bytes.Contains(start, []byte(asScriptFlag))
}
