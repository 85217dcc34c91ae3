package site

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// Access is what a user keeps once the servers enforce grants.
type Access struct {
	User    string   `json:"user"`
	IsSuper bool     `json:"super,omitempty"`
	Grants  []string `json:"grants"`
}

// AccessUnderGrants prints and returns what the grants file leaves each SASL user. It creates that file if it is missing.
func (d *Deployment) AccessUnderGrants() (all []Access, err error) {
	s := d.site
	users, err := d.deployedPasswords()
	if err != nil {
		return nil, err
	}
	if err := s.addGrants(nil); err != nil {
		return nil, err
	}
	_, granted, err := s.grants()
	if err != nil {
		return nil, err
	}
	var text strings.Builder
	for _, user := range users.users() {
		a := Access{User: user, IsSuper: slices.Contains(s.config.superUsers(), user), Grants: []string{}}
		for _, g := range granted {
			if isGrantOf(g, user) {
				a.Grants = append(a.Grants, fmt.Sprintf("%s (%s)", g.Path, g.Access))
			}
		}
		outcome := "loses all access"
		if a.IsSuper {
			outcome = "is a super user, and keeps all access"
		} else if len(a.Grants) > 0 {
			outcome = "loses access to everything but " + strings.Join(a.Grants, ", ")
		}
		fmt.Fprintln(&text, output.EscapeForTerminal(user+" "+outcome))
		all = append(all, a)
	}
	return all, d.printf("%sAny other identity, such as a Kerberos principal, keeps only what %s gives it.", &text, s.path(grantsFile))
}

// EnableGrants makes the servers enforce the grants file, with a rolling restart.
func (d *Deployment) EnableGrants(ctx context.Context) error {
	s := d.site
	if !s.config.hasGrants() {
		text, err := s.readText(configFile)
		if err != nil {
			return err
		}
		text = fmt.Sprintf("%s\n\n# every client is confined to its grants\n%s=%s/%s\n", strings.TrimRight(text, "\r\n"), grantsKey, serverDir, grantsFile)
		if err := s.write(configFile, text); err != nil {
			return err
		}
		if err := s.loadConfig(); err != nil {
			return err
		}
	}
	s.records.GrantsConfirmed = true
	if err := s.saveRecords(); err != nil {
		return err
	}
	if err := d.Run(ctx); err != nil {
		return err
	}
	return d.printf("The running servers enforce the grants.")
}
