package site

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// DeployOptions say what a deployment may do.
type DeployOptions struct {
	Hosts     []string // all of the site's if empty
	DryRun    bool
	CopyOnly  bool // no server is reloaded, restarted or started
	Start     bool // stopped servers are started, if the others serve
	Overwrite bool
	// EnablesGrants is set by the command that shows who would lose access to grants.
	EnablesGrants bool
	Wait          time.Duration // for each start, restart and backup
	Out           io.Writer
}

// ServerResult is what a deployment has done on a server, or would do.
type ServerResult struct {
	Host string `json:"host"`
	// State is unreachable, stopped, running, reloaded, restarted or started.
	State   string   `json:"state"`
	Changes []string `json:"changes"`
}

// server is one machine during a deployment.
type server struct {
	ServerResult
	serverState
	isSelected  bool
	unreachable error
	want        files
	plan        copyPlan
	reload      adminapi.Reload
}

// Deployment has the state of a site's servers, and brings them up to date.
type Deployment struct {
	site    *Site
	options DeployOptions
	phase   phase
	servers []*server
}

// Inspect reads the state of all servers, and changes nothing. It fails if a deployment would be refused, so that a command can
// find that out before it edits the directory.
func (s *Site) Inspect(ctx context.Context, o DeployOptions) (*Deployment, error) {
	d := &Deployment{site: s, options: o}
	var err error
	if d.phase, err = s.phase(); err != nil {
		return nil, err
	}
	hosts, err := s.hostsToInspect(o.Hosts)
	if err != nil {
		return nil, err
	}
	for _, host := range hosts { // one at a time, because ssh may ask for a passphrase
		v := &server{isSelected: len(o.Hosts) == 0 || slices.Contains(o.Hosts, host)}
		v.Host = host
		v.serverState, v.unreachable = s.inspect(ctx, host)
		d.servers = append(d.servers, v)
	}
	if !slices.ContainsFunc(d.selected(), func(v *server) bool { return v.unreachable == nil }) {
		return nil, d.unreachableError()
	}
	return d, d.plan()
}

// hostsToInspect includes the servers that were not named, because any of them may show that the directory is out of date.
func (s *Site) hostsToInspect(named []string) ([]string, error) {
	hosts := slices.Clone(s.config.hosts)
	for _, host := range named {
		if slices.Contains(hosts, host) {
			continue
		}
		if checkHost(host) != nil || !s.has(host+".pem") { // a typo must not send the secrets to another machine
			return nil, output.Usagef("%q has no server.N line in %s", host, s.path(configFile))
		}
		hosts = append(hosts, host)
	}
	for _, host := range hosts {
		if err := checkHost(host); err != nil {
			return nil, output.Errorf(output.InvalidConfig, "%s: %v", s.path(configFile), err)
		}
	}
	switch {
	case len(hosts) == 0:
		return nil, output.Usagef("%s has no server.N line, so name the server", s.path(configFile))
	case !strings.HasPrefix(s.config.dataDir(), "/"):
		return nil, output.Errorf(output.InvalidConfig, "%s needs an absolute dataDir", s.path(configFile))
	}
	return hosts, nil
}

func (d *Deployment) selected() []*server {
	return slices.DeleteFunc(slices.Clone(d.servers), func(v *server) bool { return !v.isSelected })
}

// reachable returns the selected servers that have answered. The running ones come first, because they verify the files.
func (d *Deployment) reachable() (all []*server) {
	for _, isRunning := range []bool{true, false} {
		for _, v := range d.selected() {
			if v.unreachable == nil && v.isRunning == isRunning {
				all = append(all, v)
			}
		}
	}
	return all
}

// plan compares the directory, as it is now, with each server.
func (d *Deployment) plan() error {
	s := d.site
	if err := s.checkFiles(); err != nil {
		return err
	}
	knownIDs, err := s.copyIDs()
	if err != nil {
		return err
	}
	for _, v := range d.servers {
		if v.unreachable != nil {
			continue
		}
		if v.want, err = s.filesOf(v.Host); err != nil {
			return err
		}
		r := copyRequest{want: v.want, server: v.serverState, knownIDs: knownIDs, phase: d.phase, start: d.options.Start,
			copyOnly: d.options.CopyOnly, overwrite: d.options.Overwrite, grantsConfirmed: s.records.GrantsConfirmed || d.options.EnablesGrants}
		if id, hasLine := s.config.ids[v.Host]; hasLine {
			r.id = strconv.FormatInt(int64(id), 10)
		}
		if v.isSelected {
			v.plan, err = planCopy(r)
		} else if r.isOutdated() && !r.overwrite {
			err = errOutdated
		}
		if err != nil {
			return output.Errorf(output.PreconditionFailed, "no server was changed, because %s %w", v.Host, err)
		}
	}
	return d.checkStart()
}

// checkFiles finds the errors that need no server.
func (s *Site) checkFiles() error {
	if s.config.names(jaasFile) {
		if _, err := s.passwords(); err != nil {
			return err
		}
	}
	_, _, err := s.grants()
	return err
}

// checkStart allows a start only where it cannot bootstrap a second ensemble.
func (d *Deployment) checkStart() error {
	switch {
	case d.isFirst() && len(d.selected()) < len(d.servers):
		return output.Usagef("the first deployment starts all servers: name none, or pass --copy-only")
	case d.isFirst():
		return d.unreachableError()
	case d.options.Start && !slices.ContainsFunc(d.servers, func(v *server) bool { return v.isServing }):
		return output.Errorf(output.PreconditionFailed, "no server was changed or started, because none of the site's servers is part of a quorum, "+
			"and empty ones would serve an empty tree. After a loss, use --copy-only, and see 'troupe help recovery'")
	}
	return nil
}

func (d *Deployment) isFirst() bool { return d.phase != phaseDeployed && !d.options.CopyOnly }

// unreachableError returns nil if all selected servers have answered.
func (d *Deployment) unreachableError() error {
	var all []error
	for _, v := range d.selected() {
		if v.unreachable == nil {
			continue
		}
		meaning := fmt.Sprintf("It keeps the files that it has, and accepts any password that was revoked since. "+
			"Run 'troupe deploy %s' as soon as it is back", v.Host)
		if d.isFirst() {
			meaning = "The first deployment needs every server, with the package, and a login as root or with sudo that asks for no password"
		}
		all = append(all, fmt.Errorf("%s was not reached: %w\n  %s", v.Host, v.unreachable, meaning))
	}
	return output.WithCode(output.Unreachable, errors.Join(all...))
}

// Results returns what has happened on each selected server.
func (d *Deployment) Results() (all []ServerResult) {
	for _, v := range d.selected() {
		r := v.ServerResult
		switch {
		case v.unreachable != nil:
			r.State = "unreachable"
		case r.State != "":
		case v.isRunning:
			r.State = "running"
		default:
			r.State = "stopped"
		}
		all = append(all, r)
	}
	return all
}

// Run makes the servers match the directory. It fails if one of them was not reached, after it has done the others.
func (d *Deployment) Run(ctx context.Context) error {
	if err := d.apply(ctx); err != nil {
		return err
	}
	return d.unreachableError()
}

// apply is Run for the servers that have answered.
func (d *Deployment) apply(ctx context.Context) error {
	if err := d.issueMissingCertificates(); err != nil {
		return err
	}
	if err := d.plan(); err != nil {
		return err
	}
	for _, v := range d.reachable() {
		v.Changes = v.describe()
		if d.options.DryRun {
			d.printPlan(v)
		} else if err := d.install(ctx, v); err != nil {
			return fmt.Errorf("%s: %w", v.Host, err)
		}
	}
	if d.options.DryRun {
		return d.printf("Dry run: nothing was changed.")
	}
	if err := d.site.writeCredentials(); err != nil {
		return err
	}
	switch {
	case d.options.CopyOnly:
		return nil
	case d.isFirst():
		return d.bootstrap(ctx)
	}
	for _, v := range d.reachable() {
		if err := d.activate(ctx, v); err != nil {
			return fmt.Errorf("%s: %w", v.Host, err)
		}
	}
	return d.startBackups(ctx)
}

func (d *Deployment) issueMissingCertificates() error {
	for _, v := range d.reachable() {
		if d.site.has(v.Host+".pem") || !d.site.config.names(serverCertFile) {
			continue
		}
		if d.options.DryRun {
			if err := d.printf("%s: would get a new certificate", v.Host); err != nil {
				return err
			}
		} else if err := d.site.issue(v.Host+".pem", serverTemplate(v.Host)); err != nil {
			return err
		}
	}
	return nil
}

func (v *server) describe() []string {
	changes := []string{}
	for _, name := range v.plan.changed {
		changes = append(changes, describeChange(name, v.files, v.want))
	}
	if v.plan.writesID {
		changes = append(changes, "myid: new")
	}
	return changes
}

func (d *Deployment) printf(format string, args ...any) error {
	_, err := fmt.Fprintf(d.options.Out, format+"\n", args...)
	return err
}

func (d *Deployment) printServer(v *server, outcome string, details []string) {
	fmt.Fprintln(d.options.Out, strings.Join(append([]string{v.Host + ": " + outcome}, details...), "\n  "))
}

func (d *Deployment) printPlan(v *server) {
	outcome := "is up to date"
	switch {
	case !v.isRunning && (d.isFirst() || d.options.Start):
		outcome = "would be started"
	case len(v.Changes) == 0 && v.needsBackupStart() && !d.options.CopyOnly:
		outcome = "would start its backup"
	case len(v.Changes) == 0:
	case v.isRunning && !d.options.CopyOnly:
		outcome = "would reload these files, and restart if a setting needs that"
	default:
		outcome = "would get these files"
	}
	d.printServer(v, outcome, v.Changes)
}
