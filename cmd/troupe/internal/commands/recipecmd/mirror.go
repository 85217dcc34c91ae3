package recipecmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"os/signal"
	"regexp"
	"strings"
	"text/template"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/data/livetree"
	"troupe/cmd/troupe/internal/wrapped"
	"troupe/wire/recipe"
)

const mirrorHelp = `Keep a file equal to a znode's value or to the list of a service's instances, or a
directory equal to a subtree, and run a reload command after each change.

  troupe mirror /config/app app.conf -- systemctl reload app
  troupe mirror /config/web conf.d/ -- nginx -s reload
  troupe mirror --check 'jq . "$1"' /config/app app.json
  troupe mirror --instances /services/web web.txt
  troupe mirror --instances --min-instances 1 --template 'server {{.Data}};' \
      /services/web /etc/nginx/web.servers \
      -- nginx -s reload                           with a check: 'troupe help recipes'
  troupe mirror --once /config/app app.conf        write the file, and exit

The file is replaced atomically, and keeps its owner, mode, ACL and extended
attributes. If a replacement cannot keep them, or the file is bind-mounted or has
hard links, it is overwritten in place, with a warning. If another program changes or
deletes the file, that is reported and undone; if it keeps doing so, after growing pauses.
A new file has mode 0600 if this command has credentials, and otherwise follows the
umask. --mode sets the permissions, also of an existing file.

During an outage, while the znode does not exist, and while --check rejects the new
content, the file stays as it is; with --once, the exit status is then 1. A reload
command that fails is run again, also after a restart of this command. If the servers
have older data than this command has seen, it leaves the file, and exits with status 1.

A FILE that is a directory, or ends with a slash, gets the subtree, including its
ephemeral znodes. It shows only states that the subtree has had, and all its files
change at once: as in a Kubernetes volume, its entries are links into ..data. It stays
as it is while it has a file that no mirror wrote, or while a znode is unreadable.
--check gets a directory, and the rest applies as to a file.

With --instances the file has one sorted line for each child of PATH: the child's data,
or its name if it has no data. --template sets the line, as a Go template with the
fields .Name and .Data. An instance whose line would contain a control character,
such as a line break, is left out with a warning. So is an unreadable instance; but
with --once, or if no instance is readable, the file stays as it is. An empty list is
reported, and --min-instances keeps the last list instead. A PATH that has not existed
since the start never empties the file.

The reload command is not run by a shell, gets no data as arguments, and has no
terminal to prompt on. After SIGTERM, a running reload has 10s to finish.`

// usesFirstArgument matches a shell command that refers to $1.
var usesFirstArgument = regexp.MustCompile(`\$\{?[1@*]`)

// recheckInterval is how often the file is compared with the latest content, and a failed write is retried.
const recheckInterval = 2 * time.Second

// firstInstanceWait is how long a file that was empty anyway may stay empty after the start without a warning. A mirror
// often starts together with the instances, which register only once they are healthy.
const firstInstanceWait = 10 * time.Second

type mirrorCommand struct {
	connectFlags
	instances     bool
	templateText  string
	minInstances  int
	check         string
	once          bool
	mode          fileMode
	reloadTimeout duration

	path        string
	destination string // the file or the directory
	template    *template.Template
	commands    *mirrorCommands
	mirrored    mirrored
	subtree     *livetree.Follower // nil unless the destination is a directory

	// Only watch uses these.
	pathSeen bool            // the path of the instances has existed
	leftOut  map[string]bool // the warnings about instances that the latest list leaves out
	files    *subtreeFiles
}

// mirrored is the file or the directory that a mirror keeps.
type mirrored interface {
	// write gives it a content, unless it has that content already, or the check command rejects it.
	write(context.Context, fileUpdate) error
	// hold is called in place of write while the content is unknown.
	hold()
	// tidy does what can wait until after the reload.
	tidy(context.Context) error
	hasContent() bool
	// reloadMarker returns the path of a file that exists from before a change until its reload has succeeded, so that a
	// crash in between does not lose the reload.
	reloadMarker() string
	close()
}

func newMirror() *cobra.Command {
	m := mirrorCommand{reloadTimeout: duration(time.Minute)}
	cmd := &cobra.Command{
		Use:     "mirror [flags] PATH FILE|DIR/ [-- RELOAD-COMMAND [ARG...]]",
		Short:   "Keep a file or a directory equal to znodes, or to a list of instances",
		Long:    mirrorHelp,
		Example: "  troupe mirror /config/app app.conf -- systemctl reload app",
		RunE:    m.run,
	}
	flags := cmd.Flags()
	flags.BoolVar(&m.instances, "instances", false, "write the instances that are registered below PATH")
	flags.StringVar(&m.templateText, "template", "{{or .Data .Name}}", "the line of an instance")
	flags.IntVar(&m.minInstances, "min-instances", 0, "keep the last list while there are fewer instances than this")
	flags.StringVar(&m.check, "check", "", `a shell command that tests the new content in "$1"; if it fails, FILE stays as it is`)
	flags.Var(&m.mode, "mode", "the permissions of the files in octal, as in 0644")
	flags.BoolVar(&m.once, "once", false, "exit when the file is current; --connect-timeout is then 10s by default")
	flags.Var(&m.reloadTimeout, "reload-timeout", "kill a check or reload command that takes longer; 0 sets no limit")
	m.bind(cmd, 0)
	return cmd
}

func (m *mirrorCommand) prepare(cmd *cobra.Command, args []string) (err error) {
	own, reload := splitAtDash(cmd, args)
	if len(own) != 2 {
		return output.Usagef("want a path, a file or a directory, and optionally two dashes and a reload command, as in: %s", strings.TrimSpace(cmd.Example))
	}
	m.path, err = znodePath(own[0])
	if err != nil {
		return err
	}
	for _, flag := range []string{"template", "min-instances"} {
		if cmd.Flags().Changed(flag) && !m.instances {
			return output.Usagef("--%s needs --instances", flag)
		}
	}
	switch {
	case m.minInstances < 0:
		return output.Usagef("--min-instances is %d; want at least 0", m.minInstances)
	case !cmd.Flags().Changed("check"):
	case strings.TrimSpace(m.check) == "":
		return output.Usagef(`--check is empty; want a shell command, as in --check 'jq . "$1"'`)
	case !usesFirstArgument.MatchString(m.check):
		notef(cmd, `--check does not use "$1", the file with the new content, so it may test the old file; write it in single quotes`)
	}
	m.template, err = template.New("--template").Parse(m.templateText)
	if err == nil {
		err = m.template.Execute(io.Discard, instanceFields{Name: recipe.InstancePrefix + "host-1-00000000", Data: "192.0.2.1:8080"})
	}
	if err != nil {
		return output.WithCode(output.Usage, err)
	}
	if len(reload) > 0 {
		if _, err := exec.LookPath(reload[0]); err != nil {
			return fmt.Errorf("cannot run the reload command: %w", err)
		}
	}
	if m.once && !cmd.Flags().Changed("connect-timeout") {
		m.connectTimeout = duration(10 * time.Second)
	}
	m.destination = own[1]
	m.commands = &mirrorCommands{path: m.destination, check: m.check, reload: reload, commandTimeout: time.Duration(m.reloadTimeout),
		stdout: cmd.OutOrStdout(), stderr: cmd.ErrOrStderr(), notef: func(format string, args ...any) { notef(cmd, format, args...) }}
	m.need = grantNeed{path: m.path, rights: grants.Read}
	if namesDirectory(m.destination) && !m.instances {
		return m.prepareDirectory(cmd)
	}
	return m.prepareFile(cmd)
}

func (m *mirrorCommand) prepareFile(cmd *cobra.Command) error {
	file := &mirroredFile{path: m.destination, commands: m.commands, notef: m.commands.notef, mode: fs.FileMode(m.mode)}
	m.mirrored = file
	if err := file.openAtStart(); err != nil {
		return err
	}
	if err := m.resolve(cmd); err != nil {
		return err
	}
	file.isPrivate = m.hasCredentials()
	return nil
}

func (m *mirrorCommand) run(cmd *cobra.Command, args []string) error {
	err := m.prepare(cmd, args)
	if m.mirrored != nil {
		defer m.mirrored.close()
	}
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), wrapped.CatchableSignals(wrapped.StopSignals...)...)
	defer stop()
	client, err := m.connect(ctx, cmd)
	if err == nil {
		defer closeSession(client, closeTimeout/4) // the session holds nothing, and may as well expire
		err = m.keepCurrent(ctx, cmd, client)
	}
	if ctx.Err() != nil && !m.once {
		return nil // a signal is the usual way to end this command
	}
	return m.explainRefusal(err)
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
	var reported struct {
		failure, warning string
		content          []byte // that the failure concerns
	}
	var quietUntil time.Time
	if m.instances && !m.once {
		quietUntil = time.Now().Add(firstInstanceWait)
	}
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case latest = <-updates:
		case <-rechecks:
		}
		err := latest.err
		if errors.Is(err, recipe.ErrOlderData) {
			return err
		}
		if err == nil && m.mirrored.hasContent() {
			err = latest.errIfFilled
			quietUntil = time.Time{}
		}
		if err == nil {
			err = m.mirrored.write(ctx, latest)
		} else {
			m.mirrored.hold()
		}
		if first := rechecks == nil; first && err != nil && !dependsOnZnodes(err) {
			return err
		}
		if err == nil && latest.warning != reported.warning && time.Now().After(quietUntil) {
			reported.warning = latest.warning
			if latest.warning != "" {
				notef(cmd, "%s", latest.warning)
			}
		}
		// Even if the latest content is held back, an earlier one may still need its reload. A file that could not be
		// written may be incomplete.
		var reloadErr error
		if err == nil || dependsOnZnodes(err) {
			reloadErr = m.commands.reloadIfChanged(ctx, m.mirrored.reloadMarker())
			err = errors.Join(err, reloadErr)
		}
		if !m.once && ctx.Err() == nil {
			err = cmp.Or(err, m.mirrored.tidy(ctx))
		}
		switch {
		case m.once:
			return err
		case ctx.Err() != nil:
			if reloadErr != nil {
				notef(cmd, "%s; the next start runs the reload command again", reloadErr)
			}
			return context.Cause(ctx)
		case err == nil && reported.failure != "":
			reported.failure = ""
			notef(cmd, "%s is current again", m.destination)
		case err == nil:
		case err.Error() != reported.failure, !bytes.Equal(latest.content, reported.content):
			reported.failure, reported.content = err.Error(), latest.content
			notef(cmd, "%s; retrying", strings.ReplaceAll(err.Error(), "\n", "; "))
		}
		rechecks = recheck.C
		recheck.Reset(recheckInterval)
	}
}

// dependsOnZnodes reports whether the file was left as it is for a reason that the next change of the znodes may remove.
func dependsOnZnodes(err error) bool {
	return errors.Is(err, errNoZnode) || errors.Is(err, errTooFewInstances) || errors.Is(err, errUnreadableInstances) ||
		errors.Is(err, errRejected) || errors.Is(err, errContested) || errors.Is(err, livetree.ErrUnsettled)
}

// watch sends updates until ctx ends. An update replaces one that has not been received, so a slow reload builds no backlog.
func (m *mirrorCommand) watch(ctx context.Context, cmd *cobra.Command, client *recipe.Client, updates chan fileUpdate) {
	for {
		for update := range m.updates(ctx, cmd, client) {
			if ctx.Err() != nil {
				return
			}
			select {
			case <-updates:
			default:
			}
			updates <- update
		}
		select { // a server has refused the read
		case <-ctx.Done():
			return
		case <-time.After(recheckInterval):
		}
	}
}
