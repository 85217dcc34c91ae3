package site

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// BeginRotation gives a user a new password, and keeps the old one valid. If it is repeated, it creates no third password.
func (d *Deployment) BeginRotation(ctx context.Context, user string) error {
	all, err := d.passwordsWith(user)
	if err != nil {
		return err
	}
	if all[oldPrefix+user] == "" {
		if err := d.site.changePasswords(passwords{currentPrefix + user: newPassword(), oldPrefix + user: all.of(user)}); err != nil {
			return err
		}
	}
	if err := d.Run(ctx); err != nil {
		return fmt.Errorf("%w\nHand out the new password only after this command has succeeded", err)
	}
	place := d.site.path(jaasFile)
	if d.site.has(bundleFile(user, clientCertFile)) {
		place = d.site.Bundle(user)
	} else if d.site.has(user + ".auth") {
		place = d.site.path(user + ".auth")
	}
	return d.printf("Both passwords of %s work. Give its clients the new one, which is in %s, and then run: troupe user rotate %[1]s --finish", user, place)
}

// FinishRotation revokes a user's old password. Unless force is set, it refuses while a connection may still use it.
func (d *Deployment) FinishRotation(ctx context.Context, user string, force bool) error {
	all, err := d.passwordsWith(user)
	if err != nil {
		return err
	}
	if all[oldPrefix+user] != "" && !force {
		if err := d.checkOldPasswordIsUnused(ctx, user); err != nil {
			return err
		}
	}
	if err := d.site.changePasswords(passwords{oldPrefix + user: ""}); err != nil {
		return err
	}
	if err := d.Run(ctx); err != nil {
		return err
	}
	return d.printf("Only the new password of %s works.", user)
}

func (d *Deployment) checkOldPasswordIsUnused(ctx context.Context, user string) error {
	if err := d.unreachableError(); err != nil {
		return fmt.Errorf("%w\nIts clients may use the old password, which stays valid. To revoke it anyway, pass --force", err)
	}
	var connections []string
	for _, v := range d.reachable() {
		if slices.Contains(v.plan.changed, jaasFile) {
			return output.Errorf(output.PreconditionFailed, "%s lacks the current passwords: run 'troupe deploy' first", v.Host)
		}
		if !v.isRunning {
			continue
		}
		reload, err := d.site.reload(ctx, v)
		if err != nil {
			return fmt.Errorf("%s: %w", v.Host, err)
		}
		for _, c := range reload.OldPasswords {
			if c.User == "sasl:"+user {
				connections = append(connections, output.EscapeForTerminal(fmt.Sprintf("session %s at %s, on %s", c.Session, c.Address, v.Host)))
			}
		}
	}
	if len(connections) == 0 {
		return nil
	}
	const maxListed = 20
	return output.Errorf(output.PreconditionFailed, "the old password stays valid, because of %s. Restart those clients with the new one, "+
		"or pass --force to disconnect them:\n  %s", output.Pluralize(len(connections), "connection", "connections"),
		strings.Join(connections[:min(len(connections), maxListed)], "\n  "))
}

func (d *Deployment) passwordsWith(user string) (passwords, error) {
	all, err := d.deployedPasswords()
	if err == nil && (all.of(user) == "" || !userName.MatchString(user)) {
		err = output.Errorf(output.PreconditionFailed, "the site has no user %q", user)
	}
	return all, err
}

// Renew issues the certificates of some servers and users again, or all, and deploys. It returns their files.
func (d *Deployment) Renew(ctx context.Context, owners []string) (renewed []string, err error) {
	s := d.site
	if _, err := s.signer(); err != nil {
		return nil, fmt.Errorf("%w. If another CA issues your certificates, put each key and certificate into HOST.pem, and run 'troupe deploy'", err)
	}
	if d.phase != phaseDeployed {
		return nil, errNotDeployed
	}
	for _, v := range d.reachable() {
		if !bytes.Equal(v.files[caFile], v.want[caFile]) {
			return nil, output.Errorf(output.PreconditionFailed, "%s has another %s, and might not trust the new certificates: run 'troupe deploy' first", v.Host, caFile)
		}
	}
	byOwner := s.certificateFiles()
	if len(owners) == 0 {
		owners = slices.Sorted(maps.Keys(byOwner))
	}
	for _, owner := range owners {
		if len(byOwner[owner]) == 0 {
			return nil, output.Errorf(output.PreconditionFailed, "the site has no certificate of %q", owner)
		}
		renewed = append(renewed, byOwner[owner]...)
	}
	for _, file := range renewed {
		if err := s.reissue(file); err != nil {
			return nil, err
		}
	}
	if err := d.Run(ctx); err != nil {
		return nil, err
	}
	return renewed, d.printf("Renewed %s. Give each team its bundle again: a previous certificate works until it expires.", strings.Join(renewed, ", "))
}
