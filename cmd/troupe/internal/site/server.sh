# shellcheck shell=sh
# What 'troupe deploy' runs as root on a server. It appends one function that calls these, so a script that is cut short
# does nothing. Only builtins get the files' content as arguments, which keeps it out of the process list.
set -eu
umask 077
export LC_ALL=C
config=/etc/troupe/zoo.cfg
managed='ca.pem jaas.conf grants secret secret.accept server.pem backup.env zoo.cfg copied.sha256'
# This file exists from the copy of a backup.env until the service has stored a backup with it.
backup_pending=/etc/troupe/backup.pending

fail() {
	echo "$1" >&2
	exit 1
}

fingerprint() {
	for file in $managed; do
		[ ! -e "$file" ] || sha256sum "$file"
	done | sha256sum | cut -c-64
}

# lock keeps two administrators apart.
lock() {
	command -v troupe >/dev/null || fail "Troupe's package is not installed"
	cd /etc/troupe
	exec 9<.
	flock -w 60 9 || fail "another deployment is running"
}

is_running() { systemctl is-active --quiet troupe; }

is_serving() { troupe status "$config" 2>/dev/null | grep -qE '^Mode: (leader|follower|observer)$'; }

# inspect DATA_DIR prints the server's state. The prefix tells its lines from what a login prints.
inspect() {
	lock
	for file in $managed; do
		[ ! -e "$file" ] || printf 'troupe:file %s %s\n' "$file" "$(base64 -w0 "$file")"
	done
	if is_running; then echo troupe:running; fi
	if is_running && is_serving; then echo troupe:serving; fi
	if [ -e "$1/troupe" ] || [ -e "$1/version-2" ]; then echo troupe:data; fi
	if [ -e "$1/myid" ]; then echo "troupe:myid $(tr -cd 0-9 <"$1/myid")"; fi
	if [ -e "$backup_pending" ]; then echo troupe:backup_pending; fi
	echo "troupe:fingerprint $(fingerprint)"
}

# begin FINGERPRINT prepares an installation, unless the files have changed since inspect.
begin() {
	lock
	[ "$(fingerprint)" = "$1" ] || fail "its files have changed during this command; run it again"
	rm -rf incoming
	mkdir -p incoming/new incoming/old
	trap 'rm -rf /etc/troupe/incoming' EXIT
}

# stage NAME GROUP MODE BASE64
stage() {
	printf %s "$4" | base64 -d >"incoming/new/$1"
	chgrp "$2" "incoming/new/$1"
	chmod "$3" "incoming/new/$1"
	sync "incoming/new/$1"
}

# install_staged puts the record last, so that it never claims more than the server has.
install_staged() {
	installed=
	[ ! -e incoming/new/backup.env ] || : >"$backup_pending"
	for file in $managed; do
		[ -e "incoming/new/$file" ] || continue
		[ ! -e "$file" ] || cp -Pp "$file" incoming/old/
		mv "incoming/new/$file" .
		installed="$installed $file"
	done
	sync .
}

# verify COMMAND... puts the previous files back if the command fails, so that the server can still restart.
verify() {
	result=$("$@" 2>incoming/errors) && return
	for file in $installed; do
		if [ -e "incoming/old/$file" ]; then mv "incoming/old/$file" .; else rm "$file"; fi
	done
	sync .
	if [ -n "$installed" ] && is_running; then
		troupe reload "$config" >/dev/null 2>>incoming/errors || echo "it refuses its previous files, too" >>incoming/errors
	fi
	fail "$(cat incoming/errors)${installed:+
its previous files were put back}"
}

check() { troupe check "$config" >&2; }

reload() {
	verify troupe reload "$config" --json
	printf 'troupe:reloaded %s\n' "$(printf %s "$result" | base64 -w0)"
}

# write_id DATA_DIR ID
write_id() {
	is_running || systemctl stop troupe # systemd keeps restarting a server that lacks its id, and the next attempt would succeed
	install -d -o troupe -g troupe -m 750 "$1"
	echo "$2" >"$1/myid.new"
	chown troupe:troupe "$1/myid.new"
	sync "$1/myid.new"
	mv "$1/myid.new" "$1/myid"
}

start() {
	result=$(check 2>&1) || fail "$result"
	systemctl enable --quiet --now troupe
}

# await WAIT COMMAND... repeats a command for that many seconds, until it succeeds.
await() {
	deadline=$(($(date +%s) + $1))
	shift
	until "$@"; do
		[ "$(date +%s)" -lt "$deadline" ] || return 1
		sleep 0.2
	done
}

# restart WAIT
restart() {
	lock
	result=$(check 2>&1) || fail "$result"
	result=$(troupe ensemble health "$config" --can-stop self --wait "$1s" 2>&1) || fail "$result"
	systemctl restart troupe
	await "$1" is_serving || fail "it does not serve after its restart: $(troupe status "$config" 2>&1)"
}

# await_health WAIT
await_health() {
	result=$(troupe ensemble health "$config" --wait "$1s" 2>&1) || fail "$result"
	echo "troupe:health $(echo "$result" | grep -m1 '^healthy')"
}

backup_log() { journalctl --quiet --output cat "_SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID troupe-backup)"; }

has_backup_result() { backup_log | grep -qE '"code":"backup_(published|failed)"'; }

enable_backup() {
	directory=$(sed -n 's/^BACKUP_TO="\{0,1\}\(\/[^"]*\)"\{0,1\}$/\1/p' /etc/troupe/backup.env | tail -n 1)
	# An empty directory may be a new mount point. One with content is not Troupe's to give away.
	if [ -n "$directory" ] && [ -z "$(ls -A "$directory" 2>/dev/null)" ]; then install -d -m 700 -o troupe -g troupe "$directory"; fi
	systemctl enable --quiet troupe-backup
	systemctl restart troupe-backup
}

# start_backup WAIT succeeds once the service has stored a backup.
start_backup() {
	enable_backup
	if ! await "$1" has_backup_result || ! backup_log | grep -q '"code":"backup_published"'; then
		fail "the service has stored no backup: $(journalctl --quiet --output cat --unit troupe-backup --lines 3)"
	fi
	rm -f "$backup_pending"
}
