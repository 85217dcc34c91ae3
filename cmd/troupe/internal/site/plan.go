package site

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// copyRequest is everything that decides whether a server's files may be replaced.
type copyRequest struct {
	want     files
	server   serverState
	id       string   // the server's id in the site; "" if it has no server.N line
	knownIDs []string // copies.log
	phase    phase

	copyOnly        bool
	start           bool
	overwrite       bool
	grantsConfirmed bool
}

// copyPlan is what a deployment changes on a server.
type copyPlan struct {
	changed     []string // the files to replace
	needsRecord bool
	writesID    bool
}

var errOutdated = errors.New("has files from another copy of this directory, so this copy is out of date, and could bring a revoked password back. " +
	"Get the current directory, with its copies.log, and repeat your change there. " +
	"If it is lost, bring this one up to date with the server's /etc/troupe, and pass --overwrite")

// differingFiles returns the files that a server lacks, or has with other content.
func differingFiles(want, have files) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if content, exists := have[name]; !exists || !bytes.Equal(content, want[name]) {
			names = append(names, name)
		}
	}
	return names
}

// isOutdated reports whether another copy of the directory has changed the server since this one last did.
func (r copyRequest) isOutdated() bool {
	record := r.server.copyRecord
	return record != nil && !slices.Contains(r.knownIDs, record.id) && len(differingFiles(r.want, r.server.files)) > 0
}

// planCopy decides what to copy to a server, or why not to.
func planCopy(r copyRequest) (copyPlan, error) {
	record := r.server.copyRecord
	p := copyPlan{changed: differingFiles(r.want, r.server.files)}
	p.needsRecord = record == nil || record.id == "" || len(p.changed) > 0 || !maps.Equal(record.checksums, r.want.checksums())
	wanted, err := parseZooCfg(r.want[configFile])
	if err != nil {
		return p, err
	}
	present, _ := parseZooCfg(r.server.files[configFile]) // the keys before an error are enough for a comparison
	isFresh := r.server.isFresh(present)
	if r.phase == phaseNew && !r.copyOnly && (r.server.hasData || r.server.isRunning) {
		return p, fmt.Errorf("runs or has data, but the site is new. If this site's servers were started in another way, delete the file %q. "+
			"If the data are from a trial, stop the server, and see 'troupe help erase all data'", newSiteFile)
	}
	if !r.overwrite && !isFresh {
		if err := r.checkOrigin(p.changed); err != nil {
			return p, err
		}
	}
	isUnused := isFresh || r.phase == phaseNew || !r.server.isRunning && !r.server.hasData && present.dataDir() == wanted.dataDir()
	if key, procedure := procedureFor(wanted.changedKeys(present)); key != "" && !r.copyOnly && !isUnused {
		return p, fmt.Errorf("has another %s, which is more than a restart can change safely: see '%s'", key, procedure)
	}
	if wanted.hasGrants() && !present.hasGrants() && !isFresh && !r.grantsConfirmed {
		return p, errors.New("does not enforce grants yet: run 'troupe user enable-grants', which lists who would lose access")
	}
	switch hasOtherID := r.id != "" && r.server.myID != r.id; {
	case !hasOtherID:
	case r.server.myID != "" && (r.server.hasData || r.server.isRunning):
		return p, fmt.Errorf("has the id %s in its myid, but is server.%s in the site: a machine must keep its id", r.server.myID, r.id)
	case r.phase == phaseStarting || r.phase == phaseStarted:
		if !r.copyOnly {
			return p, fmt.Errorf("has lost its data directory since the first deployment began. To go on, delete the file %q, "+
				"and see 'troupe help recovery'", newSiteFile)
		}
		p.writesID = true
	case r.phase == phaseDeployed && !r.copyOnly && !r.start:
		// The missing id is all that keeps servers that have lost their disks from bootstrapping when systemd starts them.
	default:
		// A server whose directory is about to move must not find an id, and so start, in the empty new one.
		p.writesID = isUnused || r.server.hasData && !r.server.isRunning
	}
	return p, nil
}

// isFresh reports whether a server is as the package has left it.
func (s serverState) isFresh(config zooCfg) bool {
	hasOnlyConfig := len(s.files) == 0 || len(s.files) == 1 && s.files[configFile] != nil
	return s.copyRecord == nil && hasOnlyConfig && len(config.hosts) == 0 && !s.hasData && !s.isRunning
}

// checkOrigin returns an error unless this directory has made each of the files that it is about to replace.
func (r copyRequest) checkOrigin(replaced []string) error {
	if r.isOutdated() {
		return errOutdated
	}
	var recorded map[string]string
	if r.server.copyRecord != nil {
		recorded = r.server.copyRecord.checksums
	}
	present := r.server.files.checksums()
	edited := slices.DeleteFunc(slices.Clone(replaced), func(name string) bool { return present[name] == recorded[name] })
	if len(edited) == 0 {
		return nil
	}
	return fmt.Errorf("has a change in %s that did not come from this directory. Make the same change here, or discard it with --overwrite",
		strings.Join(edited, " and "))
}
