package site

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/persistence/durable"
)

// phase is how far the first deployment has got. The file "new" has it, until that deployment has ended.
type phase string

const (
	phaseNew phase = "new" // no server has been started
	// phaseStarting means that every server has its myid, and that some may have run. One without it has lost its disk since.
	phaseStarting phase = "starting"
	phaseStarted  phase = "started" // the ensemble has been healthy, so no server is started again
	phaseDeployed phase = ""
)

const phaseComment = "\n# While this file exists, 'troupe deploy' starts a new ensemble. Delete it if you start the servers in another way.\n"

func (s *Site) phase() (phase, error) {
	text, err := s.readText(newSiteFile)
	if errors.Is(err, fs.ErrNotExist) {
		return phaseDeployed, nil
	}
	if err != nil {
		return "", err
	}
	first, _, _ := strings.Cut(text, "\n")
	switch p := phase(strings.TrimSpace(first)); p {
	case phaseNew, phaseStarting, phaseStarted:
		return p, nil
	}
	return "", output.Errorf(output.InvalidConfig, "%s was not written by 'troupe init': delete it", s.path(newSiteFile))
}

func (s *Site) setPhase(p phase) error {
	if p != phaseDeployed {
		return s.write(newSiteFile, string(p)+phaseComment)
	}
	if err := os.Remove(s.path(newSiteFile)); err != nil {
		return err
	}
	return durable.SyncDir(s.dir)
}

// bootstrap takes a new site from copied files to a healthy ensemble with a closed root and a backup.
func (d *Deployment) bootstrap(ctx context.Context) error {
	if d.phase != phaseStarted {
		if err := d.startAll(ctx); err != nil {
			return err
		}
	}
	first := d.servers[0].Host
	r, err := d.site.run(ctx, first, call("await_health", d.waitSeconds()))
	if err != nil {
		return fmt.Errorf("the ensemble is not healthy, as %s sees it: %w", first, err)
	}
	if err := errors.Join(d.site.setPhase(phaseStarted), d.printf("%s", output.EscapeForTerminal(r.value("health")))); err != nil {
		return err
	}
	if err := d.asSuperUser(ctx, closeRoot); err != nil {
		return fmt.Errorf("close the root: %w", err)
	}
	if err := d.printf("only the super user may change / and /zookeeper"); err != nil {
		return err
	}
	for _, v := range d.servers {
		if _, hasBackup := v.want[backupFile]; !hasBackup {
			continue
		}
		if _, err := d.site.run(ctx, v.Host, call("start_backup", d.waitSeconds())); err != nil {
			return fmt.Errorf("%s: %w", v.Host, err)
		}
		if err := d.printf("%s: the first backup is stored", v.Host); err != nil {
			return err
		}
	}
	return d.site.setPhase(phaseDeployed)
}

func (d *Deployment) startAll(ctx context.Context) error {
	if err := d.site.setPhase(phaseStarting); err != nil {
		return err
	}
	for _, v := range d.servers {
		if err := d.start(ctx, v); err != nil {
			return fmt.Errorf("%s: %w", v.Host, err)
		}
	}
	return nil
}
