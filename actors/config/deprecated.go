package config

import (
	"slices"

	"troupe/wire/peermsg"
)

// Members returns all servers with their roles, sorted by id.
//
// Deprecated: Use Servers and Voters.
func (c Config) Members() []peermsg.Member {
	var members []peermsg.Member
	voters := c.List().Voters()
	for _, s := range c.List().SortedByID() {
		members = append(members, peermsg.Member{ID: s.ID, Voter: slices.Contains(voters, s.ID)})
	}
	return members
}

// LintWarnings returns the warnings that only 'troupe check' prints.
//
// Deprecated: Use Loader.LintWarnings.
func LintWarnings(path string) []Warning { return Loader{}.LintWarnings(path) }

// LintWarningsWithoutUpgradeNotes is LintWarnings for data that no earlier release wrote.
//
// Deprecated: Use Loader.LintWarningsWithoutUpgradeNotes.
func LintWarningsWithoutUpgradeNotes(path string) []Warning {
	return Loader{}.LintWarningsWithoutUpgradeNotes(path)
}

// PendingMyID stands in for a missing myid file.
//
// Deprecated: Use Loader.PendingMyID.
var PendingMyID string
