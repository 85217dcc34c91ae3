//go:build linux

package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// dockerTimeout is generous, since the machine may be busy.
const dockerTimeout = 5 * time.Minute

// dockerEngine is a private Docker Engine that has the release's image. The script e2e/engine runs it.
type dockerEngine struct{ script, state, image string }

func startDockerEngine(t *testing.T) *dockerEngine {
	t.Helper()
	if os.Getenv("TROUPE_LONG") == "" {
		t.Skip("the test installs and starts a Docker Engine: set TROUPE_LONG=1, and run it as root")
	}
	archive := released(t, "*-image-*.tar")
	script, err := filepath.Abs("e2e/engine")
	if err != nil {
		t.Fatal(err)
	}
	e := &dockerEngine{script: script, state: t.TempDir()}
	// The pipe also closes if the test is killed.
	reaper := exec.Command("sh", "-c", `cat; exec "$0" down "$1"`, e.script, e.state)
	reaper.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	alive, err := reaper.StdinPipe()
	if err == nil {
		err = reaper.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		alive.Close()
		if err := reaper.Wait(); err != nil {
			t.Errorf("stopping the engine: %v", err)
		}
	})
	output(t, exec.Command(e.script, "up", e.state))
	e.image = strings.TrimPrefix(output(t, exec.Command(e.script, "exec", e.state, "docker", "load", "-qi", archive)), "Loaded image: ")
	return e
}

// processDir returns the directory in /proc of a process on the engine's host.
func (e *dockerEngine) processDir(t *testing.T, pid string) string {
	return filepath.Join("/proc", strings.TrimSpace(mustRead(t, e.state, "pid")), "root", "proc", pid)
}

// dockerUser runs commands in a directory on the engine's host.
type dockerUser struct {
	*testing.T
	engine *dockerEngine
	dir    string
}

// test runs a parallel subtest. Its name is also that of its directory and of its Compose project.
func (e *dockerEngine) test(t *testing.T, name string, run func(u *dockerUser)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		u := &dockerUser{T: t, engine: e, dir: filepath.Join(e.state, name)}
		if err := os.Mkdir(u.dir, 0o755); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if t.Failed() {
				logs, _ := u.try("docker ps -a; docker compose logs --tail 30")
				t.Log(logs)
			}
			if _, err := os.Stat(filepath.Join(u.dir, "compose.yaml")); err == nil {
				u.run("docker compose --profile '*' down --timeout 0")
			}
		})
		run(u)
	})
}

// try runs a script, in which $IMAGE is the image, and returns its standard output and error.
func (u *dockerUser) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), dockerTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, u.engine.script, "exec", u.engine.state, "env", "IMAGE="+u.engine.image, "bash", "-euc", script)
	cmd.Dir, cmd.WaitDelay = u.dir, time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs a script that must succeed, and whose output must contain all of want.
func (u *dockerUser) run(script string, want ...string) string {
	u.Helper()
	out, err := u.try(script)
	if err != nil {
		u.Fatalf("%s\n%v\n%s", script, err, out)
	}
	for _, text := range want {
		if !strings.Contains(out, text) {
			u.Fatalf("%s\nprinted\n%s\nwant %q", script, out, text)
		}
	}
	return out
}

// await repeats a script until it succeeds, and its output contains want.
func (u *dockerUser) await(script, want string) {
	u.Helper()
	for deadline := time.Now().Add(dockerTimeout); ; time.Sleep(200 * time.Millisecond) {
		out, err := u.try(script)
		if err == nil && strings.Contains(out, want) {
			return
		}
		if time.Now().After(deadline) {
			u.Fatalf("%s\n%v\n%s\nwant %q", script, err, out, want)
		}
	}
}

func (u *dockerUser) write(name, text string) {
	u.Helper()
	if err := os.WriteFile(filepath.Join(u.dir, name), []byte(text), 0o644); err != nil {
		u.Fatal(err)
	}
}

// service writes a Compose file with the service zk, whose settings are in YAML's flow style. It may mount the volumes
// first and second.
func (u *dockerUser) service(settings string) {
	u.Helper()
	u.write("compose.yaml", "services: {zk: {image: $IMAGE, "+settings+"}}\nvolumes: {first: {}, second: {}}\n")
}

// up starts or recreates the service zk, and waits until it serves.
func (u *dockerUser) up() {
	u.Helper()
	u.run("docker compose up -d")
	u.await("docker compose exec zk zkServer.sh status", "Mode: standalone")
}

// refused checks that the service zk exits, and says why.
func (u *dockerUser) refused(why string) {
	u.Helper()
	u.run("! docker compose up --exit-code-from zk", why)
}

// printed returns the block of shell commands in the manual's page on Docker that contains a text.
func (u *dockerUser) printed(text string) string {
	u.Helper()
	return u.printedIn("docker.md", text)
}

// printedIn is like printed, for any page.
func (u *dockerUser) printedIn(file, text string) string {
	u.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", manualDir, file))
	if err != nil {
		u.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	u.Fatalf("%s has no commands with %q", file, text)
	return ""
}
