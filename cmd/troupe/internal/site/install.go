package site

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// install copies the files to a server. A running server always reloads, because an earlier run may have ended before that.
func (d *Deployment) install(ctx context.Context, v *server) error {
	calls := call("begin", v.fingerprint)
	stage := func(name string, content []byte) {
		group, mode := ownership(name)
		calls += call("stage", name, group, mode, base64.StdEncoding.EncodeToString(content))
	}
	for _, name := range v.plan.changed {
		stage(name, v.want[name])
	}
	record := v.copyRecord
	if v.plan.needsRecord {
		record = &copyRecord{id: newCopyID(), checksums: v.want.checksums()}
		stage(copyRecordFile, record.encode())
	}
	// In advance, because the connection may break after the server has installed the files.
	if err := d.site.noteCopyID(record.id); err != nil {
		return err
	}
	calls += call("install_staged")
	if v.plan.writesID {
		calls += call("write_id", d.site.config.dataDir(), strconv.FormatInt(int64(d.site.config.ids[v.Host]), 10))
	}
	reloads := v.isRunning && !d.options.CopyOnly
	if reloads && slices.Contains(v.plan.changed, configFile) || d.isFirst() && d.phase == phaseNew {
		calls += call("verify", "check")
	}
	if reloads {
		calls += call("reload")
	}
	r, err := d.site.run(ctx, v.Host, calls)
	if err != nil {
		return err
	}
	if reloads {
		return d.noteReload(v, r)
	}
	if len(v.Changes) == 0 {
		d.printServer(v, "has the current files", nil)
	} else {
		d.printServer(v, "copied", v.Changes)
	}
	return nil
}

func parseReload(r report) (reload adminapi.Reload, err error) {
	reply, err := base64.StdEncoding.DecodeString(r.value("reloaded"))
	if err == nil {
		err = json.Unmarshal(reply, &reload)
	}
	if err != nil {
		return reload, fmt.Errorf("the result of 'troupe reload' is not understood: %w", err)
	}
	return reload, nil
}

// reload makes a server read the files that it has.
func (s *Site) reload(ctx context.Context, v *server) (adminapi.Reload, error) {
	r, err := s.run(ctx, v.Host, call("begin", v.fingerprint)+call("install_staged")+call("reload"))
	if err != nil {
		return adminapi.Reload{}, err
	}
	return parseReload(r)
}

func (d *Deployment) noteReload(v *server, r report) (err error) {
	if v.reload, err = parseReload(r); err != nil {
		return err
	}
	v.State = "reloaded"
	details := slices.DeleteFunc(slices.Clone(v.Changes), func(change string) bool { // the server's own account says more
		return len(v.reload.CredentialChanges) > 0 && (strings.HasPrefix(change, jaasFile) || strings.HasPrefix(change, grantsFile))
	})
	for _, change := range v.reload.CredentialChanges {
		details = append(details, output.EscapeForTerminal(change))
	}
	d.printServer(v, "reloaded", details)
	return nil
}

func (d *Deployment) waitSeconds() string { return strconv.Itoa(max(1, int(d.options.Wait.Seconds()))) }

// activate starts or restarts a server of a deployed site, where that is needed and allowed.
func (d *Deployment) activate(ctx context.Context, v *server) error {
	settings := output.EscapeForTerminal(strings.Join(v.reload.NeedRestart, ", "))
	switch key, procedure := procedureFor(v.reload.NeedRestart); {
	case !v.isRunning && d.options.Start:
		return d.start(ctx, v)
	case !v.isRunning:
		return d.printf("%s: is stopped, and was not started: 'troupe deploy --start %[1]s' starts it while the others serve", v.Host)
	case key != "":
		return output.Errorf(output.PreconditionFailed, "it runs with another %s, so it was not restarted: see '%s'", key, procedure)
	case settings == "":
		return nil
	}
	if _, err := d.site.run(ctx, v.Host, call("restart", d.waitSeconds())); err != nil {
		return fmt.Errorf("the restart for %s has not succeeded, so no other server was restarted: %w", settings, err)
	}
	v.State = "restarted"
	return d.printf("%s: restarted for %s", v.Host, settings)
}

func (d *Deployment) start(ctx context.Context, v *server) error {
	calls := call("start")
	if _, hasBackup := v.want[backupFile]; hasBackup && !d.isFirst() {
		calls += call("enable_backup") // a new member has nothing to back up until it has joined
	}
	if _, err := d.site.run(ctx, v.Host, calls); err != nil {
		return err
	}
	v.State = "started"
	return d.printf("%s: started", v.Host)
}

// needsBackupStart reports whether a running server has a backup.env that this run, or an earlier one, has only copied.
func (v *server) needsBackupStart() bool {
	_, hasBackup := v.want[backupFile]
	return hasBackup && v.isRunning && (v.isBackupPending || slices.Contains(v.plan.changed, backupFile))
}

// startBackups comes last, so that a backup that fails keeps no server from revoking a password.
func (d *Deployment) startBackups(ctx context.Context) error {
	for _, v := range d.reachable() {
		if !v.needsBackupStart() {
			continue
		}
		if _, err := d.site.run(ctx, v.Host, call("start_backup", d.waitSeconds())); err != nil {
			return fmt.Errorf("%s: %w\n  Correct the cause, or delete %s", v.Host, err, d.site.path(v.Host+"."+backupFile))
		}
		if err := d.printf("%s: a backup is stored", v.Host); err != nil {
			return err
		}
	}
	return nil
}
