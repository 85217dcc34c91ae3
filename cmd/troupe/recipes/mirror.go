package recipes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"text/template"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/supervisor"
	"troupe/wire/recipe"
)

const mirrorHelp = `Keep a file equal to a znode's value, or to the list of a service's instances, and
run a reload command after each change.

  troupe mirror /config/app app.conf -- systemctl reload app
  troupe mirror --instances /services/web web.txt
  troupe mirror --instances --template 'server {{.Data}};' /services/web \
      /etc/nginx/web.servers -- nginx -s reload
  troupe mirror --once /config/app app.conf        write the file, and exit

The file is replaced atomically, and keeps its mode and owner. During an outage, and
while the znode does not exist, the file stays as it is. A reload command that fails
is run again, also after a restart of this command.

With --instances the file has one sorted line for each child of PATH: the child's data,
or its name if it has no data. --template sets the line, as a Go template with the
fields .Name and .Data. An instance whose line would contain a control character,
such as a line break, is left out with a warning.

The reload command is not run by a shell, and gets no data as arguments.`

// recheckInterval is how often the file is compared with the latest content, and a failure is retried.
const recheckInterval = 2 * time.Second

type mirrorCommand struct {
	connectFlags
	instances     bool
	templateText  string
	once          bool
	reloadTimeout duration

	path     string
	template *template.Template
	file     mirroredFile
}

func newMirror() *cobra.Command {
	m := mirrorCommand{reloadTimeout: duration(time.Minute)}
	cmd := &cobra.Command{
		Use:     "mirror [flags] PATH FILE [-- RELOAD-COMMAND [ARG...]]",
		Short:   "Keep a file equal to a znode, or to a list of instances",
		Long:    mirrorHelp,
		Example: "  troupe mirror /config/app app.conf -- systemctl reload app",
		RunE:    m.run,
	}
	flags := cmd.Flags()
	flags.BoolVar(&m.instances, "instances", false, "write the instances that are registered below PATH")
	flags.StringVar(&m.templateText, "template", "{{or .Data .Name}}", "the line of an instance")
	flags.BoolVar(&m.once, "once", false, "exit when the file is current; --connect-timeout is then 10s by default")
	flags.Var(&m.reloadTimeout, "reload-timeout", "kill a reload command that takes longer; 0 sets no limit")
	m.bind(cmd, 0)
	return cmd
}

func (m *mirrorCommand) prepare(cmd *cobra.Command, args []string) (err error) {
	own, reload := splitAtDash(cmd, args)
	if len(own) != 2 {
		return remote.Errorf(remote.Usage, "want a path, a file, and optionally two dashes and a reload command, as in: %s", strings.TrimSpace(cmd.Example))
	}
	m.path, err = znodePath(own[0])
	if err != nil {
		return err
	}
	if cmd.Flags().Changed("template") && !m.instances {
		return remote.Errorf(remote.Usage, "--template needs --instances")
	}
	m.template, err = template.New("--template").Parse(m.templateText)
	if err == nil {
		err = m.template.Execute(io.Discard, instanceFields{Name: recipe.InstancePrefix + "host-1-00000000", Data: "192.0.2.1:8080"})
	}
	if err != nil {
		return remote.WithCode(remote.Usage, err)
	}
	if len(reload) > 0 {
		if _, err := exec.LookPath(reload[0]); err != nil {
			return fmt.Errorf("cannot run the reload command: %w", err)
		}
	}
	if m.once && !cmd.Flags().Changed("connect-timeout") {
		m.connectTimeout = duration(10 * time.Second)
	}
	m.file = mirroredFile{path: own[1], reload: reload, reloadTimeout: time.Duration(m.reloadTimeout)}
	if err := m.file.checkLocation(); err != nil {
		return err
	}
	return m.resolve(cmd)
}

func (m *mirrorCommand) run(cmd *cobra.Command, args []string) error {
	if err := m.prepare(cmd, args); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), supervisor.CatchableSignals(stopSignals...)...)
	defer stop()
	client, err := m.connect(ctx, cmd)
	if err == nil {
		defer closeSession(client, closeTimeout/4) // the session holds nothing, and may as well expire
		err = m.keepCurrent(ctx, cmd, client)
	}
	if ctx.Err() != nil && !m.once {
		return nil // a signal is the usual way to end this command
	}
	return explainRefusal(err)
}

// errNoZnode is the state of a mirrored znode that does not exist.
var errNoZnode = errors.New("the znode does not exist")

// fileUpdate is the content that the file should have, or why it is unknown.
type fileUpdate struct {
	content []byte
	err     error
}

// keepCurrent keeps the file current until ctx ends. A failure at the start is its error, because it probably needs a
// correction of the command line; a later one is reported and retried.
func (m *mirrorCommand) keepCurrent(ctx context.Context, cmd *cobra.Command, client *recipe.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	updates := make(chan fileUpdate, 1)
	go m.watch(ctx, cmd, client, updates)
	recheck := time.NewTicker(recheckInterval)
	defer recheck.Stop()
	var latest fileUpdate
	var rechecks <-chan time.Time // nil until the first update
	reported := ""
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case latest = <-updates:
		case <-rechecks:
		}
		err := latest.err
		if err == nil {
			err = m.file.write(latest.content)
		}
		if first := rechecks == nil; first && err != nil && (m.once || !errors.Is(err, errNoZnode)) {
			return err
		}
		if err == nil {
			err = m.file.reloadIfChanged(ctx, cmd.OutOrStdout(), cmd.ErrOrStderr())
		}
		switch {
		case m.once:
			return err
		case err != nil && err.Error() != reported && ctx.Err() == nil:
			reported = err.Error()
			notef(cmd, "%v; retrying", err)
		case err == nil && reported != "":
			reported = ""
			notef(cmd, "%s is current again", m.file.path)
		}
		rechecks = recheck.C
		recheck.Reset(recheckInterval)
	}
}

// watch sends updates until ctx ends. An update replaces one that has not been received, so a slow reload builds no backlog.
func (m *mirrorCommand) watch(ctx context.Context, cmd *cobra.Command, client *recipe.Client, updates chan fileUpdate) {
	for {
		for content, err := range m.contents(ctx, cmd, client) {
			if ctx.Err() != nil {
				return
			}
			select {
			case <-updates:
			default:
			}
			updates <- fileUpdate{content, err}
		}
		select { // a server has refused the read
		case <-ctx.Done():
			return
		case <-time.After(recheckInterval):
		}
	}
}

// contents yields the content that the file should have, at once and after each change.
func (m *mirrorCommand) contents(ctx context.Context, cmd *cobra.Command, client *recipe.Client) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if m.instances {
			for instances, err := range client.WatchInstances(ctx, m.path) {
				if !yield(m.render(cmd, instances), err) {
					return
				}
			}
			return
		}
		for value, err := range client.WatchValue(ctx, m.path) {
			if err == nil && !value.Exists {
				err = fmt.Errorf("%s: %w, so %s is left as it is", m.path, errNoZnode, m.file.path)
			}
			if !yield(value.Data, err) {
				return
			}
		}
	}
}

// instanceFields is the argument of --template.
type instanceFields struct{ Name, Data string }

// render returns the sorted lines of the instances. One instance's data cannot add lines, or keep the others out of the file.
func (m *mirrorCommand) render(cmd *cobra.Command, instances []recipe.Instance) []byte {
	var lines []string
	for _, instance := range instances {
		data := string(bytes.TrimRight(instance.Data, "\r\n"))
		var line strings.Builder
		err := m.template.Execute(&line, instanceFields{instance.Name, data})
		addsLines := strings.Count(line.String(), "\n") > strings.Count(m.templateText, "\n")
		if err == nil && (addsLines || !utf8.ValidString(line.String()) || strings.ContainsFunc(line.String(), isControlOtherThanTabOrNewline)) {
			err = errors.New("its data are not one line of text")
		}
		if err != nil {
			notef(cmd, "leaving out the instance %s: %v", instance.Name, err)
			continue
		}
		lines = append(lines, line.String()+"\n")
	}
	slices.Sort(lines)
	return []byte(strings.Join(lines, ""))
}

func isControlOtherThanTabOrNewline(r rune) bool {
	return unicode.IsControl(r) && r != '\t' && r != '\n'
}
