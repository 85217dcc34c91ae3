package javaclient

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"troupe/actors/sys/subprocess"
)

//go:embed Load.java
var source []byte

// jvm is a running Load.java. All targets share it, so it is equally warm for each.
type jvm struct {
	child    *subprocess.Child
	commands io.Writer
	output   *os.File // standard output and standard error
	lines    *bufio.Scanner
}

func startJVM(dir, classPath string) (*jvm, error) {
	file := filepath.Join(dir, "Load.java")
	if err := os.WriteFile(file, source, 0o644); err != nil {
		return nil, err
	}
	cmd := exec.Command("java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", classPath, file)
	commands, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, writeEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer writeEnd.Close() // the child has a descriptor of its own
	cmd.Stdout = writeEnd
	cmd.Stderr = writeEnd
	child, err := subprocess.Spawn(cmd)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the Java client needs a JDK: %w", err), output.Close())
	}
	return &jvm{child: child, commands: commands, output: output, lines: bufio.NewScanner(output)}, nil
}

func (j *jvm) stop() error { return errors.Join(j.child.Kill(), j.output.Close()) }

// run spreads a workload's clients over the addresses, and returns their operations per second.
func (j *jvm) run(ctx context.Context, w Workload, duration time.Duration, addrs []string) (float64, error) {
	defer context.AfterFunc(ctx, func() { _ = j.output.SetReadDeadline(time.Now()) })() // it fails only after stop
	_, sendErr := fmt.Fprintln(j.commands, w.operation, w.clients, duration.Milliseconds(), strings.Join(addrs, " "))
	var log []string
	for j.lines.Scan() {
		if rate, found := strings.CutPrefix(j.lines.Text(), "rate "); found {
			return strconv.ParseFloat(rate, 64)
		}
		const maxLogLines = 20
		log = append(log[max(0, len(log)-maxLogLines):], j.lines.Text())
	}
	return 0, errors.Join(fmt.Errorf("the Java client has ended:\n%s", strings.Join(log, "\n")), sendErr, j.lines.Err())
}
