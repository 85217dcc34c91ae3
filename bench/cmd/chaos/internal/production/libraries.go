package production

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/tests/library"
)

// installLibraries prepares the clients of the libraries that this machine has, and notes why the others are left out.
func (r *Run) installLibraries() (err error) {
	for _, kind := range library.Kinds {
		if missing := library.CheckInstalled(kind); missing != nil {
			r.Options.LeftOut.Add(fmt.Sprintf("the %s client", kind), missing)
			continue
		}
		r.libraryKinds = append(r.libraryKinds, kind)
		err = errors.Join(err, library.Install(kind, r.sharedFile("libraries")))
	}
	return err
}

// libraryOptions returns the options with the drawn TLS and authentication.
func (r *Run) libraryOptions() library.Options {
	profile := r.Options.Profile
	o := library.Options{SASL: profile.SASL, User: operator.AppUser, Password: operator.AppPassword, Dir: r.sharedFile("libraries")}
	if profile.ClientTLS || profile.TLSPortOnly {
		o.CA = r.sharedFile("client-ca.pem")
	}
	if profile.RequireClientAuth {
		o.Certificate = r.sharedFile(clientCertificate)
	}
	port := plainPort
	if profile.TLSPortOnly {
		port = tlsPort
	}
	for machine := range r.Servers {
		o.Servers = append(o.Servers, net.JoinHostPort(r.ipOf(machine), strconv.Itoa(port)))
	}
	return o
}

// startLibraries starts a client of each library.
func (r *Run) startLibraries(s *segment) error {
	for _, kind := range r.libraryKinds {
		c, err := library.Start(kind, r.libraryOptions())
		if err != nil {
			return err
		}
		s.libraries = append(s.libraries, c)
	}
	return nil
}

// awaitLibraries waits until each library's client has got further than a result of libraryRounds.
func (r *Run) awaitLibraries(ctx context.Context, before []int) error {
	for i, c := range r.segment.libraries {
		var failure error
		stalled := r.Eventually(ctx, func(context.Context) error {
			var rounds int
			rounds, failure = c.Progress()
			if failure == nil && rounds == before[i] {
				return fmt.Errorf("the writes or watch events of the %s client do not resume", c.Kind)
			}
			return nil
		})
		if err := errors.Join(failure, stalled); err != nil {
			return Violated(CheckLibraries, "%v", err)
		}
		r.Report.Checked[CheckLibraries]++
	}
	return nil
}

// libraryRounds returns the progress of each library's client.
func (s *segment) libraryRounds() (rounds []int) {
	for _, c := range s.libraries {
		n, _ := c.Progress() // awaitLibraries reports the failure
		rounds = append(rounds, n)
	}
	return rounds
}

// stopLibraries kills the libraries' clients. It reports their failures, unless the step has failed already.
func (s *segment) stopLibraries(stepFailure error) (err error) {
	for _, c := range s.libraries {
		if _, failure := c.Progress(); failure != nil && stepFailure == nil {
			err = errors.Join(err, Violated(CheckLibraries, "%v", failure))
		}
		err = errors.Join(err, c.Kill())
	}
	return err
}
