//go:build integration

package pages

import (
	"regexp"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// wantInOrder checks that the output has all of these texts, in their order.
func wantInOrder(t *testing.T, out string, want ...string) {
	t.Helper()
	rest := out
	for _, w := range want {
		_, behind, found := strings.Cut(rest, w)
		if !found {
			t.Fatalf("there is no %q, or not in this order %q, in:\n%s", w, want, out)
		}
		rest = behind
	}
}

// plain starts a server without TLS or authentication, like the Debian package's default, and creates one znode.
const plain = `printf 'dataDir=/var/lib/troupe\nclientPort=2181\nclientPortAddress=127.0.0.1\n' > zoo.cfg
troupe start zoo.cfg
troupe cli create /jobs first
`

const sshToThisMachine = "#!/bin/sh\nshift\nexec sh -c \"$*\"\n"

func TestRestore_DocumentedRestoreBringsBackADeletedZnode(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	out := carryOut(t, plain+`troupe backup zoo.cfg --to /var/backups/troupe
troupe cli delete /jobs
`+withoutSystemd.Replace(substitute(t, commandsOf(t, "restore", "## Restore an ensemble"), "$(troupe deploy --hosts)", "zk1"))+`
troupe cli get /jobs
`+commandsOf(t, "troubleshooting", "## Who deleted my znode?"), map[string]string{"ssh": sshToThisMachine})
	wantInOrder(t, out, "data at zxid", "delete /jobs", "STOPPED", "STARTED", "get /jobs", "first")
}

func TestBackups_DocumentedListAndVerifyWork(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	out := carryOut(t, plain+"troupe backup zoo.cfg --to /var/backups/troupe\n"+commandsOf(t, "backups", "## List and verify"), nil)
	wantInOrder(t, out, "recorded digest")
}

func TestSubtrees_DocumentedUndoAndImportWork(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	out := carryOut(t, plain+`
troupe cli create -p /app/config kept
troupe cli deleteall /app
{
`+commandsOf(t, "subtrees", "## Undo a change")+`
} | tee printed
tail -1 printed | sh | tail -1 | sh
`+commandsOf(t, "subtrees", "## Export and import")+`
troupe cli get /copy/config
`, nil)
	wantInOrder(t, out, "To undo the deletion of /app", "Applied: 2 created", "app.yaml has 2 znodes", "Dry run", "Applied: 2 created", "kept")
}

func TestTroubleshooting_DocumentedCommandsReportAHealthyServer(t *testing.T) {
	t.Parallel()
	out := carryOut(t, plain+commandsOf(t, "troubleshooting", "# Troubleshooting"), nil)
	wantInOrder(t, out, "Mode: standalone", "[+] leader: ok", "ready", "A server would start with it.")
}

func TestTroubleshooting_FilesDocumentedAsDeletableAreSafeToDelete(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	rows := regexp.MustCompile("(?m)^\\| (`.*`) \\|").FindAllStringSubmatch(sectionOf(t, "troubleshooting", "## The disk is full"), -1)
	if len(rows) < 3 {
		t.Fatalf("found %d table rows, want at least 3", len(rows))
	}
	var files []string
	for _, row := range rows {
		files = append(files, strings.Split(strings.Trim(row[1], "`"), "`, `")...)
	}
	out := carryOut(t, plain+`
clean() {
	troupe stop zoo.cfg
	cd /var/lib/troupe
	touch troupe_server-2026-03-01T00-00-00.000.log.gz zookeeper_audit-2026-03-01T00-00-00.000.log.gz
	for file in `+strings.Join(files, " ")+`; do
		[ ! -e "$file" ] || rm -r $file
	done
	cd /etc/troupe
	troupe start zoo.cfg
	troupe cli get /jobs
}
troupe stop zoo.cfg
troupe export zoo.cfg --to /var/lib/old
rm -r /var/lib/troupe
mv /var/lib/old /var/lib/troupe
troupe start zoo.cfg                          # takes over the data of Apache ZooKeeper
troupe backup zoo.cfg --to /var/backups/troupe
cp -r /var/lib/troupe/version-2 /var/lib/old
clean
troupe stop zoo.cfg
mv /var/lib/old /var/lib/troupe/version-2
troupe restore zoo.cfg --from /var/backups/troupe --replace
clean
ls /var/lib/troupe
`, nil)
	wantInOrder(t, out, "+ rm -r version-2/\n", "first", "+ rm -r troupe_server-", "+ rm -r zookeeper_audit-", "+ rm -r troupe.before-",
		"+ rm -r version-2.before-", "first")
}
