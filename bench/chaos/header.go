package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"troupe/actors/sys/shellword"
	"troupe/actors/telemetry/version"
	"troupe/bench/servers"
)

// Header is the beginning of the report of every workload.
type Header struct {
	Verdict       string        `json:"verdict"`
	Version       string        `json:"version"`                 // of troupe chaos
	ServerVersion string        `json:"serverVersion,omitempty"` // if the servers run another program
	Repeat        string        `json:"repeat"`                  // the command that repeats the schedule
	LeftOut       omissions     `json:"leftOut"`
	Checks        []CheckResult `json:"checks"`
}

func (h *Header) versions() string {
	if h.ServerVersion == "" {
		return "troupe " + h.Version
	}
	return fmt.Sprintf("troupe %s; the servers: %s", h.Version, h.ServerVersion)
}

// fillHeader completes a report whose run has lasted for the given time.
func (o *Options) fillHeader(ctx context.Context, d *Document, lasted time.Duration) {
	*d.Header = Header{Verdict: d.outcome().verdict(), Version: version.Number, ServerVersion: o.serverVersion(ctx),
		Repeat: o.repeatCommand(lasted), Checks: d.checks}
	if o.LeftOut != nil {
		d.LeftOut = *o.LeftOut
	}
}

// FillHeader completes the report of a part of a longer run.
func (r *Report) FillHeader(ctx context.Context, o *Options, lasted time.Duration) {
	o.fillHeader(ctx, r.Document(), lasted)
}

// serverVersion returns "" if the servers run this binary.
func (o *Options) serverVersion(ctx context.Context) string {
	if o.Target == string(servers.Apache) {
		return "Apache ZooKeeper"
	}
	if self, err := os.Executable(); err == nil && self == o.Binary {
		return ""
	}
	out, err := exec.CommandContext(ctx, o.Binary, "--version").Output()
	if err != nil {
		return fmt.Sprintf("unknown version (%v)", err)
	}
	return strings.TrimSpace(string(out))
}

// repeatCommand returns the command that repeats a run's schedule.
func (o *Options) repeatCommand(lasted time.Duration) string {
	span := o.Duration
	if o.EndsByClock { // allow for a machine of half the speed
		span = max(span, (2 * lasted).Round(time.Second))
	}
	words := slices.Concat([]string{shellword.Quote(os.Args[0])}, o.subcommand, o.repeatFlags)
	if o.Target != string(servers.Troupe) {
		words = append(words, "--target", o.Target)
	}
	if o.noPrivateNetwork != nil { // with one, the same seed would draw from more faults
		words = append(words, "--network", string(o.Network))
	}
	words = append(words, "--seed", fmt.Sprint(o.Seed))
	if !o.completesRound {
		words = append(words, "--for", span.String())
	}
	if len(o.Command) > 0 {
		words = append(words, "--")
	}
	for _, arg := range o.Command {
		words = append(words, shellword.Quote(arg))
	}
	return strings.Join(words, " ")
}

// flagsToRepeat returns the flags that the user has set, except those that differ in a repetition.
func flagsToRepeat(flags *pflag.FlagSet) (words []string) {
	flags.Visit(func(f *pflag.Flag) {
		if slices.Contains([]string{"seed", "for", "rounds", "target", "dir", "json"}, f.Name) {
			return
		}
		value := f.Value.String()
		if _, isList := f.Value.(pflag.SliceValue); isList {
			value = value[1 : len(value)-1] // CSV in brackets
		}
		words = append(words, "--"+f.Name+"="+shellword.Quote(value))
	})
	return words
}
