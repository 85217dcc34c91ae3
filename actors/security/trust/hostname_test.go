package trust

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
)

// records is a fake DNS resolver.
type records map[string][]string

func (r records) LookupHost(ctx context.Context, host string) ([]string, error) {
	if net.ParseIP(host) != nil {
		return []string{host}, nil
	}
	return r.LookupAddr(ctx, host)
}

func (r records) LookupAddr(_ context.Context, address string) ([]string, error) {
	if r[address] == nil {
		return nil, &net.DNSError{Name: address, IsNotFound: true}
	}
	return r[address], nil
}

func TestVerifyHostOrAddress_AcceptsAddressesAndConfirmedReverseNames(t *testing.T) {
	dns := records{"zk1": {"192.0.2.1"}, "zk1.example.": {"192.0.2.1"}, "192.0.2.1": {"zk1.example."}, "192.0.2.66": {"zk1.example."}}
	for _, c := range []struct {
		certificate, host string
		reverse, accepted bool
	}{
		{"zk1", "zk1", false, true},
		{"192.0.2.1", "zk1", false, true},
		{"zk1.example", "192.0.2.1", true, true},
		{"zk1.example", "zk1", true, true},
		{"zk1.example", "192.0.2.1", false, false},
		{"zk1.example", "192.0.2.66", true, false}, // the reverse name does not resolve back to the address
		{"zk2.example", "zk1", true, false},
		{"zk1.example", "unknown", true, false},
	} {
		err := VerifyHostOrAddress(t.Context(), dns, &x509.Certificate{Subject: pkix.Name{CommonName: c.certificate}}, c.host, c.reverse)
		if (err == nil) != c.accepted {
			t.Errorf("case %+v: error = %v, want accepted = %t", c, err, c.accepted)
		}
	}
}
