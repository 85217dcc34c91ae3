//go:build integration

package recipes

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

func (p *process) expectTimes(text string, want int) {
	p.t.Helper()
	if got := strings.Count(p.output.String(), text); got != want {
		p.t.Errorf("the output has %q %d times, want %d", text, got, want)
	}
}

func TestMirror_DeletedFileComesBackWithItsAttributes(t *testing.T) {
	t.Parallel()
	server := serverWithConfig(t)
	for name, prepare := range map[string]func(file string) error{
		"a secret":      func(file string) error { return os.Chmod(file, 0o600) },
		"another owner": func(file string) error { return errors.Join(os.Chmod(file, 0o440), os.Chown(file, 60001, 60002)) },
		"an ACL": func(file string) error {
			return errors.Join(syscall.Setxattr(file, "user.origin", []byte("ops"), 0), syscall.Setxattr(file, "system.posix_acl_access", readerACL(), 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := fileWith(t, "old")
			mirror := troupe(t, server, "mirror", "/config", file, "--", "echo", "reloaded")
			mirror.line("reloaded")
			servertest.RequireDependency(t, prepare(file)) // just before the deletion, so that no recheck has seen it
			before, _ := attributesOf(t, file)
			require.NoError(t, os.Remove(file))
			mirror.line("troupe mirror: " + file + " was deleted")
			expectFile(t, file, "new")
			if after, _ := attributesOf(t, file); after != before {
				t.Errorf("before: %s\nafter: %s", before, after)
			}
		})
	}
}

func TestMirror_DeletedFileIsNotOpenedToAnotherGroup(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	file := fileWith(t, "old")
	mirror := start(t, exec.Command("setpriv", "--bounding-set=-all", "--inh-caps=-all",
		servertest.TroupeBinary(t), "mirror", "--server", serverWithConfig(t), "/config", file, "--", "echo", "reloaded"))
	mirror.line("reloaded")
	servertest.RequireDependency(t, errors.Join(os.Chmod(file, 0o640), os.Chown(file, -1, 60002)))
	require.NoError(t, os.Remove(file))
	mirror.line("troupe mirror: " + file + " comes back without its group")
	awaitFile(t, file, "new")
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the file is %v (%v), want the mode 0600", info, err)
	}
}

func TestMirror_ReportsAReplacementWithOtherPermissions(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	file, edited := fileWith(t, "old"), fileWith(t, "edited")
	require.NoError(t, errors.Join(os.Chmod(file, 0o600), os.Chmod(edited, 0o644)))
	mirror := troupe(t, serverWithConfig(t), "mirror", "/config", file, "--", "echo", "reloaded")
	mirror.line("reloaded")
	require.NoError(t, os.Rename(edited, file))
	mirror.line("troupe mirror: another program has replaced " + file + ", which now keeps the mode 0644")
	awaitFile(t, file, "new")
}

func TestMirror_ReportsAnUndoAndBacksOffFromAProgramThatInsists(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := serverWithConfig(t)
	file := fileWith(t, "old")
	mirror := troupe(t, server, "mirror", "/config", file, "--", "sh", "-c", `echo "reload $(cat "$0")"; echo "# generated" >>"$0"`, file)
	mirror.line("troupe mirror: " + file + " was changed by another program")
	mirror.line("troupe mirror: another program keeps changing the file")
	observe(t, server).set("/config", "newer")
	mirror.line("reload newer")
}

func TestMirror_StopLetsTheReloadFinish(t *testing.T) {
	t.Parallel()
	server := serverWithConfig(t)
	// stopDuringReload signals the process group of a mirror whose reload command waits for the returned file.
	stopDuringReload := func(t *testing.T, file string) (mirror *process, proceed string) {
		proceed = filepath.Join(t.TempDir(), "proceed")
		mirror = troupe(t, server, "mirror", "--reload-timeout=0", "/config", file, "--",
			"sh", "-c", `echo stopped; until [ -e "$0" ] || [ ! -d "${0%/*}" ]; do sleep 0.05; done; echo started`, proceed)
		mirror.line("stopped")
		require.NoError(t, syscall.Kill(-mirror.cmd.Process.Pid, syscall.SIGTERM))
		mirror.line("troupe mirror: waiting up to")
		return mirror, proceed
	}
	t.Run("it finishes", func(t *testing.T) {
		file := fileWith(t, "old")
		mirror, proceed := stopDuringReload(t, file)
		require.NoError(t, os.WriteFile(proceed, nil, 0o600))
		mirror.expectExit(0, "started")
		troupe(t, server, "mirror", "--once", "/config", file, "--", "false").expectExit(0, "") // no reload is pending
	})
	t.Run("it hangs", func(t *testing.T) {
		servertest.SkipUnlessLong(t)
		file := fileWith(t, "old")
		mirror, _ := stopDuringReload(t, file)
		mirror.expectExit(0, "after the signal to stop")
		troupe(t, server, "mirror", "--once", "/config", file, "--", "echo", "reloaded").expectExit(0, "reloaded")
	})
}

func TestMirror_CheckCanExecuteAFileWithTheSameSuffix(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	const script = "#!/bin/sh\necho \"checked as $0.\"\n"
	observe(t, server).create("/script", script)
	for _, name := range []string{"job.test.sh", strings.Repeat("é", 115) + ".test.sh"} {
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, nil, 0o755))
		troupe(t, server, "mirror", "--once", "--check", `"$1"`, "/script", file).expectExit(0, ".test.sh.\n")
		expectFile(t, file, script)
	}
}

func TestMirror_RefusesTargetsThatAreNotRegularFiles(t *testing.T) {
	t.Parallel()
	server, dir := serverWithConfig(t), t.TempDir()
	fifo, link := filepath.Join(dir, "fifo"), filepath.Join(dir, "link")
	require.NoError(t, errors.Join(syscall.Mkfifo(fifo, 0o600), os.Symlink("/dev/stdout", link)))
	for _, target := range []string{"/dev/stdout", "/dev/fd/3", "/proc/self/fd/1", link, fifo} {
		log := fileWith(t, "earlier lines\n")
		start(t, exec.Command("sh", "-c", `exec "$@" >>"$0" 3>>"$0"`, log,
			servertest.TroupeBinary(t), "mirror", "--server", server, "--once", "/config", target)).expectExit(1, "is not a regular file")
		expectFile(t, log, "earlier lines\n")
	}
}

func TestMirror_RepeatedFailureIsPrintedOnce(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := serverWithConfig(t)
	t.Run("a reload", func(t *testing.T) {
		t.Parallel()
		file := fileWith(t, "old")
		mirror := troupe(t, server, "mirror", "/config", file, "--",
			"sh", "-c", `echo >>"$0"; [ "$(wc -l <"$0")" = 3 ] || { echo complaint; echo complaint >&2; exit 1; }`, file+".attempts")
		mirror.line("troupe mirror: " + file + " is current again")
		mirror.expectTimes("complaint", 2)
		mirror.expectTimes("has failed", 1)
	})
	t.Run("an instance", func(t *testing.T) {
		t.Parallel()
		o, file := observe(t, server), fileWith(t, "")
		o.create("/web", "")
		o.create("/web/bad", "two\nlines")
		mirror := troupe(t, server, "mirror", "--instances", "/web", file, "--", "cat", file)
		mirror.line("troupe mirror: leaving out")
		o.create("/web/good", "")
		mirror.line("good")
		mirror.expectTimes("leaving out", 1)
	})
}

func TestMirror_ReloadThatPromptsFailsAtOnce(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "bash", "--norc", "-i")
	term.press("troupe cli create /config new; troupe mirror --once --reload-timeout=0 /config "+filepath.Join(t.TempDir(), "file")+
		" -- sh -c 'read password </dev/tty'\n", "the reload command sh has failed: exit status")
}
