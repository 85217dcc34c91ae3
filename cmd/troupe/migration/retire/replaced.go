package retire

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/cmd/troupe/cmdutil/serviceuser"
	"troupe/cmd/troupe/migration/inplace"
	"troupe/cmd/troupe/migration/zkprocess"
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
	for _, matches := range []func(unit) bool{
		func(u unit) bool { return runs && u.name() == process.Unit()+".service" },
		func(u unit) bool {
			return zkprocess.IsSameFile(u.zooKeeperConfig(), oldConfig) && u["SourcePath"] == ""
		}, // before a package's init script
		func(u unit) bool { return zkprocess.IsSameFile(u.zooKeeperConfig(), oldConfig) },
		func(u unit) bool { return u.name() == packagedUnit && u.isOpaque() && u["ActiveState"] != "active" },
	} {
		if i := slices.IndexFunc(units, matches); i >= 0 {
			return inplace.Service{Unit: strings.TrimSuffix(units[i].name(), ".service"), WorkingDir: units[i].workingDir()}, nil
		}
	}
	return inplace.Service{}, nil
}

// CheckOneTree returns inplace.ErrDiverged if ZooKeeper has written since an offline migration. Without a record, it looks
// at the ZooKeeper that Finish would retire, and the server's start is not refused.
func CheckOneTree(ctx context.Context, c *config.Config) error {
	prepared, err := inplace.PredecessorOf(c.File)
	if err != nil || prepared.IsLive() || len(c.Follow) > 0 {
		return nil // the commands that need the record report its damage
	}
	if prepared.Original != nil {
		return prepared.Original.CheckNoLaterWrites(ctx, c.File)
	}
	if !importer.HasRecord(c.DataDir) || IsFinished(c) {
		return nil
	}
	found := findReplaced(c, record{}, prepared, readUnitFiles(nil))
	original := inplace.Original{Config: found.config, Dirs: foreignDirs(c, found.dirs)}
	if len(original.Dirs) == 0 {
		return nil
	}
	err = serviceuser.Of(c).Try(func() error {
		original.Zxid = importer.RecordedZxid(c)
		return nil
	})
	if err != nil || original.Zxid == 0 {
		return err
	}
	return original.CheckNoLaterWrites(ctx, c.File)
}

// foreignDirs leaves out Troupe's own directories.
func foreignDirs(c *config.Config, dirs []string) []string {
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return hasDir(ownDirs(c), dir) })
}

// hasOnlyACopy reports whether no ZooKeeper has used the version-2 in Troupe's directories.
func hasOnlyACopy(c *config.Config, prepared inplace.Predecessor) bool {
	return prepared.Original != nil || c.DataDir == inplace.PackageDataDir
}

// checkOriginalIsFound returns an error if Finish would disable only Troupe's copy, on a machine that has a ZooKeeper.
func (p *plan) checkOriginalIsFound(units []unit) error {
	i := slices.IndexFunc(units, func(u unit) bool { return u.isOpaque() && !isMasked(u.name()) && u["ActiveState"] != "active" })
	if i < 0 || p.prepared.Config != "" || len(foreignDirs(p.config, p.dirs)) > 0 || !hasOnlyACopy(p.config, p.prepared) {
		return nil
	}
	if !hasOldData(p.config.DataDir) { // the migration was live, to this new machine
		return nil
	}
	return fmt.Errorf("%s has only a copy of ZooKeeper's data, and the command of %s does not say where the original is: %s",
		p.config.DataDir, units[i].name(), retireByHand)
}

// retireByHand is the remedy if Finish does not find the original.
const retireByHand = "mask ZooKeeper's unit and replace its version-2 by hand, as 'Retire the old servers' in 'troupe help live-migration' shows"
