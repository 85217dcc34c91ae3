package members

import (
	"errors"
	"fmt"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/resolver"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/persistence/metadata"
)

// SourceReport is what 'troupe check' says about the source of the membership.
type SourceReport struct {
	Source   health.MembershipSource // "" if the data do not tell
	InEffect string                  // the voters, if a reconfiguration has set them
	Warnings []string
}

// CheckSource compares the file of an ensemble's member with its verified data.
func CheckSource(cfg *config.Config, data logreplay.VerifyResult) (r SourceReport, err error) {
	if cfg.Gather.Enabled() {
		r.Source = health.SourceAutopilot
		names := resolver.New(resolver.Options{NameServer: cfg.Gather.DNS})
		defer names.Close()
		stored, err := metadata.MembershipOf(cfg.DataDir, nil)
		start := membership.Start{Last: cfg.List(), Held: serversAt(strings.Fields(stored.HeldAddresses)...),
			Self: cfg.MyID, SelfManaged: true, File: cfg.List()}
		if holdAtStart(start, cfg, names) != nil {
			r.Warnings = []string{errSelfManagedDialHeld.Error()}
		}
		return r, err
	}
	f := membership.Facts{Self: cfg.MyID, File: cfg.List(), Logged: data.Membership, Version: data.MembershipVersion}
	isKnown := len(data.NotVerified) == 0
	if !isKnown { // the tree was not loaded
		record, unreadable := metadata.BaselineOf(cfg.DataDir, nil)
		f.Logged, err = membership.Parse(record.Logged)
		if err = errors.Join(unreadable, err); err != nil {
			return r, err
		}
		f.Version = record.Version
		isKnown = record != metadata.Baseline{}
	}
	switch {
	case f.Version != 0:
		r.Source = health.SourceReconfig
		r.InEffect = f.Logged.QuorumConfig().Describe()
	case isKnown:
		r.Source = health.SourceFiles
	}
	if f.Baseline, err = baselineAtStart(f, cfg.DataDir, nil); err != nil {
		return r, err
	}
	start := membership.Start{Facts: f}
	stored, unreadable := metadata.MembershipOf(cfg.DataDir, nil)
	start.Last, start.LastFile, err = parseLastLines(stored)
	if err = errors.Join(unreadable, err); err != nil {
		return r, err
	}
	names := resolver.New(resolver.Options{NameServer: cfg.Gather.DNS})
	defer names.Close()
	condition := ""
	if !isKnown { // releases up to 0.8.0 record the members outside the tree, but not their source
		start.Logged = start.Last
		condition = "if a command or a reconfig has stored the membership, which --full shows, "
	}
	if holdAtStart(start, cfg, names) != nil {
		lines := strings.Join(membership.FormatLines(start.Logged.Servers), ", ")
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s%v. The stored members are %s", condition, errDialHeld, lines))
	}
	if changed := f.Baseline.DescribeChangedIDs(f.Self, f.File); changed != "" {
		r.Warnings = append(r.Warnings, changed)
	}
	if keys := f.IgnoredEdits(); len(keys) > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the edit of %s has no effect, because a command or a reconfig has stored the membership: "+
			"make the change with 'troupe ensemble add', 'remove' or 'replace', or undo the edit", strings.Join(keys, ", ")))
	} else if growth := f.DescribeIgnoredGrowth(); growth != "" {
		r.Warnings = append(r.Warnings, growth)
	}
	return r, nil
}
