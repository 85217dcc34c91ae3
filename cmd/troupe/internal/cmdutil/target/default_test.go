package target

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
)

func usePackagedConfig(t *testing.T, lines string) string {
	t.Setenv(remote.ServerVariable, "")
	t.Setenv(remote.ConfigVariable, "")
	dir := t.TempDir()
	t.Chdir(dir)
	original := packagedConfigPath
	t.Cleanup(func() { packagedConfigPath = original })
	packagedConfigPath = filepath.Join(dir, "zoo.cfg")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), []byte("1\n"), 0o600))
	require.NoError(t, os.WriteFile(packagedConfigPath, []byte("dataDir="+dir+"\n"+lines), 0o600))
	return packagedConfigPath
}

func TestClientServers_UsesThePortThatSuitsTheTransport(t *testing.T) {
	t.Setenv(remote.ConfigVariable, usePackagedConfig(t, "clientPort=2191\nclientPortAddress=127.0.0.7\nsecureClientPort=2291\n"))
	for usesTLS, want := range map[bool]string{false: "127.0.0.7:2191", true: "localhost:2291"} {
		id := new(remote.Identity)
		if usesTLS {
			id.TLS = client.SameTLS(new(tls.Config))
		}
		if got, err := ClientServers(t.Context(), "", id); err != nil || got != want {
			t.Errorf("with TLS %v: %q, %v; want %q", usesTLS, got, err, want)
		}
	}
}

func TestCandidates_UsesTheMachinesZooCfgOnlyForItsOwnEnsemble(t *testing.T) {
	path := usePackagedConfig(t, "initLimit=5\nsyncLimit=2\nclientPort=2191\nserver.1=127.0.0.1:2888:3888\nserver.2=192.0.2.2:2888:3888\n")
	for servers, want := range map[string]string{
		"192.0.2.9:2191,localhost:2191/app": path,
		"192.0.2.2:2191":                    path,
		"192.0.2.9:2191":                    "",
		"127.0.0.1:2192":                    "",
	} {
		t.Setenv(remote.ServerVariable, servers)
		if found, err := findCandidates(t.Context()); err != nil || found.ConfigPath != want || found.Servers != servers {
			t.Errorf("%s: found %q with the zoo.cfg %q, %v; want the zoo.cfg %q", servers, found.Servers, found.ConfigPath, err, want)
		}
	}
}

func TestForOneServer_KeepsAListWithoutThisMachine(t *testing.T) {
	const servers = "203.0.113.71:2181,203.0.113.72:2181"
	if s := (candidates{Servers: servers}).forOneServer(t.Context(), new(remote.Identity)); s.addresses != servers || !s.isElsewhere {
		t.Errorf("selected %+v, want both addresses, as those of other machines", s)
	}
}
