// Command timing runs each command that touches znodes, and each call of the Go client, on trees of several shapes. It prints
// what each one costs, so that an outlier shows. It runs on Linux:
//
//	go run ./bench/cmd/timing -binary ./troupe
package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/actors/sys/proc"
)

var (
	binary     = flag.String("binary", "troupe", "the binary of the server and the commands")
	treeFilter = flag.String("trees", "", "a regular expression that selects trees by name")
	rowFilter  = flag.String("run", "", "a regular expression that selects commands and calls")
	timeout    = flag.Duration("timeout", 10*time.Minute, "how long one command or call may take")
	call       = flag.String("call", "", "run one call in this process, as the benchmark does for each")
)

// commands are arguments of the binary. A shell runs them in this order, in the server's directory.
var commands = []string{
	"cli stat /t/0/0",
	"cli cat /t/0/0 >value",
	"cli put /t/0/0 <value",
	"cli get -x /t/0/0",
	"cli ls /t/0",
	"cli ls -R /t",
	"cli ls -R -w /t",
	"cli du /t",
	"cli find /t -name missing",
	"cli find /t -data missing",
	"cli getAllChildrenNumber /t",
	"cli setquota -n 9999999 /t",
	"cli delquota /t",
	"cli setAcl -R /t world:anyone:cdrwa",
	"cli find /locks -name missing",
	"cli setAcl -R /locks world:anyone:cdrwa",
	"locks /locks",
	"locks /semaphores",
	"locks /queue",
	"locks /t",
	"lock /t/0 -- true",
	"register /t/0 -- true",
	"mirror --once /t/0/0 mirrored",
	"mirror --once --instances --template {{.Name}} /t/0 instances",
	"export --path /t --to tree.yaml",
	"import tree.yaml --as /copy",
	"cli deleteall /copy",
	"compare $TROUPE_SERVER $TROUPE_SERVER --path /t",
	"backup zoo.cfg --to backup",
	"backup verify backup",
	"restore zoo.cfg --from backup --dry-run",
	"restore --from backup --path /t --server $TROUPE_SERVER",
	"log /t/0/0 zoo.cfg",
	"status zoo.cfg",
	"check --full zoo.cfg",
	"top --once zoo.cfg",
	"sessions zoo.cfg --owner-of /queue",
	"debug zoo.cfg --cpu-profile 0",
}

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	run := measureAll
	if *call != "" {
		run = runCall
	}
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "timing:", err)
		os.Exit(1)
	}
}

func measureAll(ctx context.Context) error {
	wantedTrees, badTrees := regexp.Compile(*treeFilter)
	wantedRows, badRows := regexp.Compile(*rowFilter)
	if err := errors.Join(badTrees, badRows); err != nil {
		return err
	}
	var failures error
	for _, t := range trees {
		if wantedTrees.MatchString(t.name) && ctx.Err() == nil {
			failures = errors.Join(failures, measureTree(ctx, t, wantedRows))
		}
	}
	return failures
}

func measureTree(ctx context.Context, t tree, wanted *regexp.Regexp) (err error) {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	s, err := startSite(ctx, t)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	fmt.Printf("\n## %s\n\n| command or call | wall s | CPU s | peak MiB | round trips | server CPU s | note |\n|---|--:|--:|--:|--:|--:|---|\n", t.name)
	for _, args := range commands {
		if wanted.MatchString(args) && ctx.Err() == nil {
			err = errors.Join(err, s.measure(ctx, args, "sh", "-c", `exec >/dev/null "$0" `+args, s.binary))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(calls)) {
		if wanted.MatchString(name) && ctx.Err() == nil {
			err = errors.Join(err, s.measure(ctx, name, self, "-call", name))
		}
	}
	return err
}

// measure runs a process, and prints its row. The note is the process's output, or why it has failed.
func (s *site) measure(ctx context.Context, name, program string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = s.server.Dir
	cmd.Env = append(os.Environ(), "TROUPE_SERVER="+s.proxy.Addr().String(), adminVariable+"="+s.adminURL, userVariable+"="+s.superUser)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	debug.FreeOSMemory() // a child's peak memory starts at this process's peak, which the next line resets
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		return err
	}
	before, err := proc.Stat(s.server.Pid())
	if err != nil {
		return err
	}
	tripsBefore, began := s.proxy.roundTrips.Load(), time.Now()
	if err := cmd.Start(); err != nil {
		return err
	}
	failure := cmd.Wait()
	wall := time.Since(began)
	after, err := proc.Stat(s.server.Pid())
	if err != nil {
		return err
	}
	note := stdout.String()
	if failure != nil {
		note = fmt.Sprintf("FAILED: %v: %.300s", cmp.Or(ctx.Err(), failure), stderr.String())
		failure = fmt.Errorf("%s: %w", name, failure)
	}
	state := cmd.ProcessState
	fmt.Printf("| %s | %.2f | %.2f | %d | %d | %.2f | %s |\n", name, wall.Seconds(), (state.UserTime() + state.SystemTime()).Seconds(),
		state.SysUsage().(*syscall.Rusage).Maxrss>>10, s.proxy.roundTrips.Load()-tripsBefore, after.CPUTime()-before.CPUTime(),
		strings.Join(strings.Fields(note), " "))
	return failure
}
