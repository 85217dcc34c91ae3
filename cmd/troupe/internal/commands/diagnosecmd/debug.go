package diagnosecmd

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/healthcheck"
	"troupe/wire/probe"
)

const debugHelp = `Write a support bundle: a .tar.gz with the ensemble's health and, from every
member that can be reached, its configuration, status, metrics, recent log, and
CPU, heap and goroutine profiles. It also works while the ensemble is unavailable.

The bundle has no passwords, keys or secrets, and no znode data. It does have host
names, client addresses, user names, and the znode paths that the log and the
metrics mention.

Any one member collects from the others. Missing items are printed, and listed in
errors.txt. If no server answers, the bundle has this machine's configuration and
log files; if there are none either, no bundle is written and the exit status is 1.

` + target.Help

const debugExample = `  troupe debug zoo.cfg
  troupe debug --admin https://zoo1:8080 --tls-ca ca.pem --auth digest:super --to incident.tar.gz`

const (
	// collectTimeout limits fetching one file of the support bundle. The duration of a CPU profile is added to it.
	collectTimeout = 10 * time.Second
	// logTailBytes is how many bytes from the end of a log file go into the support bundle.
	logTailBytes = 4 << 20
)

func newDebug() *cobra.Command {
	var t target.Target
	var to string
	var profile time.Duration
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "debug",
		Short:   "Write a support bundle from all reachable servers",
		Long:    debugHelp,
		Example: debugExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if profile != 0 && (profile < time.Second || profile > 2*time.Minute) {
				return output.Usagef("--cpu-profile must be between 1s and 2m, or 0 to skip the CPU profile")
			}
			if err := t.Open(cmd); err != nil {
				return err
			}
			to = cmp.Or(to, "troupe-debug-"+time.Now().UTC().Format("20060102-150405")+".tar.gz")
			b, err := writeBundle(cmd.Context(), &t, to, profile)
			if err != nil {
				return err
			}
			if asJSON {
				return output.PrintJSON(cmd.OutOrStdout(),
					map[string]any{"ok": true, "path": to, "files": slices.Sorted(maps.Keys(b.files)), "missing": b.missing})
			}
			for _, m := range b.missing {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning:", m)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s has %d files.\n", to, len(b.files))
			return nil
		},
	}
	t.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&to, "to", "", "the file to write, which must not exist; default: troupe-debug-TIME.tar.gz")
	cmd.Flags().DurationVar(&profile, "cpu-profile", 5*time.Second, "how long to profile the CPU; 0 skips the CPU profile")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// supportBundle is a support bundle in memory. Its files come from a fixed list of sources, none of which has secrets or znode data.
type supportBundle struct {
	mu      sync.Mutex
	files   map[string][]byte
	missing []string
}

func (b *supportBundle) add(name string, content []byte, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		b.missing = append(b.missing, name+": "+output.EscapeForTerminal(err.Error()))
	} else {
		b.files[name] = content
	}
}

// writeBundle collects a support bundle and writes it to a new file. It creates the file first, so that a wrong path
// fails before the slow profiling begins.
func writeBundle(ctx context.Context, t *target.Target, to string, profile time.Duration) (*supportBundle, error) {
	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	b := &supportBundle{files: make(map[string][]byte), missing: []string{}}
	err = collect(ctx, t, b, profile)
	if len(b.files) > 0 {
		slices.Sort(b.missing)
		b.add("errors.txt", []byte(strings.Join(append(slices.Clip(b.missing), ""), "\n")), nil)
		b.add("collector.txt", fmt.Appendf(nil, "%v\n%s\n", version.ReadBuild(), time.Now().UTC().Format(time.RFC3339)), nil)
		err = b.write(f, strings.TrimSuffix(filepath.Base(to), ".tar.gz"))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(to))
	}
	return b, nil
}

// collect adds the local files and each member's diagnostics to the bundle. It returns an error if no server reports
// the ensemble's members.
func collect(ctx context.Context, t *target.Target, b *supportBundle, profile time.Duration) error {
	if cfg := t.LocalConfig(); cfg != nil {
		b.addLocal(t.File.Path, cfg)
	}
	self, report, err := healthcheck.Report(ctx, t)
	if err != nil {
		b.add("health.json", nil, err)
		return err
	}
	text, err := json.MarshalIndent(report, "", "  ")
	b.add("health.json", text, err)
	var collecting sync.WaitGroup
	for _, m := range t.AdminsOf(ctx, self, report) {
		collecting.Go(func() {
			dir := fmt.Sprintf("server-%d/", m.ID)
			if m.Err == nil {
				defer m.Admin.Close()
				m.Err = b.addAdmin(ctx, dir, m.Admin, profile)
			}
			if m.Err != nil {
				b.add(dir, nil, m.Err)
				addFourLetterWords(ctx, t, b, dir, m.ClientAddress)
			}
		})
	}
	collecting.Wait()
	return nil
}

// addLocal adds the redacted zoo.cfg and the log files from this machine's disk. For a crashed server, nothing else is
// available.
func (b *supportBundle) addLocal(path string, cfg *config.Config) {
	if path != "" {
		text, err := config.RedactedText(path)
		b.add("local/zoo.cfg", []byte(text), err)
	}
	log := daemon.LogFilePath(cfg.DataDir)
	for _, file := range []string{log, daemon.StdoutFilePath(log)} {
		if tail, err := readTail(file, logTailBytes); !errors.Is(err, os.ErrNotExist) { // the server may log to the standard error
			b.add("local/"+filepath.Base(file), tail, err)
		}
	}
}

// readTail returns up to size bytes from the end of a file, without a partial first line.
func readTail(path string, size int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	from := max(0, info.Size()-size)
	tail, err := io.ReadAll(io.NewSectionReader(f, from, size))
	if from > 0 {
		tail = tail[bytes.IndexByte(tail, '\n')+1:]
	}
	return tail, err
}

// addAdmin adds the status, metrics, log and profiles from a member's admin server to the bundle. It returns an error
// if the server cannot be reached.
func (b *supportBundle) addAdmin(ctx context.Context, dir string, admin *remote.AdminClient, profile time.Duration) error {
	public := [][2]string{{"health.json", "/health"}, {"readyz.txt", "/readyz"}, {"metrics.txt", "/metrics"}}
	for _, command := range []string{"configuration", "servers", "server_stats", "environment", "connections", "watch_summary"} {
		public = append(public, [2]string{command + ".json", admin.CommandPath(command)})
	}
	public = append(public, [2]string{"events.json", admin.CommandPath("events?scope=server")})
	for i, one := range public {
		ctx, cancel := context.WithTimeout(ctx, collectTimeout)
		_, body, err := admin.GetUnauthenticated(ctx, one[1])
		cancel()
		if err != nil && i == 0 {
			return err
		}
		b.add(dir+one[0], body, err)
	}
	private := [][2]string{{"zoo.cfg", "config"}, {"recent.log", "log"}, {"goroutines.txt", "pprof/goroutine?debug=1"}, {"heap.pprof", "pprof/heap"}}
	if profile > 0 {
		private = append(private, [2]string{"cpu.pprof", fmt.Sprintf("pprof/profile?seconds=%d", int(profile.Seconds()))})
	}
	for _, one := range private {
		ctx, cancel := context.WithTimeout(ctx, collectTimeout+profile)
		body, err := admin.Fetch(ctx, http.MethodGet, "/debug/"+one[1])
		cancel()
		if code := output.CodeOf(err); err != nil && (code == output.AuthFailed || code == output.NoAuth) {
			b.add(dir+"log and profiles", nil, err) // the other /debug routes would refuse the credentials, too
			break
		}
		b.add(dir+one[0], body, err)
	}
	return nil
}

// addFourLetterWords adds a member's responses to four-letter words, such as srvr and mntr, to the bundle.
func addFourLetterWords(ctx context.Context, t *target.Target, b *supportBundle, dir, addr string) {
	if addr == "" {
		return
	}
	for _, word := range []string{"srvr", "hlth", "mntr", "conf", "envi"} {
		ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
		answer, err := probe.FourLetterWordTLS(ctx, t.ProbeTLS(), addr, word)
		cancel()
		b.add(dir+word+".txt", []byte(answer), err)
		if err != nil {
			return
		}
	}
}

func (b *supportBundle) write(w io.Writer, dir string) error {
	compressed := gzip.NewWriter(w)
	archive, now := tar.NewWriter(compressed), time.Now()
	for _, name := range slices.Sorted(maps.Keys(b.files)) {
		if err := archive.WriteHeader(&tar.Header{Name: dir + "/" + name, Mode: 0o600, Size: int64(len(b.files[name])), ModTime: now}); err != nil {
			return err
		}
		if _, err := archive.Write(b.files[name]); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
