//go:build integration

package pages

import (
	"regexp"
	"testing"
)

var crontabLine = regexp.MustCompile(`(?m)^0 \* \* \* \* +(.*)$`)

// Each machine has troupe in another place where an installation puts it. The jobs run every minute instead of at the printed times.
func TestCron_RunsThePrintedLines(t *testing.T) {
	t.Parallel()
	line := crontabLine.FindStringSubmatch(sectionOf(t, "recipes", "## Run a command under a lock"))
	repeated := crontabLine.FindStringSubmatch(sectionOf(t, "wrapped-commands", "## Minimum hold time"))
	if line == nil || repeated == nil || line[1] != repeated[1] {
		t.Fatalf("the pages have the cron lines %q and %q, want the same", line, repeated)
	}
	s := newSite(t, "package", "local", "home")
	s.install(currentPackage(t), "package")
	s.installPrograms("local")
	s.run("package", "systemctl start troupe")
	s.run("local", "troupe start")
	s.run("home", "mkdir -p go/bin; ln -s /mnt/bin/troupe go/bin/; go/bin/troupe start")

	nightly := stepsOf(t, "backups", "## Nightly backups", 3)
	cron, timer := cutAfter(t, nightly[2], ">/dev/null\nEND")
	s.run("package", "troupe cli create /jobs first\n"+nightly[1]+substitute(t, cron, "10 3 * * *", "* * * * *"))
	for _, machine := range s.machines {
		s.run(machine, `printf '#!/bin/sh\necho done >/root/reported\n' >/usr/local/bin/report
chmod +x /usr/local/bin/report
crontab <<'END'
* * * * * `+line[1]+"\nEND")
	}
	for _, machine := range s.machines {
		s.run(machine, "PATH=$PATH:go/bin\nawait test -s reported\nawait sh -c 'troupe locks /locks/report | grep holding'")
	}
	out := s.run("package", `await troupe backup verify /var/backups/troupe
rm /etc/cron.d/troupe-backup
await fails pgrep -f '^/usr/bin/troupe backup'
rm -r /var/backups/troupe/*
`+timer+`systemd-analyze verify /etc/systemd/system/troupe-nightly.*
systemctl list-timers troupe-nightly.timer
systemctl start $(systemctl show --value -p Unit troupe-nightly.timer)
troupe backup verify /var/backups/troupe`)
	wantInOrder(t, out, "03:10:00", "recorded digest")
}
