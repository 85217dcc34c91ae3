package backup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// slowWork is an upload that may take longer than the interval between two manifests.
type slowWork string

const (
	workSnapshot slowWork = "snapshot"
	workMerge    slowWork = "merge"
)

// Reservation protects a slow upload to a bucket while other writers publish manifests: they do not remove the file
// whose name ends in Suffix, and do not start the same work. Clocks decide only when a reservation is given up. Its
// holder publishes the file only while the manifest still has the reservation, so a wrong clock can only waste work.
type Reservation struct {
	Work   slowWork  `json:"work"`
	Suffix string    `json:"suffix"`
	Since  time.Time `json:"since"` // by the leader's clock, as is Until
	Until  time.Time `json:"until"`
}

const (
	// maxReservations limits the reservations, and so the space that killed writers can leave in use.
	maxReservations = 4
	// maxLeaseDoublings limits how often the lease of a kind of work is doubled.
	maxLeaseDoublings = 8
	// maxLeftovers is the number of unpublished uploads at which a writer removes them before it adds another.
	maxLeftovers = 4
)

// reserve adds a reservation, which takes effect with the next publication, and returns its suffix. The lease doubles
// with each reservation of this kind that has expired in a row, so that work of any duration eventually completes.
func (m *Manifest) reserve(work slowWork, now time.Time, lease time.Duration) string {
	lease <<= min(max(m.ExpiredLeases[work], 0), maxLeaseDoublings)
	r := Reservation{work, m.uniqueName(""), now.UTC(), now.Add(lease).UTC()}
	m.Reservations = append(m.Reservations[max(0, len(m.Reservations)+1-maxReservations):], r)
	return r.Suffix
}

// isReserved reports whether some writer is doing this kind of work.
func (m *Manifest) isReserved(work slowWork) bool {
	return slices.ContainsFunc(m.Reservations, func(r Reservation) bool { return r.Work == work })
}

// protects reports whether a reservation covers a file name or suffix.
func (m *Manifest) protects(name string) bool {
	return slices.ContainsFunc(m.Reservations, func(r Reservation) bool { return strings.HasSuffix(name, r.Suffix) })
}

// release removes the reservation of a file name or suffix.
func (m *Manifest) release(name string) {
	m.Reservations = slices.DeleteFunc(m.Reservations, func(r Reservation) bool { return strings.HasSuffix(name, r.Suffix) })
}

// complete removes the reservation of a file that the manifest now lists, and resets the lease for its kind of work.
func (m *Manifest) complete(work slowWork, name string) {
	m.release(name)
	delete(m.ExpiredLeases, work)
}

// expireReservations removes the reservations whose lease has ended, or that were made while the clock was ahead. It
// keeps the caller's own, whose suffix is given.
func (m *Manifest) expireReservations(now time.Time, own string) {
	m.Reservations = slices.DeleteFunc(m.Reservations, func(r Reservation) bool {
		if r.Suffix == own || !now.After(r.Until) && !now.Add(clockTolerance).Before(r.Since) {
			return false
		}
		if m.ExpiredLeases == nil {
			m.ExpiredLeases = make(map[slowWork]int)
		}
		m.ExpiredLeases[r.Work]++
		return true
	})
}

// leaseDuration returns how long other writers wait for this one to finish a kind of work.
func (t *run) leaseDuration(work slowWork) time.Duration {
	const shortest, usual = 10 * time.Second, 10 * time.Minute
	switch paced := max(shortest, 4*t.Interval); {
	case t.Interval == 0:
		return usual
	case work == workMerge:
		return paced
	case t.Retention > 0:
		return max(paced, min(usual, t.Retention/4))
	default:
		return max(paced, usual)
	}
}

// updateManifest applies a change to the current manifest and publishes it, again and again while other writers are
// faster. The callback returns false if there is nothing to change. The result is the current manifest.
func updateManifest(dir storage, change func(*Manifest) bool) (*Manifest, error) {
	for attempt := 1; ; attempt++ {
		m, err := load(dir)
		if err != nil || !change(m) {
			return m, err
		}
		if err := m.store(dir); !errors.Is(err, errConflict) || attempt == maxAttempts {
			return m, err
		}
	}
}

// abandonReservation gives up the work that a suffix was reserved for, and removes what it has uploaded.
func abandonReservation(dir storage, suffix string) error {
	m, err := updateManifest(dir, func(m *Manifest) bool {
		held := m.protects(suffix)
		m.release(suffix)
		return held
	})
	if err != nil {
		return err
	}
	return m.removeUnlisted(dir)
}

// removeLeftovers removes uploads that were never published, if there are at least so many. Such an upload may still be
// published for as long as its generation is the next one, so removeLeftovers first uses up that generation.
func (m *Manifest) removeLeftovers(dir storage, atLeast int) error {
	names, err := backupFiles(dir)
	if err != nil {
		return err
	}
	listed := m.fileNames()
	names = slices.DeleteFunc(names, func(name string) bool { return listed[name] || m.protects(name) })
	if len(names) < atLeast {
		return nil
	}
	if slices.ContainsFunc(names, func(name string) bool { return generationOf(name) > m.Generation }) {
		if err := m.store(dir); err != nil {
			return err
		}
	}
	if err := m.removeUnlisted(dir); err != nil {
		return fmt.Errorf("%w: %w", errCleanup, err)
	}
	return nil
}

// errCleanup marks a failure to remove files, which must not keep a backup from being taken.
var errCleanup = errors.New("cannot remove files that the backup no longer needs")
