# Usage: sh copy.sh [HOST...]
# Copies this directory's configuration and credentials to the given servers, or to all. See 'troupe help production'.
#
# A server's files are replaced only if they came from this directory, however long ago. Each copy has a random id, which
# is stored in the server's copied.sha256 and in copies.log here. Checksums alone would not do: adding a user and revoking
# it restores the earlier files, so a duplicate of this directory from in between would recognize them, and add the user again.
set -e

# on_server installs the files in /etc/troupe/incoming, and prints the id that the server has afterwards.
on_server='set -e
umask 077
trap "rm -r /etc/troupe/incoming" EXIT
refuse() { echo "$1: see troupe help production" >&2; exit 1; }
cd /etc/troupe/incoming
mv "$host.pem" server.pem
set -- ca.pem jaas.conf secret secret.accept server.pem zoo.cfg
if [ -e ../copied.sha256 ]; then
	(cd .. && sha256sum --quiet --check copied.sha256 >&2) || refuse "a file was changed on $host"
	last=$(sed -n "s/^# copy //p" ../copied.sha256)
	if sha256sum --status --check ../copied.sha256; then
		id=${last:-$id} # nothing changes, so the directory that made the last copy is still up to date
	elif ! grep -qxF "${last:-none}" copies.log; then
		refuse "$host has files from another copy of troupe-pki"
	fi
fi
chgrp troupe "$@"
chmod 640 "$@"
chmod 644 zoo.cfg ca.pem
{ echo "# copy $id"; sha256sum "$@"; } >copied.sha256
mv "$@" copied.sha256 ..
echo "$id"'

hosts=${*:-$(sh hosts.sh)}
trap '[ $? = 0 ] || echo "copy.sh failed on $host" >&2' EXIT
for host in $hosts; do
	id=$(openssl rand -hex 16)
	echo "$id" >>copies.log # in advance, because the connection may break after the server has installed the files
	set -- zoo.cfg jaas.conf secret secret.accept ca.pem "$host.pem" copies.log
	ssh "root@$host" "rm -rf /etc/troupe/incoming && install -d -m 700 /etc/troupe/incoming"
	scp "$@" "root@$host:/etc/troupe/incoming/"
	id=$(ssh "root@$host" "host=$host id=$id; $on_server")
	grep -qxF "$id" copies.log || echo "$id" >>copies.log
done
