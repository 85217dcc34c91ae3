# Runs in the guest: starts the file servers, mounts their shares, and runs the tests.
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin:/busybox HOME=/tmp
busybox mkdir /busybox
busybox --install -s /busybox
hostname guest
ip link set lo up
mount -t tmpfs run /run
mount -t tmpfs tmp /tmp
modprobe -a nfsd nfsv3 nfsv4 cifs nls_utf8
mkdir -p /work/nfs/nfs4 /work/nfs/nfs3 /work/smb /run/rpcbind /run/samba /var/lib/nfs/v4recovery /var/lib/nfs/sm /var/lib/nfs/sm.bak
chown -R troupe:troupe /work/nfs /work/smb

echo 0 >/proc/sys/fs/leases-enable # no delegations: they would hide the locks of the first mount from the second
mount -t nfsd nfsd /proc/fs/nfsd
echo 10 >/proc/sys/fs/nfs/nlm_grace_period
touch /etc/exports /var/lib/nfs/etab
exportfs -o rw,no_root_squash,no_subtree_check,fsid=1 127.0.0.1:/work/nfs
rpcbind
rpc.statd --no-notify
rpc.mountd
rpc.nfsd --grace-time 10 --lease-time 10 4

cat >/run/smb.conf <<END
[global]
smb ports = 445
load printers = no
private dir = /run/samba
state directory = /run/samba
cache directory = /run/samba
log file = /run/samba/log
[share]
path = /work/smb
read only = no
END
printf 'test\ntest\n' | smbpasswd -c /run/smb.conf -s -a troupe
smbd --daemon -l /run/samba -s /run/smb.conf
for _ in $(seq 120); do
	netstat -ltn | grep -q :445 && break
	sleep 1
done

mkdir -p /mnt/nfs4 /mnt/nfs3 /mnt/smb /mnt/nfs4-other /mnt/nfs3-other /mnt/smb-other
mount.nfs 127.0.0.1:/work/nfs/nfs4 /mnt/nfs4 -o vers=4.1
mount.nfs 127.0.0.1:/work/nfs/nfs3 /mnt/nfs3 -o vers=3
mount -t cifs -o username=troupe,password=test,uid=900,gid=900,file_mode=0600,dir_mode=0700,vers=3.0 //127.0.0.1/share /mnt/smb
# Without an attribute cache, every stat needs the file server.
mount.nfs 127.0.0.1:/work/nfs/nfs4 /mnt/nfs4-other -o vers=4.1,nosharecache,actimeo=0
mount.nfs 127.0.0.1:/work/nfs/nfs3 /mnt/nfs3-other -o vers=3,nosharecache,actimeo=0
mount -t cifs -o username=troupe,password=test,uid=900,gid=900,file_mode=0600,dir_mode=0700,vers=3.0,nosharesock,actimeo=0 //127.0.0.1/share /mnt/smb-other

status=0
TROUPE_GUEST_BINARY=/work/troupe /work/volumes.test -test.v -test.timeout 30m -test.run "$(cat /work/pattern)" || status=1
for volume in nfs4 nfs3 smb; do
	echo "backup's removals on $volume"
	TMPDIR=/mnt/$volume /work/backup.test -test.v -test.run '^TestRemoveLocked_' || status=1
done
exit $status
