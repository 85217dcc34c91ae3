package listeners

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
)

func TestOpen_AcceptsOnEveryHostUntilClosed(t *testing.T) {
	hosts := []string{"127.0.0.1"}
	if probe, err := net.Listen("tcp", "[::1]:0"); err == nil {
		hosts = append(hosts, "::1")
		_ = probe.Close()
	} else {
		hosts = append(hosts, "127.0.0.2")
	}
	ln, err := Open(config.Binding{Hosts: hosts}, net.Listen, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range hosts {
		address := net.JoinHostPort(host, strconv.Itoa(ln.Addr().(*net.TCPAddr).Port))
		out, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		in, err := ln.Accept()
		if err != nil || in.LocalAddr().String() != address {
			t.Fatalf("accepted %v, %v; want a connection to %s", in, err, address)
		}
		_, _ = in.Close(), out.Close()
	}
	if err := ln.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := ln.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept after Close: %v, want net.ErrClosed", err)
	}
}

// TestOpen_BindsTheRightAddressesPerHost records the addresses that Open tries to bind, and binds loopback sockets in
// their place.
func TestOpen_BindsTheRightAddressesPerHost(t *testing.T) {
	const missing, taken = "192.0.2.1", "192.0.2.2"
	for _, c := range []struct {
		hosts    []string
		optional bool
		want     []string // the expected sockets; nil if Open must fail
	}{
		{[]string{"0.0.0.0", "127.0.0.1"}, false, []string{"tcp4 0.0.0.0"}},
		{[]string{"0.0.0.0", "::1", "::1"}, false, []string{"tcp4 0.0.0.0", "tcp ::1"}},
		{[]string{"::", "0.0.0.0", "::1"}, false, []string{"tcp ::"}},
		{[]string{"127.0.0.1", missing}, false, []string{"tcp4 127.0.0.1"}},
		{[]string{missing, "127.0.0.1"}, true, []string{"tcp4 127.0.0.1"}},
		{[]string{missing, "127.0.0.1"}, false, nil},
		{[]string{missing}, true, nil},
		{[]string{"127.0.0.1", taken}, true, nil},
	} {
		var got []string
		ln, err := Open(config.Binding{Hosts: c.hosts, SkipUnusableHosts: c.optional}, func(network, address string) (net.Listener, error) {
			host, _, _ := net.SplitHostPort(address)
			if err := map[string]error{missing: syscall.EADDRNOTAVAIL, taken: syscall.EADDRINUSE}[host]; err != nil {
				return nil, err
			}
			got = append(got, network+" "+host)
			return net.Listen("tcp", "127.0.0.1:0")
		}, zerolog.Nop())
		if err != nil {
			got = nil
		} else {
			_ = ln.Close()
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v: sockets %q, %v; want %q", c.hosts, got, err, c.want)
		}
	}
}
