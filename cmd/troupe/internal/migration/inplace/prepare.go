package inplace

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence/durable"
	"troupe/wire/properties"
)

// Prepare checks this machine, shows and writes both configurations, and returns the state of the migration.
func Prepare(ctx context.Context, o Options, out io.Writer) (*Report, error) {
	p, err := newPlan(ctx, o)
	if err == nil {
		err = p.check(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing has changed: %w", err)
	}
	p.print(out)
	if !o.DryRun {
		if err := p.apply(ctx, out); err != nil {
			return nil, fmt.Errorf("the preparation is incomplete, so repeat or undo it before ZooKeeper restarts: %w", err)
		}
	}
	return p.record.survey(ctx, p.config)
}

// accessOfFiles returns the owners and modes of the files in Troupe's dataDir, and of its zoo.cfg.
func (p *plan) accessOfFiles() (data, conf access) {
	data = access{uid: -1, gid: -1, mode: 0o644}
	if u := serviceuser.Of(p.config); u != nil {
		data.uid, data.gid = u.IDs()
	}
	conf = access{uid: -1, gid: data.gid, mode: 0o644}
	if redacted(p.file.wanted) != p.file.wanted {
		conf.mode = 0o640
	}
	return data, conf
}

func (p *plan) apply(ctx context.Context, out io.Writer) error {
	c := p.config
	data, conf := p.accessOfFiles()
	if err := durable.MkdirAll(filepath.Dir(c.File), 0o755); err != nil {
		return err
	}
	if err := p.record.save(c.File, conf); err != nil {
		return err
	}
	for _, dir := range []string{c.DataDir, c.DataLogDir} {
		if err := makeDataDir(serviceuser.Of(c), dir); err != nil {
			return err
		}
	}
	if !exists(c.StateDir()) {
		if err := apache.ForgetTakeover(c.DataDir); err != nil {
			return err
		}
	}
	if err := data.write(myIDFile(c.DataDir), fmt.Sprintln(c.MyID)); err != nil {
		return err
	}
	if err := p.file.replace(conf); err != nil {
		return err
	}
	if err := p.record.awaitVolumesAtBoot(ctx, c.File); err != nil {
		return err
	}
	for _, f := range slices.Backward(p.old.files) {
		if err := f.replace(f.access); err != nil {
			return err
		}
	}
	fmt.Fprintf(out, "Prepared. The originals are kept as *%s. Nothing has been restarted.\n", originalSuffix)
	return setStartAtBoot(ctx, c.File, true, out)
}

func (f *file) replace(a access) error {
	if err := f.keepOriginal(); err != nil || f.current == f.wanted {
		return err
	}
	return a.write(realPath(f.path), f.wanted)
}

// printFiles shows the changes of the configuration files, and the warnings.
func (p *plan) printFiles(out io.Writer) {
	for _, f := range append([]*file{p.file}, p.old.files...) {
		if f.current == f.wanted {
			fmt.Fprintf(out, "%s needs no change.\n", f.path)
			continue
		}
		fmt.Fprintf(out, "%s:\n", f.path)
		before, after := shownSettings(f.current), shownSettings(f.wanted)
		for _, line := range before {
			if !slices.Contains(after, line) {
				fmt.Fprintln(out, "  -", line)
			}
		}
		for _, line := range after {
			if !slices.Contains(before, line) {
				fmt.Fprintln(out, "  +", line)
			} else if f == p.file {
				fmt.Fprintln(out, "   ", line)
			}
		}
	}
	if len(p.ignored) > 0 {
		fmt.Fprintf(out, "Left out, because Troupe or ZooKeeper ignores them: %s.\n", output.EscapeForTerminal(strings.Join(p.ignored, ", ")))
	}
	for _, warning := range p.warnings {
		fmt.Fprintf(out, "Warning: %s.\n", output.EscapeForTerminal(warning))
	}
}

func (p *plan) print(out io.Writer) {
	p.printFiles(out)
	var quorumPorts []string
	for _, s := range p.config.Servers {
		for _, a := range s.Addresses() {
			quorumPorts = append(quorumPorts, strconv.Itoa(a.QuorumPort))
		}
	}
	slices.Sort(quorumPorts)
	fmt.Fprintf(out, "A firewall must allow TCP port %s between the servers.\n", strings.Join(slices.Compact(quorumPorts), ", "))
	if p.record.HadAdminPort {
		fmt.Fprintf(out, "Port %d will also have the web console, which gives access to znodes: restrict it like the client port.\n", p.config.Admin.Port)
	}
}

func redacted(content string) string {
	return properties.Edit(content, func(p properties.Property) ([]string, bool) {
		return []string{p.Key + "=<hidden>"}, config.ApacheSetting{Name: p.Key, Value: p.Value}.IsSecret()
	})
}

func shownSettings(content string) (lines []string) {
	for _, p := range parseContent(redacted(content)) {
		lines = append(lines, output.EscapeForTerminal(p.Key+"="+p.Value))
	}
	return lines
}
