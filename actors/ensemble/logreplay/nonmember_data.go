package logreplay

import (
	"cmp"
	"errors"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire/peermsg"
)

var errNoMembership = errors.New("cannot start with ensemble.servers: " +
	"the data belongs to an ensemble of several servers, but this server has not stored its membership. " +
	"To convert that ensemble, first run this release with the previous zoo.cfg until it serves clients " +
	"(see 'troupe help membership'). To join as a new server instead, empty dataDir and dataLogDir")

var errRecoveryPending = errors.New("cannot start with ensemble.servers: " +
	"first finish the recovery, with the zoo.cfg that 'troupe ensemble recover' was given")

// DescribeNonMemberData returns a NodeInfo that describes the data on disk of a self-managed server that is not a member. left
// is true if the server has left an ensemble and still has that ensemble's data.
func DescribeNonMemberData(cfg *config.Config, o persistence.Options, left bool) (c peermsg.NodeInfo, err error) {
	held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return c, err
	}
	if !held.HasData {
		return describeZooKeeperFiles(cfg, o)
	}
	c.DataImported = held.ImportedZxid != 0
	if left {
		return c, nil
	}
	if err := checkStandaloneOnDisk(cfg, o); IsEnsembleData(err) {
		return c, cmp.Or(persistence.CheckMembershipFileExists(cfg.DataDir, cfg.DataLogDir), errNoMembership)
	} else if err != nil {
		return c, err
	}
	log, err := persistence.OpenActiveLog(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return c, err
	}
	// Anything beyond an unmodified import means that the server has served standalone.
	c.HasData = !c.DataImported || LogEnd(log) != held.ImportedZxid
	if c.HasData {
		return c, log.Close()
	}
	record, err := metadata.LoadRestoreRecord(cfg.DataDir, o.Files)
	if imported, _ := log.ImportStatus(); record.Recovery != nil && imported {
		err = errRecoveryPending
	}
	c.Restore = record.RestorePoint
	if c.Restore.ID == "" {
		c.ImportZxid = held.ImportedZxid
	}
	return c, errors.Join(err, log.Close())
}

// describeZooKeeperFiles describes what a server without data of its own could import.
func describeZooKeeperFiles(cfg *config.Config, o persistence.Options) (c peermsg.NodeInfo, err error) {
	if c.IsEmptied, err = importer.IsEmptied(cfg, o); err != nil {
		return c, err
	}
	files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	if files == nil || err != nil {
		if c.IsEmptied { // damaged files must not keep it from joining empty
			return peermsg.NodeInfo{DataImported: true, IsEmptied: true}, nil
		}
		return c, err
	}
	c.DataImported = true
	if last, err := files.EndZxid(); err == nil { // otherwise the import reports the damage
		c.ImportZxid = max(last, 1) // the files of an unused ZooKeeper end at 0, which peers would take for unknown
	}
	return c, nil
}

// checkNonMember returns the error that a self-managed server which is not a member would report about its data at
// startup, or nil.
func checkNonMember(cfg *config.Config, o persistence.Options) error {
	stored, err := metadata.MembershipOf(cfg.DataDir, nil)
	if err == nil {
		_, err = DescribeNonMemberData(cfg, o, stored.HasLeft)
	}
	return err
}
