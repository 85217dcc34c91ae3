package importer

import (
	"fmt"

	"troupe/actors/config"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// CheckNoWritesSinceExport returns an error if this server's data was exported into its data directory, and an Apache
// ZooKeeper has written there since. If this server went on with its own data, clients would miss those writes.
func CheckNoWritesSinceExport(cfg *config.Config, o persistence.Options) error {
	files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	if err != nil || files == nil || files.ExportedZxid == 0 {
		return nil // damage in these files matters only when they are imported
	}
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || !standing.HasData {
		return err
	}
	since := max(files.ExportedZxid, standing.ImportedZxid)
	later, err := files.LogStartingAfter(since)
	if err != nil || later == "" {
		return err
	}
	return fmt.Errorf("the export is out of date, because Apache ZooKeeper has run since then: "+
		"the ZooKeeper log %s has writes after zxid %v, which this server lacks. "+
		"To keep ZooKeeper's data, move %s away. To discard those writes, move the ZooKeeper log away", later, since, joinDirs(cfg.StateDir(), cfg.LogDir()))
}

// CheckHasExport returns an error if a server whose data end at a zxid has never imported an export beside them, and cannot
// have written it either.
func CheckHasExport(cfg *config.Config, o persistence.Options, last wire.Zxid) error {
	files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	if err != nil || files == nil || files.ExportedZxid <= last || HasStaleDataWarningFile(cfg) {
		return nil // Import has judged unreadable files
	}
	return errNeverImported(cfg)
}
