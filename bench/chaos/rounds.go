package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/bench/internal/report"
)

// ErrNotPassed is the command's error after any verdict but PASSED. It must not be printed, so that the verdict stays the last line.
var ErrNotPassed = errors.New("the run has not passed")

// The names of the files that remain of a run without a violation. A user may interrupt a run because it is stuck, so
// the logs of such a run are kept.
var (
	filesOfPassedRun      = []string{"report.txt", "report.json", "report.html"}
	filesOfInterruptedRun = []string{"server.log"}
)

// series is all runs of one command.
type series struct {
	targets    []string
	rounds     int
	keep       bool // keep all files of every run
	printsJSON bool
	extension  Extension // nil in troupe chaos
}

// seriesResult is the output of --json.
type seriesResult struct {
	Error   string      `json:"error,omitempty"`
	Code    string      `json:"code,omitempty"`
	Verdict string      `json:"verdict"`
	Doubts  []string    `json:"doubts"`
	Dir     string      `json:"dir"`
	Runs    []runResult `json:"runs"`

	comparison RunComparison
}

func (r seriesResult) print(w io.Writer, total outcome) error {
	r.Verdict = total.verdict()
	r.Doubts = append([]string{}, total.doubts...)
	switch {
	case total.hasFailed():
		r.Code = "Failed"
	case total.interrupted:
		r.Code = "Interrupted"
	default:
		return report.PrintJSON(w, true, r)
	}
	r.Error = r.Verdict
	return report.PrintJSON(w, false, r)
}

// runResult is the beginning of a run's report.json, and the directory of that file.
type runResult struct {
	Header
	Dir string `json:"dir"`
}

// check returns what is wrong with the command line on any machine.
func (s series) check(cmd *cobra.Command, o Options) error {
	if s.rounds < 1 || len(s.targets) == 0 {
		return errors.New("nothing to run: --rounds must be at least 1, and --target must not be empty")
	}
	for i := range s.targets {
		run, err := s.optionsOfRun(cmd, o, i, (*Options).checkFaultOptions)
		if err != nil {
			return err
		}
		if err := run.check(); err != nil {
			return err
		}
	}
	return nil
}

// run performs the runs, and prints their reports and one verdict.
func (s series) run(cmd *cobra.Command, o Options) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := o.resolvePaths(); err != nil {
		return err
	}
	o.Progress = cmd.ErrOrStderr()
	out := cmd.OutOrStdout()
	if s.printsJSON {
		out = cmd.ErrOrStderr()
	}
	var total outcome
	result := seriesResult{Dir: o.Dir, Runs: []runResult{}}
	for i := 0; i < s.rounds*len(s.targets) && !total.interrupted; i++ {
		run, err := s.optionsOfRun(cmd, o, i, (*Options).CheckInjectable)
		if err != nil {
			return err
		}
		found, err := s.runOnce(ctx, run, out, &result)
		// An error may be due to what is left out.
		if err := errors.Join(err, run.LeftOut.write(o.Progress)); err != nil {
			return err
		}
		total.add(found)
	}
	if len(result.comparison.Reports) > 1 {
		if err := result.comparison.Write(out); err != nil {
			return err
		}
	}
	// Scripts take the directory from the first of these lines, or from the end of the last one.
	if _, err := fmt.Fprintf(out, "\nAll of it is in %s\n%s; see %[1]s\n", o.Dir, total.verdict()); err != nil {
		return err
	}
	if s.printsJSON {
		if err := result.print(cmd.OutOrStdout(), total); err != nil {
			return err
		}
	}
	if total.hasFailed() || total.interrupted {
		return ErrNotPassed
	}
	return nil
}

// runOnce performs one run, and saves and prints its report.
func (s series) runOnce(ctx context.Context, o Options, out io.Writer, result *seriesResult) (outcome, error) {
	began := time.Now()
	r, err := o.runWorkload(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return outcome{interrupted: true}, s.prune(o.Dir, slices.Concat(filesOfInterruptedRun, o.Logs))
	case err != nil:
		return outcome{}, err
	}
	if requests, is := r.(*Report); is {
		result.comparison.Reports = append(result.comparison.Reports, requests)
	}
	d := r.Document()
	o.noteUnusedFaults(d)
	o.fillHeader(ctx, d, time.Since(began))
	result.Runs = append(result.Runs, runResult{Header: *d.Header, Dir: o.Dir})
	found := d.outcome()
	if err := errors.Join(r.Save(o.Dir), d.writeForTerminal(out)); err != nil || found.hasFailed() {
		return found, err
	}
	return found, s.prune(o.Dir, filesOfPassedRun)
}

// resolvePaths makes the binary's path and the class path absolute, and replaces Dir with a new directory in it.
func (o *Options) resolvePaths() (err error) {
	o.Binary, err = binaryPath(o.Binary)
	if err != nil {
		return err
	}
	entries := filepath.SplitList(o.ClassPath)
	for i, entry := range entries {
		if entries[i], err = filepath.Abs(entry); err != nil {
			return err
		}
	}
	o.ClassPath = strings.Join(entries, string(filepath.ListSeparator))
	if o.Dir != "" {
		if err := os.MkdirAll(o.Dir, 0o755); err != nil {
			return err
		}
	}
	o.Dir, err = os.MkdirTemp(o.Dir, "troupe-chaos-")
	if err != nil {
		return err
	}
	o.Dir, err = filepath.Abs(o.Dir)
	return err
}

// optionsOfRun returns the options of the i-th run. The targets take turns.
func (s series) optionsOfRun(cmd *cobra.Command, o Options, i int, checkFault func(*Options, Fault) error) (_ Options, err error) {
	o.Target = s.targets[i%len(s.targets)]
	o.Seed += uint64(i / len(s.targets))
	if s.extension != nil {
		if o.runner, err = s.extension.NewRunner(&o, cmd.Flags().Changed); err != nil {
			return o, err
		}
	}
	o.repeatFlags = flagsToRepeat(cmd.Flags())
	o.LeftOut = &omissions{}
	if o.noPrivateNetwork != nil {
		o.LeftOut.Add("--network lan", fmt.Errorf("the servers are connected through proxies: %w", o.noPrivateNetwork))
	}
	o.Faults, err = o.injectableFaults(checkFault)
	if s.rounds*len(s.targets) > 1 {
		o.Dir = filepath.Join(o.Dir, fmt.Sprintf("%s-%d", o.Target, o.Seed))
	}
	return o, err
}

// runWorkload performs one run.
func (o Options) runWorkload(ctx context.Context) (r RunReport, err error) {
	if o.runner != nil {
		r, err = o.runner.Run(ctx, o)
	} else {
		r, err = Run(ctx, o)
	}
	repeat := ""
	if o.EndsByClock {
		repeat = ". To repeat it: " + o.repeatCommand(0)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; the files of the run are in %s%s", err, o.Dir, repeat)
	}
	return r, nil
}

// prune removes everything below a run's directory except the files with the given names.
func (s series) prune(dir string, kept []string) error {
	if s.keep {
		return nil
	}
	_, err := removeAllExcept(dir, kept)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a run may be interrupted before it has a directory
		return fmt.Errorf("remove the run's files: %w", err)
	}
	return nil
}

// removeAllExcept reports whether the directory is empty afterwards. It follows no symbolic link.
func removeAllExcept(dir string, kept []string) (isEmpty bool, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, err
	}
	isEmpty = true
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		isRemovable := !slices.Contains(kept, entry.Name())
		if entry.IsDir() {
			isRemovable, err = removeAllExcept(path, kept)
		}
		if err == nil && isRemovable {
			err = os.Remove(path)
		}
		if err != nil {
			return false, err
		}
		isEmpty = isEmpty && isRemovable
	}
	return isEmpty, nil
}
