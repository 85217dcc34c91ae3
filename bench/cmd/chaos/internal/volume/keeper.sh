# Mounts a new file system on the directory $1, and freezes it on request. At the end of its input, which also comes
# when the process that has started it is killed, it thaws the file system, copies its files into the directory below,
# and unmounts it. Each request is answered with a last line "ok" or "failed".
trap '' HUP INT QUIT TERM PIPE
exec 2>&1
PATH=$PATH:/usr/sbin:/sbin
dir=$1
image=$dir.img

answer() { if [ "$1" = 0 ]; then echo ok; else echo failed; fi; }

# The working directory stays the one below the mount. Without barriers, an fsync does not cost several on the host.
command -v fsfreeze >/dev/null || { echo "fsfreeze is not installed"; exit 1; }
cd "$dir" && truncate -s 16G "$image" &&
	mkfs.ext4 -q -m 0 -N 65536 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$image" &&
	mount -o loop,noatime,nobarrier,noinit_itable "$image" "$dir"
status=$?
rm -f "$image"
[ $status = 0 ] || exit 1
rmdir "$dir/lost+found"

# By its path, fsfreeze would freeze the host's file system if somebody had unmounted this one.
exec 3<"$dir"
volume=/proc/self/fd/3
answer 0

while read -r request; do
	[ "$request" = freeze ] || continue
	fsfreeze --freeze $volume || { answer 1; continue; }
	answer 0
	# A killed process keeps its end of the pipe open while one of its threads is blocked on the file system.
	timeout --signal KILL 10m head -n 1 >/dev/null
	status=$?
	fsfreeze --unfreeze $volume || status=1
	answer $status
done

cp -a $volume/. .
status=$?
exec 3<&-
umount --lazy "$dir" || status=1
answer $status
