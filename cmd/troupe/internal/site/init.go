package site

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/persistence/durable"
)

const superUser = "super"

const configTemplate = `dataDir=/var/lib/troupe
tickTime=2000
initLimit=10
syncLimit=5
%sreconfigEnabled=true
standaloneEnabled=false

# mTLS for clients
secureClientPort=2281
ssl.keyStore.location=/etc/troupe/server.pem
ssl.trustStore.location=/etc/troupe/ca.pem

# TLS between the servers, which a client's certificate must not give access to
quorumSecretFile=/etc/troupe/secret
quorumSecretAcceptFile=/etc/troupe/secret.accept

# every client authenticates with SASL, and is confined to its grants and its quota
java.security.auth.login.config=/etc/troupe/jaas.conf
sessionRequireClientSASLAuth=true
superUser=super
authProvider.grants=/etc/troupe/grants
enforceQuota=true

# the admin port has TLS, and other machines get only its probes, unless they are super users
admin.serverAddress=0.0.0.0
admin.forceHttps=true
ssl.quorum.keyStore.location=/etc/troupe/server.pem
ssl.quorum.trustStore.location=/etc/troupe/ca.pem
admin.superUsersOnly=true
admin.probesOnly=true

# Prometheus metrics on port 7000
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
`

const backupTemplate = `BACKUP_TO="%s"
BACKUP_OPTIONS=--every 20s --keep 30d --metrics-address :9142
#AWS_ACCESS_KEY_ID=
#AWS_SECRET_ACCESS_KEY=
#AWS_REGION=
#AWS_ENDPOINT_URL=
`

// InitOptions are the decisions that a new site needs.
type InitOptions struct {
	Hosts   []string
	Backup  string // a directory on the first host or an S3 URL; "" for no backup
	SSHUser string
}

var hostName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,199}$`)

// checkHost refuses a host whose certificate would take the name of another file, or that ssh would take for a flag.
func checkHost(host string) error {
	switch {
	case !hostName.MatchString(host) && net.ParseIP(host) == nil:
		return output.Usagef("%q is no host name or IP address; give it without a user and without a port", host)
	case slices.Contains([]string{caFile, superCertFile, clientCertFile}, strings.ToLower(host)+".pem"):
		return output.Usagef("the file %s.pem has another purpose: give that server's full host name", host)
	}
	return nil
}

func (o InitOptions) check() error {
	for i, host := range o.Hosts {
		if err := checkHost(host); err != nil {
			return err
		}
		if slices.ContainsFunc(o.Hosts[:i], func(other string) bool { return strings.EqualFold(other, host) }) {
			return output.Usagef("the host %s is given twice", host)
		}
	}
	isLocation := strings.HasPrefix(o.Backup, "/") || strings.HasPrefix(o.Backup, "s3://")
	if o.Backup != "" && (!isLocation || strings.ContainsAny(o.Backup, "\"\\$`\r\n")) {
		return output.Usagef("--backup is %q; want an absolute path on the first server or s3://BUCKET/PREFIX, without quotes, $ or backslashes", o.Backup)
	}
	return nil
}

// Init writes a new site to a directory that is missing or empty.
func Init(dir string, o InitOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	dir = filepath.Clean(dir)
	switch entries, err := os.ReadDir(dir); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case len(entries) > 0:
		return output.Errorf(output.PreconditionFailed, "%s exists and is not empty, so nothing was written: choose another directory with --site", dir)
	default: // it may be a mount point, or the shell's working directory
		if err := os.Chmod(dir, 0o700); err != nil {
			return err
		}
		return writeSite(dir, o)
	}
	if err := durable.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return err
	}
	incomplete, err := os.MkdirTemp(filepath.Dir(dir), ".troupe-init-")
	if err != nil {
		return err
	}
	if err = writeSite(incomplete, o); err == nil {
		err = durable.Rename(incomplete, dir)
	}
	return errors.Join(err, os.RemoveAll(incomplete))
}

func writeSite(dir string, o InitOptions) (err error) {
	s := &Site{dir: dir, records: records{SSHUser: o.SSHUser, GrantsConfirmed: true}}
	var lines strings.Builder
	for i, host := range o.Hosts {
		fmt.Fprintf(&lines, "server.%d=%s:3888\n", i+1, net.JoinHostPort(host, "2888"))
	}
	config := fmt.Sprintf(configTemplate, &lines)
	if s.config, err = parseZooCfg([]byte(config)); err != nil {
		return err
	}
	files := map[string]string{
		jaasFile: fmt.Sprintf("Server {\n    org.apache.zookeeper.server.auth.DigestLoginModule required\n    %s=%s;\n};\n",
			currentPrefix+superUser, quoteJAAS(newPassword())),
		grantsFile: emptyGrants,
		secretFile: newPassword() + newPassword() + "\n",
		acceptFile: "",
	}
	if o.Backup != "" {
		files[o.Hosts[0]+"."+backupFile] = fmt.Sprintf(backupTemplate, o.Backup)
	}
	for name, content := range files {
		if err := s.write(name, content); err != nil {
			return err
		}
	}
	if err := s.createCA(); err != nil {
		return err
	}
	for _, host := range o.Hosts {
		if err := s.issue(host+".pem", serverTemplate(host)); err != nil {
			return err
		}
	}
	if err := s.issue(superCertFile, clientTemplate(superUser)); err != nil {
		return err
	}
	if err := errors.Join(s.saveRecords(), s.setPhase(phaseNew), s.writeCredentials()); err != nil {
		return err
	}
	return s.write(configFile, config) // last, because it makes the directory a site
}
