package kerberos

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"weak"

	"troupe/actors/actortest/wait"
)

func TestTicketSource_ClientIsDestroyedWhenUnreachable(t *testing.T) {
	path, _ := keyFile(t, service)
	conf := filepath.Join(t.TempDir(), "krb5.conf")
	if err := os.WriteFile(conf, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	tickets, err := Credentials{Krb5ConfPath: conf, KeyTabPath: path, Principal: service}.Open()
	if err != nil {
		t.Fatal(err)
	}
	cl, credentials := tickets.Client, weak.Make(tickets.Credentials)
	wait.Until(t, "the client has dropped its credentials", func() bool {
		runtime.GC()
		return credentials.Value() == nil
	})
	runtime.KeepAlive(cl) // as the goroutine that renews tickets does
}
