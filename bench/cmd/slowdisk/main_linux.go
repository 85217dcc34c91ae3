// Command slowdisk runs "troupe bench writers" on simulated disks, on which every write takes a fixed time:
//
//	go run ./bench/cmd/slowdisk 8ms troupe bench writers
//
// It mounts the disks, runs the command with --disks appended, and removes them. It needs root, FUSE, loop devices, and
// the programs of e2fsprogs and util-linux.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	count := flag.Int("disks", 3, "the number of disks")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: slowdisk [-disks N] LATENCY COMMAND...")
		flag.PrintDefaults()
	}
	flag.Parse()
	latency, err := time.ParseDuration(flag.Arg(0))
	if err != nil || latency < 0 || *count < 1 || flag.NArg() < 2 {
		flag.Usage()
		os.Exit(2)
	}
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err = run(ctx, *count, latency, flag.Args()[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "slowdisk:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, count int, latency time.Duration, command []string) (err error) {
	var dirs []string
	for range count {
		d := new(disk)
		defer func() { err = errors.Join(err, d.remove()) }()
		if err := d.mount(latency); err != nil {
			return err
		}
		dirs = append(dirs, d.dir)
	}
	cmd := exec.CommandContext(ctx, command[0], append(command[1:], "--disks", strings.Join(dirs, ","))...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it has servers to stop
	return cmd.Run()
}
