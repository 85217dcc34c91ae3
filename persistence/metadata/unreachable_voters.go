package metadata

import (
	"path/filepath"
	"strings"

	"troupe/persistence/durable"
)

// unreachableFile is where release 0.2.0 kept Membership.AbsentVoters, one id per line.
var unreachableFile = File{Name: "unasked", description: "the voters that were unreachable at bootstrap"}

// MergeLegacyAbsentVoters moves the content of the file unasked, if there is one, into the membership file.
func MergeLegacyAbsentVoters(dataDir string, files durable.FileSystem) error {
	h := DirOf(dataDir, files)
	text, err := unreachableFile.readAdvisory(h)
	if text == "" || err != nil {
		return err
	}
	m, err := MembershipOf(dataDir, files)
	if err != nil {
		return err
	}
	m.AbsentVoters = strings.Join(strings.Fields(text), " ")
	if err := SetMembership(dataDir, files, m); err != nil {
		return err
	}
	return h.files.RemoveAll(filepath.Join(h.data, unreachableFile.Name))
}
