package site

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/quota"
	"troupe/wire"
)

// Team is a user, and what it is to get.
type Team struct {
	User        string
	Write, Read []string     // the roots of subtrees
	Quota       quota.Values // for each subtree in Write
}

// Check finds the errors that need no site.
func (t Team) Check() error {
	if !userName.MatchString(t.User) {
		return output.Usagef("the user's name is %q; want up to 64 letters, digits, dots, hyphens and underscores", t.User)
	}
	for _, path := range slices.Concat(t.Write, t.Read) {
		if !wire.ValidPath(path) {
			return output.Usagef("%q is not the path of a znode, such as /%s", path, t.User)
		}
	}
	if len(t.Quota) > 0 && (len(t.Write) == 0 || slices.ContainsFunc(t.Write, isSystemPath)) {
		return output.Usagef("--quota needs --grant, for a subtree other than / and /zookeeper")
	}
	_, err := grants.Parse(grants.Format(t.grants()))
	return output.WithCode(output.Usage, err)
}

func isSystemPath(path string) bool { return path == "/" || isWithin(path, "/zookeeper") }

func (t Team) grants() (all []grants.Grant) {
	for _, path := range t.Write {
		all = append(all, grants.Grant{Path: path, Access: grants.ReadWrite, Identity: saslID(t.User)})
	}
	for _, path := range t.Read {
		all = append(all, grants.Grant{Path: path, Access: grants.ReadOnly, Identity: saslID(t.User)})
	}
	return all
}

var errNotDeployed = output.Errorf(output.PreconditionFailed, "the site is not deployed yet: run 'troupe deploy' first")

// deployedPasswords returns the users of a site whose first deployment has ended.
func (d *Deployment) deployedPasswords() (passwords, error) {
	if d.phase != phaseDeployed {
		return nil, errNotDeployed
	}
	return d.site.passwords()
}

// AddUser adds a team, or gives an existing one more. An existing user keeps its password and its certificate.
func (d *Deployment) AddUser(ctx context.Context, t Team) error {
	s := d.site
	all, err := d.deployedPasswords()
	if err != nil {
		return err
	}
	if slices.Contains(s.config.superUsers(), t.User) || s.config.values["X509AuthenticationProvider.superUser"] == "CN="+t.User {
		return output.Errorf(output.PreconditionFailed, "%s is a super user, whom no grant confines: choose another name", t.User)
	}
	isNew := all.of(t.User) == ""
	if isNew && len(t.grants()) == 0 {
		return output.Usagef("a new user needs --grant or --read")
	}
	if certificate := bundleFile(t.User, clientCertFile); !s.has(certificate) {
		if err := s.issue(certificate, clientTemplate(t.User)); err != nil {
			return err
		}
	}
	// Without the key in zoo.cfg, the grants wait in their file for 'troupe user enable-grants'.
	if err := s.addGrants(t.grants()); err != nil {
		return err
	}
	if isNew {
		if err := s.changePasswords(passwords{currentPrefix + t.User: newPassword()}); err != nil {
			return err
		}
	}
	if err := d.apply(ctx); err != nil {
		return err
	}
	err = d.asSuperUser(ctx, func(ctx context.Context, super superSession) error { return d.createSubtrees(ctx, super, t) })
	if err == nil {
		err = d.printf("The user %s is ready. Hand over %s, whose README.md has the settings for its clients.", t.User, s.Bundle(t.User))
	}
	return errors.Join(err, d.unreachableError())
}

func (d *Deployment) createSubtrees(ctx context.Context, super superSession, t Team) error {
	config := d.site.config
	_, granted, err := d.site.grants()
	if err != nil {
		return err
	}
	for _, g := range t.grants() {
		isNew, err := super.prepareSubtree(ctx, g, granted, config.hasGrants())
		if err == nil {
			err = d.printf("%s", describeSubtree(g, isNew, config.hasGrants()))
		}
		if err != nil {
			return err
		}
	}
	if len(t.Quota) == 0 {
		return nil
	}
	for _, path := range t.Write {
		if _, _, err := quota.Set(ctx, super.API, path, t.Quota); err != nil {
			return err
		}
	}
	if !strings.EqualFold(config.values["enforceQuota"], "true") {
		return d.printf("The servers only log a team that exceeds its quota, because %s lacks enforceQuota=true.", configFile)
	}
	return nil
}

func describeSubtree(g grants.Grant, isNew, hasGrants bool) string {
	path := output.EscapeForTerminal(g.Path)
	switch {
	case isNew && hasGrants:
		return "Created " + path
	case hasGrants:
		return path + " exists, and the ACLs that its users have set still apply"
	case isNew:
		return "Created " + path + " with an ACL. Without grants, the team must set an ACL on every znode below it"
	}
	return path + " exists, and its ACL has the user. The znodes below it keep their ACLs"
}

// RemoveUser ends a team's access, and deletes the quotas of the subtrees that only it had, and if asked, those subtrees.
func (d *Deployment) RemoveUser(ctx context.Context, user string, deleteZnodes bool) error {
	s := d.site
	all, err := d.deployedPasswords()
	if err != nil {
		return err
	}
	_, granted, err := s.grants()
	if err != nil {
		return err
	}
	subtrees, isBegun := s.records.Removing[user]
	hasGrant := slices.ContainsFunc(granted, func(g grants.Grant) bool { return isGrantOf(g, user) })
	switch {
	case slices.Contains(s.config.superUsers(), user):
		return output.Errorf(output.PreconditionFailed, "%s is a super user: remove it from %s first", user, configFile)
	case all.of(user) == "" && !hasGrant && !isBegun:
		return output.Errorf(output.PreconditionFailed, "the site has no user %q", user)
	}
	for _, g := range granted {
		if isGrantOf(g, user) && g.Access == grants.ReadWrite && !isSystemPath(g.Path) && !slices.Contains(subtrees, g.Path) {
			subtrees = append(subtrees, g.Path)
		}
	}
	if err := s.noteRemoval(user, subtrees); err != nil {
		return err
	}
	if err := errors.Join(s.changePasswords(passwords{currentPrefix + user: "", oldPrefix + user: ""}), s.removeGrants(user)); err != nil {
		return err
	}
	if err := d.Run(ctx); err != nil {
		return fmt.Errorf("%w\nThe removal of %s is not complete: run this command again", err, user)
	}
	others := slices.DeleteFunc(granted, func(g grants.Grant) bool { return isGrantOf(g, user) })
	err = d.asSuperUser(ctx, func(ctx context.Context, super superSession) error {
		return d.releaseSubtrees(ctx, super, user, subtrees, others, deleteZnodes)
	})
	if err != nil {
		return err
	}
	if userName.MatchString(user) {
		if err := errors.Join(os.RemoveAll(s.Bundle(user)), os.RemoveAll(s.path(user+".auth"))); err != nil {
			return err
		}
	}
	delete(s.records.Removing, user)
	if err := s.saveRecords(); err != nil {
		return err
	}
	return d.printf("The user %s is removed.", output.EscapeForTerminal(user))
}

func (s *Site) noteRemoval(user string, subtrees []string) error {
	if s.records.Removing == nil {
		s.records.Removing = map[string][]string{}
	}
	s.records.Removing[user] = subtrees
	return s.saveRecords()
}

func (d *Deployment) releaseSubtrees(ctx context.Context, super superSession, user string, subtrees []string, others []grants.Grant,
	deleteZnodes bool,
) error {
	if len(subtrees) == 0 {
		return d.printf("The file %s gave the user no subtree to write, so no znode and no quota was deleted.", grantsFile)
	}
	for _, path := range subtrees {
		var writers []wire.ID
		if !d.site.config.hasGrants() { // the grants file then lacks the users that were added by hand
			var err error
			if writers, err = super.otherWriters(ctx, path, user); err != nil {
				return err
			}
		}
		outcome := "keeps its znodes, and has no quota"
		if sharer, isShared := sharerOf(path, others); isShared {
			outcome = fmt.Sprintf("keeps its znodes and its quota, because of the grant '%s'", sharer)
		} else if len(writers) > 0 {
			outcome = fmt.Sprintf("keeps its znodes and its quota, because its ACL lets %s:%s write", writers[0].Scheme, writers[0].ID)
		} else if err := quota.Delete(ctx, super.API, path); err != nil {
			return err
		} else if deleteZnodes {
			outcome = "is deleted"
			if err := super.deleteSubtree(ctx, path); err != nil {
				return err
			}
		}
		if err := d.printf("%s", output.EscapeForTerminal(path+" "+outcome)); err != nil {
			return err
		}
	}
	return nil
}

// sharerOf returns a grant by which somebody else may write a part of a subtree.
func sharerOf(root string, others []grants.Grant) (sharer grants.Grant, found bool) {
	for _, g := range others {
		if g.Access == grants.ReadWrite && g.Path != "/" && (isWithin(g.Path, root) || isWithin(root, g.Path)) {
			return g, true
		}
	}
	return sharer, false
}
