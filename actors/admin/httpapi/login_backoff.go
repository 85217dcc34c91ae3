package httpapi

import (
	"net/netip"
	"slices"
	"time"
)

// Failed logins are throttled per source with exponential backoff, against password guessing:
//
//	attempts 1 to 4   no delay, since people mistype
//	attempt 5         1 s after the previous one
//	attempts 6 to 9   after another 2, 4, 8 and 16 s
//	further ones      after another 30 s each
//
// The backoff is reset after ten minutes without an attempt.
const (
	freeAttempts             = 3 // failed logins that cause no delay
	firstDelay, longestDelay = time.Second, 30 * time.Second
	backoffResetAfter        = 10 * time.Minute
)

// maxTrackedClients is the number of clients whose failed logins are counted individually. An attacker may have thousands of
// addresses, so further clients are aggregated by network and, beyond twice this number, into one entry.
const maxTrackedClients = 5000

// maxWrongCredentials is how many wrong credentials are remembered per client, to recognize repetitions.
const maxWrongCredentials = 8

// loginSource is the key by which failed logins are counted and throttled.
type loginSource struct {
	network   netip.Prefix // the client's network; see clientNetwork
	user      string       // for an admin command: the privileged user name whose password was attempted
	knownUser string       // the user as whom this client has authenticated before
}

// clientNetwork returns the network whose addresses count as one client. With IPv6, a single client has a whole network.
func clientNetwork(a netip.Addr) netip.Prefix {
	bits := 64
	a = a.Unmap().WithZone("")
	if a.Is4() {
		bits = 32
	}
	p, _ := a.Prefix(bits) // yields the zero prefix for an invalid address
	return p
}

// loginBackoff tracks failed logins by source. It reads no clock: callers pass the time.
type loginBackoff struct {
	failuresBySource map[loginSource]*loginFailures
	lastPruned       time.Time // when old failures were last removed
}

// loginFailures tracks the failed logins of one client.
type loginFailures struct {
	lastAttempt          time.Time
	count                int
	delay                time.Duration // how long after the last attempt the next one must wait
	lastWrongCredentials []string      // the most recent wrong credentials
}

// attempt returns how long a source must wait before its next login. If that is 0, the attempt counts as failed until
// succeeded is called, so that parallel attempts cannot bypass the backoff.
func (d *loginBackoff) attempt(from loginSource, now time.Time) (wait time.Duration) {
	if d.failuresBySource[from] == nil && len(d.failuresBySource) >= maxTrackedClients && now.Sub(d.lastPruned) > firstDelay {
		d.pruneOldFailures(now)
	}
	from = d.throttleKey(from)
	f := d.failuresBySource[from]
	if f == nil {
		f = &loginFailures{}
		d.failuresBySource[from] = f
	}
	wait = f.remainingDelay(now)
	if wait > 0 {
		return wait
	}
	if now.Sub(f.lastAttempt) > backoffResetAfter {
		f.count, f.delay = 0, 0
	}
	f.lastAttempt = now
	f.count++
	if f.count > freeAttempts {
		f.delay = min(max(2*f.delay, firstDelay), longestDelay)
	}
	return 0
}

// succeeded cancels the failure that attempt has recorded. Earlier failures still count, or an attacker with one valid
// password could reset the backoff after each guess.
func (d *loginBackoff) succeeded(from loginSource, now time.Time) {
	f := d.failuresBySource[from]
	if f == nil {
		return // the attempt was counted for a whole network, not for this source
	}
	f.count--
	if f.count <= 0 {
		delete(d.failuresBySource, from)
		return
	}
	f.delay /= 2
	if f.delay < firstDelay { // restore the delay from before the attempt
		f.delay = 0
	}
	f.lastAttempt = now.Add(-f.delay) // so that the next login does not wait
}

// recordFailure records a wrong credential as a failed attempt. It returns false if the source is in backoff or has sent the
// same credential before: a script that repeats an outdated password is not guessing.
func (d *loginBackoff) recordFailure(from loginSource, id string, now time.Time) bool {
	f := d.failuresBySource[d.throttleKey(from)]
	known := f != nil && now.Sub(f.lastAttempt) <= backoffResetAfter && slices.Contains(f.lastWrongCredentials, id)
	if known || d.attempt(from, now) > 0 {
		return false
	}
	f = d.failuresBySource[d.throttleKey(from)]
	if f != nil {
		f.lastWrongCredentials = append(f.lastWrongCredentials[max(len(f.lastWrongCredentials)+1-maxWrongCredentials, 0):], id)
	}
	return true
}

// remainingDelay returns how long a client is still throttled after failed logins; 0 or less if it is not.
func (d *loginBackoff) remainingDelay(from loginSource, now time.Time) time.Duration {
	if f := d.failuresBySource[d.throttleKey(from)]; f != nil {
		return f.remainingDelay(now)
	}
	return 0
}

func (f *loginFailures) remainingDelay(now time.Time) time.Duration {
	return f.lastAttempt.Add(f.delay).Sub(now)
}

// throttleKey returns the key under which a client's failed logins are counted. Each client has its own key until
// maxTrackedClients clients are tracked; after that, a new client such as 10.1.2.3 counts as 10.1.0.0/16. A distributed attack
// therefore delays only logins from the attacker's networks, and never a client with trustedCookie.
func (d *loginBackoff) throttleKey(from loginSource) loginSource {
	if d.failuresBySource[from] != nil || len(d.failuresBySource) < maxTrackedClients {
		return from
	}
	bits := 32 // the size of an ISP's IPv6 allocation
	if from.network.Addr().Is4() {
		bits = 16
	}
	from.network, _ = from.network.Addr().Prefix(bits) // yields the zero prefix for an invalid address
	if d.failuresBySource[from] == nil && len(d.failuresBySource) >= 2*maxTrackedClients {
		from.network = netip.Prefix{}
	}
	return from
}

// pruneOldFailures removes the entries of clients whose last login attempt is older than backoffResetAfter.
func (d *loginBackoff) pruneOldFailures(now time.Time) {
	d.lastPruned = now
	for from, f := range d.failuresBySource {
		if now.Sub(f.lastAttempt) > backoffResetAfter {
			delete(d.failuresBySource, from)
		}
	}
}
