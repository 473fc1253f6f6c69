#!/bin/sh
# Usage: unshare --mount --pid --fork --mount-proc sweep.sh SCRIPT CALLS
#
# Runs the shell commands CALLS, in which "run ARGUMENTS" runs the file SCRIPT. They must succeed without an attacker.
# Then repeats them for each path that etcd's account could replace, and prints the links that root has followed.
set -eu
[ $$ = 1 ] || { echo "this script needs its own namespaces" >&2 && exit 2; }
attacker=$(cat "${0%/*}/attacker.sh") script=$(cat "$1") calls=$2
cd /
mount -t tmpfs -o mode=755,strictatime none /run
mount -t tmpfs -o mode=755 none /var/lib
mkdir /var/lib/etcd /var/lib/log
mount -t tmpfs -o mode=755 none /var/lib/log
export DATA=/var/lib/etcd/default WAL=/var/lib/log/wal ATTACK=list TARGET='' TYPE='' SUMS

member() {
    mkdir -p "$1/member/snap" "$1/member/wal"
    echo "$2" | tee "$1/member/snap/db" >"$1/member/wal/0.wal"
}

# As on Debian, etcd's account also owns the parent of its data directory.
reset() {
    rm -rf /run/victim /var/lib/quorate-etcd
    find /var/lib/etcd /var/lib/log -mindepth 1 -delete
    member $DATA old
    cp -r $DATA/member/wal $WAL
    chown -R games: /var/lib/etcd /var/lib/log
}

run() {
    sh -c "$attacker
[ $ATTACK != keep ] || plant || true
$script" sh "$@" <"${INPUT:-/run/upload.tar.gz}"
}

# expect COMMAND... Checks a result. During an attack, the check itself would follow the link.
expect() {
    [ "$ATTACK" != list ] || "$@"
}

try() {
    ATTACK=$1
    reset
    (eval "$calls") >/dev/null 2>&1 || true
    (eval "$attacker" && check_victim)
}

member /run/upload new
(echo gzip && tar -cz -C /run/upload member) >/run/upload.tar.gz
SUMS=$(cd /run/upload && sha256sum member/*/*)
: >/run/followed
reset
(eval "$calls") >&2

# To save time, the contents of staged and quarantined copies are attacked only once they are in place.
sort -u /run/targets | grep -vE '(staged|quarantine).*(member|wal)/|\.(before|quarantine)-.*/' | while read -r TYPE TARGET; do
    try keep
    try race
done
TYPE=d TARGET=$DATA
try cd
sort -u /run/followed
