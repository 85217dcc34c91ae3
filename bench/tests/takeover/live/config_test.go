//go:build integration

package live

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/bench/servers/lan"
)

// superDigest makes super:secret the old ensemble's superuser, who may reconfigure it.
const superDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="

const digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required"

func (s *site) file(name string) string { return filepath.Join(s.dir, name) }

// writeCredentials writes the files that all servers and clients share.
func (s *site) writeCredentials() {
	files := map[string][]byte{"trust.jks": s.ca.TrustJKS(s.T), "trust.pem": s.ca.CertificatePEM(), "wrong.jks": certtest.NewCA(s.T, "wrong").TrustJKS(s.T)}
	for _, v := range s.servers() {
		files[v.name+".jks"] = s.ca.Issue(s.T, certtest.NamedTemplate(v.name, v.ip())).JKS(s.T)
	}
	for _, name := range []string{"app", "other"} {
		client := s.ca.Issue(s.T, certtest.NamedTemplate(name, lan.IP(0)))
		files[name+".pem"] = client.PEM(s.T)
		files[name+".jks"] = client.JKS(s.T)
	}
	certtest.Write(s.T, s.dir, files)
	for name, password := range map[string]string{"jaas.conf": "peer-secret", "wrong.conf": "wrong"} {
		text := fmt.Sprintf("QuorumServer { %s user_peer=\"peer-secret\"; };\nQuorumLearner { %[1]s username=\"peer\" password=%q; };\n", digestModule, password)
		// ZooKeeper wants this section in every JAAS file. Clients can use it only with the SASL provider.
		text += fmt.Sprintf("Server { %s user_app=\"app-secret\" user_other=\"other-secret\"; };\n", digestModule)
		s.write(s.file(name), text)
	}
	hosts := "127.0.0.1 localhost\n"
	for _, v := range s.servers() {
		hosts += v.ip() + " " + v.name + "\n"
	}
	s.write(s.file("hosts"), hosts)
	s.write(s.file("secret"), strings.Repeat("5e", 32))
	require.NoError(s.T, os.Mkdir(s.file("bin"), 0o700))
	require.NoError(s.T, os.Symlink(s.Troupe, s.file("bin/troupe")))
}

// jaasFlag returns the JVM flag that names the servers' JAAS file, if they have one.
func (s *site) jaasFlag() []string {
	if !s.PeerSASL && !s.ClientSASL {
		return nil
	}
	return []string{"-Djava.security.auth.login.config=" + s.file("jaas.conf")}
}

func (s *site) stores(prefix, name string) string {
	return fmt.Sprintf("%skeyStore.location=%s\n%[1]skeyStore.password=%[4]s\n%[1]strustStore.location=%[3]s\n%[1]strustStore.password=%[4]s\n",
		prefix, s.file(name+".jks"), s.file("trust.jks"), certtest.Password)
}

// configure writes the server's zoo.cfg and myid. The settings that users copy from the old servers are the same for both.
func (v *server) configure() {
	var b strings.Builder
	add := func(wanted bool, lines ...string) {
		if wanted {
			b.WriteString(strings.TrimSpace(strings.Join(lines, "\n")) + "\n")
		}
	}
	add(true, "tickTime=1000", "initLimit=60", "syncLimit=20", "maxSessionTimeout=300000", "maxClientCnxns=0", "admin.enableServer=false",
		"dataDir="+v.path("data"))
	add(v.PlaintextPort, fmt.Sprint("clientPort=", clientPort))
	add(v.ClientTLS, fmt.Sprint("secureClientPort=", securePort), "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
		v.stores("ssl.", v.name))
	add(v.ClientSASL, "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
	add(v.PeerSASL, "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true")
	ensemble, voters := v.new, v.NewVoters
	if v.isOld() {
		ensemble, voters = v.old, v.OldVoters
		add(true, "forceSync=no", "preAllocSize=64", "quorum.cnxn.threads.size=6", "dataLogDir="+v.path("txlog"))
		add(v.ReconfigEnabled, "reconfigEnabled=true")
		add(v.OldVoters == 1 || v.NewVoters == 1, "standaloneEnabled=false")
		add(v.PeerTLS, "sslQuorum=true", v.stores("ssl.quorum.", v.name))
		add(v.PortUnification, "portUnification=true")
	} else {
		add(true, v.followLine())
		add(v.PeerSASL || v.ClientSASL, "java.security.auth.login.config="+v.file("jaas.conf"))
		add(v.NewPeerTLS, "sslQuorum=true", v.stores("ssl.quorum.", v.name))
		add(v.PeerSASL && !v.NewPeerTLS, "quorumSecretFile="+v.file("secret"))
	}
	for i, m := range ensemble {
		line := fmt.Sprintf("server.%d=%s:%d:%d", m.id, m.ip(), quorumPort, electionPort)
		add(i < voters, line)
		add(i >= voters, line+":observer")
		add(i >= voters && m == v, "peerType=observer")
	}
	v.write(v.path("zoo.cfg"), b.String())
	v.write(v.path("data/myid"), fmt.Sprintln(v.id))
}

func (s *site) followLine() string {
	return "follow=" + strings.Join(addresses(s.old[:s.OldVoters], quorumPort), ",")
}

// edit replaces a pattern in the server's zoo.cfg, and in the files into which ZooKeeper moves the server.N lines.
func (v *server) edit(pattern, replacement string) {
	files, err := filepath.Glob(v.path("zoo.cfg*"))
	require.NoError(v.T, err)
	for _, file := range files {
		v.write(file, regexp.MustCompile("(?m)"+pattern).ReplaceAllString(v.read(file), replacement))
	}
}

func (v *server) appendConfig(lines ...string) {
	v.write(v.path("zoo.cfg"), v.read(v.path("zoo.cfg"))+strings.Join(lines, "\n")+"\n")
}
