package entrypoint

import (
	"cmp"
	"path/filepath"

	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/zkscript"
)

// asScriptFlag precedes the name of the script as which the binary runs. The image's scripts are files that begin with
// "#!/usr/bin/troupe --as-script": a file that is mounted over a link would replace the binary.
const asScriptFlag = "--as-script"

// setUpVariable tells the processes that this binary starts, as 'troupe start' and 'troupe ensemble' do, not to set up the
// container.
const setUpVariable = "TROUPE_CONTAINER_IS_SET_UP"

// invocation is a command line with its environment.
type invocation struct {
	host
	args         []string // beginning with the program or script
	env          environ
	isSetUp      bool   // the process that has started this one has set up the container
	namedConfig  string // the named configuration of the container's running server; "" if there is none
	scriptLogDir string // see imageconfig.Request
}

// enter returns the invocation of a process. It prepares the environment of every command in the image, including those of
// 'docker exec', which do not pass through the entry point's script.
func enter(h host, args []string, env environ) invocation {
	if len(args) > 2 && args[1] == asScriptFlag {
		args = args[2:]
	}
	in := invocation{host: h, args: args, env: env}
	if !h.inImage {
		return in
	}
	in.isSetUp = env.get(setUpVariable) != ""
	defaults := imageconfig.UnchangedDefaults(env)
	in.scriptLogDir = defaults["ZOO_DATA_LOG_DIR"]
	for name := range defaults {
		in.env = in.env.without(name)
	}
	in.env = in.env.without(imageconfig.DefaultsVariable).with(setUpVariable, "1")
	if in.env.get("ZOOCFGDIR") == imageconfig.DefaultConfDir {
		in.env = in.envWithConfDir()
	}
	if !in.isSetUp && in.env.get("ZOOCFG") == "" && in.env.get("ZOOCFGDIR") == in.confDirOfImage() {
		in.namedConfig = h.configInUse(in.confDirOfImage())
	}
	in.env = in.envWithDefaultConfig()
	return in
}

func (in invocation) name() string { return filepath.Base(in.args[0]) }

func (in invocation) confDirOfImage() string {
	return cmp.Or(in.env.get("ZOO_CONF_DIR"), imageconfig.DefaultConfDir)
}

func (in invocation) paths() zkscript.Paths {
	dir := in.env.get("ZOOCFGDIR")
	if dir == "" {
		dir = in.defaultConfDir(in.args[0])
	}
	return zkscript.Paths{ConfDir: dir, File: in.env.get("ZOOCFG"), InUse: in.namedConfig}
}

// envWithConfDir points ZooKeeper's scripts to ZOO_CONF_DIR, unless the user has pointed them to another zoo.cfg.
func (in invocation) envWithConfDir() environ {
	if in.env.get("ZOOCFGDIR") != "" && in.confDirOfImage() == imageconfig.DefaultConfDir && in.exists(in.paths().ZooCfg()) {
		return in.env
	}
	return in.env.with("ZOOCFGDIR", in.confDirOfImage())
}

// envWithDefaultConfig makes the container's zoo.cfg the default of all commands, once it exists.
func (in invocation) envWithDefaultConfig() environ {
	if !in.inImage || in.env.index(remote.ConfigVariable) >= 0 {
		return in.env
	}
	path := in.paths().ServerConfig()
	if !in.exists(path) || in.exists("troupe-data") { // the data of a server without a zoo.cfg
		return in.env
	}
	return in.env.with(remote.ConfigVariable, path)
}
