//go:build integration

package pages

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// makeRoot installs this machine's release of Debian in the directory $1, from the mirror that apt uses. The copies of that root
// resolve names only from their hosts file, leave the kernel's settings alone, and let root log in to each other.
const makeRoot = `. /etc/os-release
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" "Component: main" | head -1)
mmdebstrap --quiet --mode=root --variant=essential --dpkgopt=force-unsafe-io --aptopt='Acquire::Retries "3"' \
	--include=systemd,systemd-sysv,cron,logrotate,openssh-server,sudo,openssl,procps,curl,krb5-admin-server \
	"$VERSION_CODENAME" "$1" "deb $mirror $VERSION_CODENAME main"
cd "$1"
sed -i 's/^hosts:.*/hosts: files/' etc/nsswitch.conf
rm -f etc/resolv.conf
: >etc/machine-id
systemctl --quiet --root . mask systemd-sysctl.service systemd-binfmt.service systemd-modules-load.service systemd-pstore.service \
	sys-fs-fuse-connections.mount sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount dev-hugepages.mount \
	fstrim.timer console-getty.service krb5-kdc.service krb5-admin-server.service
install -d -m 700 root/.ssh
chroot . ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp root/.ssh/id_ed25519.pub root/.ssh/authorized_keys
cat >root/.ssh/config <<END
StrictHostKeyChecking accept-new
BatchMode yes
LogLevel error
KexAlgorithms curve25519-sha256
ControlMaster auto
ControlPath /run/ssh-%h
ControlPersist yes
END
`

// debianRoot returns the directory of a fresh Debian installation. It is kept in the user's cache, because it takes a minute to make.
var debianRoot = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	release, err := os.ReadFile("/etc/os-release")
	if err != nil {
		return "", err
	}
	root := filepath.Join(cache, "troupe", fmt.Sprintf("debian-%.6x", sha256.Sum256(append(release, makeRoot...))))
	const unlessCached = `mkdir -p "${1%/*}"
exec 9>"$1.lock"
flock 9
[ ! -d "$1" ] || exit 0
rm -rf --one-file-system "$1.new"
unshare --mount sh -ec "$2" sh "$1.new"
mv "$1.new" "$1"`
	if out, err := exec.Command("sh", "-ec", unlessCached, "sh", root, makeRoot).CombinedOutput(); err != nil {
		return "", fmt.Errorf("install Debian in %s: %w\n%s", root, err, out)
	}
	return root, nil
})

// currentPackage returns the path of the working tree's Debian package.
func currentPackage(t *testing.T) string { return packageOf(t, ".", servertest.TroupeBinary(t)) }

// previousPackage returns the path of the last release's Debian package, with that release's units and scripts.
func previousPackage(t *testing.T) string {
	return packageOf(t, servertest.ReleasedSource(t, servertest.PreviousRelease), servertest.ReleasedBinary(t, servertest.PreviousRelease))
}

// packages has a function for each source directory, which builds its package once.
var packages sync.Map

func packageOf(t *testing.T, source, binary string) string {
	t.Helper()
	build, _ := packages.LoadOrStore(source, sync.OnceValues(func() (string, error) {
		var stderr strings.Builder
		cmd := exec.Command("go", "run", "-C", "../../../cmd/release", ".", "deb", "-source", source, "-binary", binary, "-out", servertest.SharedDir())
		cmd.Stderr = &stderr
		path, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("%v: %w\n%s", cmd.Args, err, &stderr)
		}
		return strings.TrimSpace(string(path)), nil
	}))
	path, err := build.(func() (string, error))()
	require.NoError(t, err)
	return path
}
