package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

func TestRedactedText_HidesTheSecretsOfAKeeperFile(t *testing.T) {
	t.Setenv("KEEPER_DIGEST", "super:canary")
	for name, text := range map[string]string{
		"k.xml": keeperXML(`<!-- <password>canary</password> --><users><default><x>canary</x></default></users><troupe><quorumSecret>canary</quorumSecret></troupe>
			<openSSL><server><certificateFile>/c.pem</certificateFile><privateKeyPassphraseHandler><options><password>
			canary</password></options></privateKeyPassphraseHandler></server></openSSL>`,
			`<tcp_port_secure>9281</tcp_port_secure><superdigest from_env="KEEPER_DIGEST"/><s3_snapshot><access_key_id>canary</access_key_id></s3_snapshot>`, ""),
		"k.yaml": "keeper_server: {tcp_port: 9181, superdigest: canary}\ntroupe:\n  quorumSecret: |\n    canary\n",
	} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := RedactedText(path)
		if err != nil || strings.Contains(got, "canary") || !strings.Contains(got, "keeper_server.tcp_port=9181\n") ||
			!strings.Contains(got, "troupe.quorumSecret=<hidden>\n") {
			t.Errorf("%s: got %v and\n%s\nwant the port, and no secret", name, err, got)
		}
	}
}

func TestKeeperFile_KeysThatAffectAccessOrMembershipAreNotIgnored(t *testing.T) {
	c, _, refused := loadKeeperFiles(t, "k.xml", keeperXML("<umask>0077</umask>", "<cleanup_old_and_ignore_new_acl>1</cleanup_old_and_ignore_new_acl>",
		"<server_dr><id>4</id><hostname>k4</hostname><port>1</port><priority>0</priority></server_dr>"))
	if refused != "" || c.Keeper.Umask != 0o77 || !c.SkipACL || !slices.Equal(c.Keeper.PriorityZeroServers, []wire.ServerID{4}) {
		t.Errorf("got umask %o, skipACL %t, priority 0 for %v, %s; want 77, true and [4]", c.Keeper.Umask, c.SkipACL, c.Keeper.PriorityZeroServers, refused)
	}
	_, _, refused = loadKeeperFiles(t, "k.yaml", `path: /k
keeper_server:
  tcp_port: 9181
  server_id: 1
  raft_configuration:
    server: {id: [1, 2, 3], hostname: [k1, k2, k3], port: 9234}
`)
	if want := "each server needs an element of its own"; !strings.Contains(refused, want) {
		t.Errorf("three ids in one server: got %q, want %q", refused, want)
	}
}

func TestKeeperFile_OverrideFileWithWrongRootElementIsRefused(t *testing.T) {
	_, _, refused := loadKeeperFiles(t, "k.xml", keeperXML("", "", ""), "conf.d/other.xml", "<config><listen_host>::1</listen_host></config>")
	if want := "conf.d/other.xml: the root element is <config>, want <clickhouse>"; !strings.Contains(refused, want) {
		t.Errorf("got %q, want %q", refused, want)
	}
}

func TestKeeperFile_SizesMayHaveSuffixes(t *testing.T) {
	c, _, refused := loadKeeperFiles(t, "k.xml", keeperXML("",
		"<coordination_settings><max_request_size>2Mi</max_request_size><snapshot_distance>75k</snapshot_distance></coordination_settings>", ""))
	if refused != "" || c.JuteMaxBuffer != 2<<20 || c.SnapCount != 75000 {
		t.Errorf("got %d and %d, %s; want %d and 75000", c.JuteMaxBuffer, c.SnapCount, refused, 2<<20)
	}
}

// An empty section sets nothing, so a reload must not ask for a restart when one gains its first key or loses its last.
func TestReadFileSettings_OmitsEmptyKeeperSections(t *testing.T) {
	path := filepath.Join(t.TempDir(), "k.xml")
	if err := os.WriteFile(path, []byte(keeperXML("<troupe/>", "<coordination_settings/><feature_flags/>", "")), 0o600); err != nil {
		t.Fatal(err)
	}
	all, err := ReadFileSettings(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		if s.Text == "" {
			t.Errorf("got the empty section %s as a setting, want it omitted", s.Key)
		}
	}
}
