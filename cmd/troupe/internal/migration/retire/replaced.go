package retire

import (
	"context"
	"io/fs"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/fileid"
)

// replaced is the ZooKeeper that a server has replaced on its machine.
type replaced struct {
	config string   // its zoo.cfg; "" if it is not known
	units  []unit   // those that would start it
	dirs   []string // its dataDir and dataLogDir
}

// recordedUnits returns the names of the units that the records have.
func recordedUnits(r record, prepared inplace.Predecessor) []string {
	names := slices.Clone(r.Units)
	if prepared.Unit != "" {
		names = append(names, prepared.Unit+".service")
	}
	return names
}

// findReplaced is the one rule by which Finish, the status and the health recognize ZooKeeper. It takes what the records
// say, and adds those of the units that would start a ZooKeeper with the server's data or its client port.
func findReplaced(c *config.Config, r record, prepared inplace.Predecessor, units []unit) replaced {
	found := replaced{config: prepared.Config, dirs: slices.Clone(r.Dirs)}
	workingDir := ""
	if o := prepared.Original; o != nil {
		found.dirs = withDirs(found.dirs, o.Dirs...)
		workingDir = o.WorkingDir
	}
	if in, err := readInstallation(prepared.Config, workingDir); err == nil { // ZooKeeper may have been uninstalled
		found.dirs = withDirs(found.dirs, in.absoluteDirs()...)
	}
	for _, u := range units {
		path := u.zooKeeperConfig()
		if u.name() == packagedUnit && isMasked(packagedUnit) { // a masked unit has no command
			path = packagedConfig
		}
		var in installation
		err := fs.ErrNotExist
		if path != "" {
			in, err = readInstallation(path, u.workingDir())
		}
		switch {
		case err == nil && (in.isReplacedBy(c, prepared.Config) || in.competesWith(c)):
			found.units = append(found.units, u)
			found.dirs = withDirs(found.dirs, in.absoluteDirs()...)
			if found.config == "" {
				found.config = path
			}
		case slices.Contains(recordedUnits(r, prepared), u.name()):
			found.units = append(found.units, u)
		}
	}
	return found
}

// isOpaque reports whether a unit is named after ZooKeeper, but its command does not say what it starts.
func (u unit) isOpaque() bool {
	return zooKeeperName.MatchString(u.name()) && u["ExecStart"] != "" && u.zooKeeperConfig() == "" && !slices.ContainsFunc(u.command().words, isTroupe)
}

// FindService returns the unit that starts ZooKeeper with a zoo.cfg, if there is one.
func FindService(ctx context.Context, oldConfig string) (inplace.Service, error) {
	units, err := listUnits(ctx, nil)
	if err != nil {
		return inplace.Service{}, err
	}
	process, runs := zkprocess.Find(oldConfig)
	hasConfig := func(u unit) bool { return fileid.Same(u.zooKeeperConfig(), oldConfig) }
	for _, matches := range []func(unit) bool{
		func(u unit) bool { return runs && u.runs(process) },
		func(u unit) bool { return hasConfig(u) && u["SourcePath"] == "" }, // before a package's init script
		hasConfig,
		func(u unit) bool { return u.name() == packagedUnit && u.isOpaque() && u["ActiveState"] != "active" },
	} {
		if i := slices.IndexFunc(units, matches); i >= 0 {
			return inplace.Service{Unit: strings.TrimSuffix(units[i].name(), ".service"), WorkingDir: units[i].workingDir()}, nil
		}
	}
	return inplace.Service{}, nil
}

// CheckOneTree returns inplace.ErrDiverged if ZooKeeper has written since an offline migration.
func CheckOneTree(ctx context.Context, c *config.Config) error {
	prepared, _ := inplace.PredecessorOf(c.File) // the commands that need the record report its damage
	if prepared.Original == nil || len(c.Follow) > 0 {
		return nil
	}
	return prepared.Original.CheckNoLaterWrites(ctx, c.File)
}

// foreignDirs leaves out Troupe's own directories.
func foreignDirs(c *config.Config, dirs []string) []string {
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return hasDir(ownDirs(c), dir) })
}

// hasOnlyACopy reports whether no ZooKeeper has used the version-2 in Troupe's directories.
func hasOnlyACopy(c *config.Config, prepared inplace.Predecessor) bool {
	return prepared.Original != nil || c.DataDir == inplace.PackageDataDir
}
