// Command figures measures every published figure, and writes the tables and charts of the README and the manual from
// the results. Run it as root in the repository's top directory, on an idle machine:
//
//	go run ./bench/cmd/figures all           measure everything
//	go run ./bench/cmd/figures readme        measure the README's table
//	go run ./bench/cmd/figures sweep idle    measure some parts
//	go run ./bench/cmd/figures               only write the tables and charts
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"troupe/bench/internal/runner"
	"troupe/bench/tests/servertest"
)

const slowdiskPackage = "./bench/cmd/slowdisk"

type options struct {
	binary, classPath, etcd string
	smokeDir                string
}

func main() {
	var o options
	flag.StringVar(&o.binary, "binary", "", "the troupe binary to measure; by default, one is built like a release")
	flag.StringVar(&o.classPath, "classpath", "", "ZooKeeper's class path; by default, Maven fetches "+servertest.NewestApacheVersion)
	flag.StringVar(&o.etcd, "etcd", "", "the etcd binary to measure; by default, "+etcdVersion+" is built")
	flag.StringVar(&o.smokeDir, "smoke", "",
		"only check that the parts work: tiny runs, with ZooKeeper and etcd only if their flags are set, and all output in this `directory`")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: figures [flags] [all | readme | PART...]")
		flag.PrintDefaults()
		for _, p := range parts {
			if by := p.measuredBy(); by.name != p.name {
				fmt.Fprintf(os.Stderr, "%-15s is measured with %s\n", p.name, by.name)
				continue
			}
			fmt.Fprintf(os.Stderr, "%-15s about %d min  %s\n", p.name, p.minutes, p.commandLine(options{}))
		}
	}
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.run(ctx, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "figures:", err)
		os.Exit(1)
	}
}

func (o options) isSmoke() bool { return o.smokeDir != "" }

func (o options) run(ctx context.Context, names []string) (err error) {
	selected, err := selectParts(names)
	if err != nil {
		return err
	}
	if err := o.publish(); err != nil || len(selected) == 0 {
		return err
	}
	work, err := os.MkdirTemp("", "troupe-figures-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	if o.binary == "" {
		// Go would stamp the binary as modified once a result is written. The benchmark looks the commit up itself.
		o.binary = filepath.Join(work, "troupe")
		if err := execute(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-pgo=cmd/troupe/cpu.pgo", "-o", o.binary, "./cmd/troupe"); err != nil {
			return err
		}
	}
	if o.classPath == "" && slices.ContainsFunc(selected, o.measuresZooKeeper) {
		o.classPath, err = servertest.ResolveClassPath(ctx, work, servertest.NewestApacheVersion)
		if err != nil {
			return err
		}
	}
	if slices.ContainsFunc(selected, o.measuresEtcd) {
		path := work + string(filepath.ListSeparator) + os.Getenv("PATH") // where the benchmark looks for etcd
		if err := errors.Join(installEtcd(ctx, o.etcd, work), os.Setenv("PATH", path)); err != nil {
			return err
		}
	}
	for _, p := range selected { // a part that fails keeps its old results, and does not cost the others
		if failed := o.measure(ctx, p, work); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", p.name, failed))
		}
	}
	return errors.Join(err, o.publish())
}

// measure runs one part, and replaces its result file.
func (o options) measure(ctx context.Context, p part, work string) error {
	file := filepath.Join(work, p.name+".json")
	command := slices.Concat([]string{o.binary}, p.arguments(o), []string{"--json", file, "--classpath", o.classPath})
	if o.usesSlowDisks(p) {
		slowdisk := filepath.Join(work, "slowdisk") // "go run" would not pass a signal on
		if err := execute(ctx, "go", "build", "-o", slowdisk, slowdiskPackage); err != nil {
			return err
		}
		command = append([]string{slowdisk, p.slowDisks}, command...)
	}
	if err := execute(ctx, command[0], command[1:]...); err != nil {
		return err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var header struct{ Command json.RawMessage }
	if err := json.Unmarshal(text, &header); err != nil || header.Command == nil {
		return errors.Join(errors.New("the results name no command"), err)
	}
	withoutLocalPaths := fmt.Appendf(nil, "%q", p.commandLine(o))
	text = bytes.Replace(text, header.Command, withoutLocalPaths, 1)
	if !p.alsoTLS {
		return writeFile(o.results().file(p.name), text)
	}
	plaintext, withTLS, err := splitByTLS(text)
	if err != nil {
		return err
	}
	return errors.Join(writeFile(o.results().file(p.name), plaintext), writeFile(o.results().file(p.name+runner.TLSSuffix), withTLS))
}

func (o options) results() results { return results(filepath.Join(o.smokeDir, resultsDir)) }

// publish writes the pages and the charts.
func (o options) publish() error {
	files, err := generate(".", o.results())
	for name, content := range files {
		err = errors.Join(err, writeFile(filepath.Join(o.smokeDir, name), content))
	}
	return err
}

func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o644)
}

func execute(ctx context.Context, program string, args ...string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it has servers to stop
	return cmd.Run()
}
