package server

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cmd/troupe/internal/containers/imageconfig"
)

const (
	// watchEvery is how often the credential files are checked for changes, and the certificates for expiry.
	watchEvery = time.Second
	// reloadTimeout is how long a caller waits for a reload. It is shorter than the default of 'troupe reload --wait'.
	reloadTimeout = 20 * time.Second
)

var errReloadHangs = fmt.Errorf("reading the configuration and the credentials has not ended within %v: is their file system hung? "+
	"The server may still apply them when it answers again", reloadTimeout)

// reloader applies configuration changes to a running server. SIGHUP reloads all settings that need no restart;
// credentials are also reloaded when their files change. An invalid configuration changes nothing.
type reloader struct {
	path              string
	logins            imageconfig.LoginFiles
	serverInfo        *monitor.ServerInfo
	server            *actors.Server
	slowSyncThreshold *atomic.Int64 // threshold above which a WAL write is logged as slow
	log               zerolog.Logger
	events            *event.Bus

	reports credentialReports

	disconnecting       sync.Mutex    // held by disconnectRevoked, so that a reload reports what a concurrent call closes
	storeReloadsHandled atomic.Uint64 // the reloads of key stores and trust stores that disconnectRevoked has seen

	// jobs run in the one goroutine that reads files, so that a hung mount blocks nothing else. It owns the following fields.
	jobs chan func()

	active            config.Config     // the configuration in effect, including reloaded settings
	valuesAtStart     map[string]string // the values in the zoo.cfg when the server started
	watchedFiles      []string          // the credential files to watch
	statesAtLoad      string            // the result of fileStates when the credential files were last loaded
	statesAtLastCheck string            // the result of fileStates at the last check
	lastRefusal       error             // why the last reload failed
	// reloadPending is set while a requested reload has been refused. Correcting the files then completes that reload.
	reloadPending bool
}

// start watches for SIGHUP and for changed credential files until the returned function is called. loaded is the
// configuration that the server started with.
func (r *reloader) start(loaded *config.Config) (end func()) {
	r.active, r.valuesAtStart, r.watchedFiles = *loaded, restartOnlyValues(r.path), loaded.CredentialFiles
	r.jobs = make(chan func())
	asked, over := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(asked, syscall.SIGHUP)
	r.checkCredentials(time.Now())
	go r.keepRechecking(over)
	go func() {
		for {
			select {
			case <-over:
				return
			case <-asked:
				_, _, _ = r.reload(event.Operator{Address: event.FromSignal}) // reload logs its own outcome
			case job := <-r.jobs:
				job()
			}
		}
	}()
	go func() {
		for {
			select {
			case <-over:
				return
			case <-time.After(coalesce.Round(watchEvery)):
			}
			select {
			case r.jobs <- r.watchFiles:
			default: // an earlier job is still reading files
			}
			r.checkCredentials(time.Now())
		}
	}()
	return func() { signal.Stop(asked); close(over) }
}

// load reads the configuration, and applies its credentials. If it fails, it stores the error in r.lastRefusal.
func (r *reloader) load(by event.Operator) (next config.Config, changed []string, ok bool) {
	var warnings []config.Warning
	err := r.logins.Apply()
	if err == nil {
		next, warnings, err = config.Load(r.path)
	}
	if err == nil && r.active.Secure.Login.SASL() && !next.Secure.Login.SASL() {
		err = errors.New("cannot reload the configuration: the JAAS file or its server section is missing, which would disable SASL. " +
			"Restore the file, or restart the server to disable SASL")
	}
	if err == nil {
		changed, err = r.server.ReloadCredentials(&next)
	}
	r.lastRefusal = err
	r.reports.setRefusal(err)
	if err != nil {
		r.statesAtLoad = r.fileStates()
		event.Event{Type: event.ReloadRefused, By: by}.Emit(r.events, r.log).Err(err).
			Msg(trigger(by) + ": the configuration has errors; the server keeps the previous configuration")
		return next, nil, false
	}
	r.watchedFiles = next.CredentialFiles
	before := r.active
	r.active.UpdateCredentials(&next)
	changes := r.disconnectRevoked(before.DescribeCredentialChanges(&r.active))
	if len(changed) > 0 {
		for _, w := range warnings {
			if config.IsCredentialKey(w.Key) {
				r.log.Warn().Str("code", "config_warning").Str("file", w.File).Int("line", w.Line).Str("key", w.Key).Str("reason", w.Reason).
					Msg("configuration")
			}
		}
		event.Event{Type: event.CredentialsReloaded, By: by}.Emit(r.events, r.log).Strs("changed", changed).Strs("changes", changes).
			Msg(trigger(by) + ": credentials reloaded")
	}
	return next, changed, true
}

// trigger names what has caused a reload, for the log.
func trigger(by event.Operator) string {
	switch by.Address {
	case event.FromSignal:
		return "SIGHUP"
	case event.FromFileChange:
		return "a file with credentials has changed"
	}
	return "reload"
}

// reloadBy is like reload, for any goroutine.
func (r *reloader) reloadBy(by event.Operator) (changed, waiting []string, err error) {
	type outcome struct {
		changed, waiting []string
		err              error
	}
	result := make(chan outcome, 1)
	jobs, timeout := r.jobs, time.After(reloadTimeout)
	job := func() {
		changed, waiting, err := r.reload(by)
		result <- outcome{changed, waiting, err}
	}
	for {
		select {
		case jobs <- job:
			jobs = nil
		case o := <-result:
			return o.changed, o.waiting, o.err
		case <-timeout:
			return nil, nil, errReloadHangs
		}
	}
}

// reload applies all settings that need no restart. It returns the credentials that have changed, and the changed
// settings that need a restart.
func (r *reloader) reload(by event.Operator) (changed, waiting []string, err error) {
	r.serverInfo.Config.LoadedCertificates().Reload()
	next, changed, ok := r.load(by)
	r.reloadPending = !ok
	r.recheckCertificates(true)
	r.checkCredentials(time.Now())
	if !ok {
		return nil, nil, r.lastRefusal
	}
	f := r.serverInfo
	inEffect := f.ActiveConfig()
	if inEffect.Version == 0 { // a server announces its static lines only at its start
		inEffect = f.Config
	}
	next.CopyRuntimeState(&r.active, inEffect.List())
	before, after := r.valuesAtStart, restartOnlyValues(r.path)
	if ignoresEditedLines(f.State.Membership.Load(), r.active, next) {
		next.Servers, next.Groups = r.active.Servers, r.active.Groups
		before, after = withoutMembership(before), withoutMembership(after)
	}
	f.SetWhitelist(next.FourLetterWords)
	f.SetReloadedConfig(next)
	f.Metrics.SlowRequests.ThresholdNanos.Store(int64(next.Admin.Slow.Request))
	f.Metrics.SlowRequests.MaxLogsPerMinute.Store(int64(next.Admin.Slow.PerMinute))
	r.slowSyncThreshold.Store(int64(next.Admin.Slow.Sync))
	r.server.ReloadLimits(&next)
	r.active.FourLetterWords, r.active.Admin.Slow = next.FourLetterWords, next.Admin.Slow
	r.active.Admin.RedactsWords = next.Admin.RedactsWords
	r.active.Fairness, r.active.MaxClientCnxns, r.active.MaxCnxns = next.Fairness, next.MaxClientCnxns, next.MaxCnxns
	waiting = needRestart(r.active, next, before, after)
	if len(waiting) > 0 {
		event.Event{Type: event.RestartRequired, By: by}.Emit(r.events, r.log).Strs("after_a_restart", waiting).
			Msg(trigger(by) + ": configuration reloaded; some changes need a restart")
	} else {
		event.Event{Type: event.ConfigReloaded, By: by}.Emit(r.events, r.log).Msg(trigger(by) + ": configuration reloaded")
	}
	if refused := f.CredentialStatus.Load().ReloadErr; refused != nil {
		return changed, waiting, fmt.Errorf("%w (only the certificates were refused; other changes were applied)", refused)
	}
	return changed, waiting, nil
}

// watchFiles reloads credentials once their files have changed and then stayed the same for one check interval, because
// a half-written file may look valid. Its first check always reloads, to catch changes made since the server started.
func (r *reloader) watchFiles() {
	now := r.fileStates()
	settled := now == r.statesAtLastCheck
	r.statesAtLastCheck = now
	if !settled || now == r.statesAtLoad {
		return
	}
	r.statesAtLoad = now
	by := event.Operator{Address: event.FromFileChange}
	if r.reloadPending {
		_, _, _ = r.reload(by) // it logs its own outcome
	} else {
		r.load(by)
	}
}

// fileStates returns a fingerprint of the credential files' sizes, modification times, modes and owners. The last two
// matter because chmod or chown may make a refused file readable. After a failed reload the fingerprint also covers the
// zoo.cfg, because the error may be in that file.
func (r *reloader) fileStates() string {
	files := slices.Concat(r.watchedFiles, r.logins.Paths())
	if r.lastRefusal != nil {
		files = append(files, r.path)
	}
	var b strings.Builder
	for _, path := range files {
		if info, err := os.Stat(path); err == nil {
			fmt.Fprintln(&b, path, info.Size(), info.ModTime().UnixNano(), info.Mode())
			if owner, ok := info.Sys().(*syscall.Stat_t); ok {
				fmt.Fprintln(&b, owner.Uid, owner.Gid)
			}
		} else {
			fmt.Fprintln(&b, path)
		}
	}
	return b.String()
}

// reloadedKeys are the keys besides credentials and fairness.* that reload applies.
var reloadedKeys = []string{"4lw.commands.whitelist", "request.warningthresholdms", "request.warningsPerMinute",
	"fsync.warningthresholdms", "maxClientCnxns", "maxCnxns"}

func isReloaded(key string) bool {
	return slices.Contains(reloadedKeys, key) || strings.HasPrefix(key, "fairness.") || config.IsCredentialKey(key)
}

// needRestart names the changed settings that take effect only after a restart. It compares the running configuration
// with the new one, and the zoo.cfg's values at the server's start with its current values.
func needRestart(active, next config.Config, before, after map[string]string) (names []string) {
	if reflect.DeepEqual(active, next) {
		return nil
	}
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, k := range config.Keys() {
		if k.KeySupport == config.Ignored {
			delete(all, k.Name)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		was, had := before[key]
		if is, has := after[key]; is != was || has != had {
			names = append(names, key)
		}
	}
	// The following settings can change without a change of the zoo.cfg, or through a key that is otherwise reloadable,
	// so compare them directly.
	a, n := active.Secure.Login, next.Secure.Login
	for name, differs := range map[string]bool{
		"java.security.auth.login.config": a.SASL() != n.SASL() || (a.Kerberos == nil) != (n.Kerberos == nil),
		"quorumSecretFile":                (len(active.QuorumSecret) == 0) != (len(next.QuorumSecret) == 0),
		"authProvider.grants":             (active.Grants == nil) != (next.Grants == nil),
		"myid":                            active.MyID != next.MyID,
	} {
		if differs {
			names = append(names, name)
		}
	}
	if len(names) == 0 && !next.Keeper.File { // a Keeper configuration has all settings in its files
		return []string{"a setting outside zoo.cfg, such as the JVM flags or the dynamicConfigFile"}
	}
	slices.Sort(names)
	return names
}

// restartOnlyValues returns, by key, the values in a configuration file that cannot be reloaded. The map is empty if the file is
// unreadable.
func restartOnlyValues(path string) map[string]string {
	values := make(map[string]string)
	all, err := config.ReadFileSettings(path)
	if err != nil {
		return values
	}
	for _, v := range all {
		if !isReloaded(v.ZooCfgKey) {
			values[v.Key] = v.Text
		}
	}
	return values
}
