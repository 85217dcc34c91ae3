package health

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestWithoutAddresses_KeepsOnlyPorts(t *testing.T) {
	r := Report{
		Members: []Member{
			{ID: 1, Host: "zk1", ClientAddress: "zk1:2181", AdminURL: "http://10.1.1.1:8080", ClientPorts: "10.1.1.1:2181"},
			{ID: 2, Host: "fd00::2", AdminURL: "http://127.0.0.1:8080", ClientPorts: "0.0.0.0:2181", UnreachableAddress: "old.example:2888"},
		},
		Problems: []string{"server 1 (zk1) is down: dial tcp [fd00::2]:2888: refused. Run 'troupe ensemble replace 2=new.example:2888:3888'"},
		Warnings: []string{"the certificate in /etc/troupe/key.pem has expired at 2027-01-31T12:00:00Z: `troupe compare /var/lib/copy 10.1.1.1`."},
	}
	text, err := json.Marshal(r.WithoutAddresses())
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"zk1", "10.1.1.1", "fd00", "127.0.0.1", ".example", "/etc", "/var"} {
		if strings.Contains(string(text), secret) {
			t.Errorf("%s shows %s", text, secret)
		}
	}
	for _, kept := range []string{"server 1 ((hidden)) is down", "2027-01-31T12:00:00Z", "http://:8080", "http://localhost:8080", "0.0.0.0:2181"} {
		if !strings.Contains(string(text), kept) {
			t.Errorf("%s lacks %s", text, kept)
		}
	}
	if r.Members[0].Host != "zk1" || !strings.Contains(r.Problems[0], "zk1") {
		t.Errorf("the original has changed: %+v", r)
	}
}
