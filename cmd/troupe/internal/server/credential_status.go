package server

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admin/monitor"
)

const (
	// repeatWarning is how often a warning about expiring or differing credentials is logged again.
	repeatWarning = 24 * time.Hour
	// recentChanges is how long a change that was applied automatically is still shown by 'troupe reload'. A server often
	// notices a new file before the command that follows the copy.
	recentChanges = 10 * time.Minute
	// maxUnshownChanges bounds those changes. The log has all of them.
	maxUnshownChanges = 1000
)

// credentialReports is what the reloader has to report, or has reported. Nobody accesses a file while holding mu.
type credentialReports struct {
	mu             sync.Mutex
	refusal        error // why the last reload of the configuration failed
	lastReportedAt map[string]time.Time
	unshown        []credentialChange
}

type credentialChange struct {
	text string
	at   time.Time
}

func (c *credentialReports) setRefusal(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refusal = err
}

// addChanges keeps changes for takeChanges.
func (c *credentialReports) addChanges(changes []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, text := range changes {
		c.unshown = slices.DeleteFunc(c.unshown, func(earlier credentialChange) bool { return earlier.text == text })
		c.unshown = append(c.unshown, credentialChange{text, time.Now()})
		c.unshown = c.unshown[max(0, len(c.unshown)-maxUnshownChanges):]
	}
}

// takeChanges returns the recent changes of users and CAs that no 'troupe reload' has shown yet, oldest first.
func (c *credentialReports) takeChanges() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := []string{}
	for _, change := range c.unshown {
		if time.Since(change.at) <= recentChanges {
			all = append(all, change.text)
		}
	}
	c.unshown = nil
	return all
}

// logCAChanges logs the CAs that reloads have added or removed, whatever has caused them.
func (r *reloader) logCAChanges() {
	if changes := r.serverInfo.Config.LoadedCertificates().TakeChanges(); len(changes) > 0 {
		r.reports.addChanges(changes)
		r.log.Info().Str("code", "trusted_cas_changed").Strs("changes", changes).Msg("a reload has changed the trusted CAs")
	}
}

// checkCredentials publishes the status of the credentials. It logs the certificates that have expired or will soon, and
// lasting differences from the peers.
func (r *reloader) checkCredentials(now time.Time) {
	inUse := r.serverInfo.Config.LoadedCertificates()
	inUse.RefreshIfDue()
	r.followStores()

	r.reports.mu.Lock()
	defer r.reports.mu.Unlock()
	all, refused := inUse.LoadedCertificates()
	state := monitor.CheckCertificateExpiry(all, now)
	state.ReloadErr = errors.Join(r.reports.refusal, refused)
	state.Differences = r.server.CredentialDifferences()
	state.PeerGrants = r.server.PeerGrants()
	r.serverInfo.CredentialStatus.Store(&state)

	reported := make(map[string]time.Time)
	isDue := func(text string) bool {
		reported[text] = r.reports.lastReportedAt[text]
		if now.Sub(reported[text]) < repeatWarning {
			return false
		}
		reported[text] = now
		return true
	}
	for _, e := range state.Expiring {
		if !isDue(e.String()) {
			continue
		}
		level, code := zerolog.WarnLevel, "certificate_expiring"
		if e.Expired {
			level, code = zerolog.ErrorLevel, "certificate_expired"
		}
		text := e.String()
		r.log.WithLevel(level).Str("code", code).Str("file", e.Path).Time("not_after", e.NotAfter).Msg(text + ": see 'troupe help rotation'")
	}
	for _, d := range state.Differences {
		if isDue(d.String()) {
			r.log.Warn().Str("code", "credentials_differ").Stringer("why", d).
				Msg("the members have different users, super users, grants or trusted CAs: see 'troupe help rotation'")
		}
	}
	r.reports.lastReportedAt = reported
}
