# The functions that ExternalNode runs on any node of an external cluster. The script of the installation follows, and
# defines enabled, running and stop_etcd. The arguments are etcd's data directory, its separate log directory and the
# owner of both (each may be empty), and a function with its arguments. Each function can be interrupted at any point
# and run again.
set -eu
umask 077
data=$1 wal=$2 owner=$3
shift 3

fail() {
    echo "$1" >&2
    exit 1
}

# The script of a killed run may still be running.
lock() {
    exec 8>>/run/quorate-restore.lock
    flock -w 120 8 || fail "an earlier change still holds /run/quorate-restore.lock"
}

read_file() {
    head -c 1000000 "$1"
}

# Prints the start of a WAL segment, which names the member.
wal_head() {
    set -- "${wal:-$data/member/wal}"/*.wal
    head -c 256 "$1" 2>/dev/null | base64 -w 0
}

# Prints whose data the database has, if there is one.
contents() {
    [ -e "$data/member/snap/db" ] || return 0
    if head -c 256M "$data/member/snap/db" | grep -qaF /registry/; then echo kubernetes; else echo other; fi
}

# mark FILE. Prints a mark that Quorate has left in a member directory, or a hyphen.
mark() {
    found=$(head -c 200 "$1" 2>/dev/null | tr -cd 'a-z0-9-') || found=
    echo "${found:--}"
}

# Prints a directory that a swap could not rename.
immovable() {
    for directory in "$data/member" "$data/member/snap" "${wal:-$data/member/wal}"; do
        [ ! -L "$directory" ] && ! mountpoint -q "$directory" || { echo "$directory" && return; }
    done
}

# Prints whether an etcd is running on the data. bbolt locks the database.
in_use() {
    [ -z "$(wal_head)" ] || [ ! -e "$data/member/snap/db" ] || flock -n "$data/member/snap/db" true || echo yes
}

# facts ETCD. Prints what runs, and each copy of the data with its incarnation and progress.
facts() {
    [ -z "$(immovable)" ] || fail "$(immovable) is a symbolic link or a mount point, so it cannot be replaced"
    ! enabled "$1" || echo enabled
    ! running "$1" || echo running
    cd "$data" 2>/dev/null || return 0
    for copy in . quarantine-* quorate-staged-*; do
        [ ! -d "$copy/member" ] || [ "${copy%.partial}" != "$copy" ] ||
            echo "$copy $(mark "$copy/member/quorate-incarnation") $(mark "$copy/member/quorate-progress")"
    done
}

# progress WORD. etcd's user owns the directory, and could have put a link there.
progress() {
    rm -f "$data/member/quorate-progress.partial"
    (set -C && echo "$1" >"$data/member/quorate-progress.partial")
    chown -h --reference="$data/member" "$data/member/quorate-progress.partial"
    sync "$data/member/quorate-progress.partial"
    mv -T "$data/member/quorate-progress.partial" "$data/member/quorate-progress"
    sync "$data/member"
}

free_bytes() {
    existing=$data
    while [ ! -d "$existing/" ]; do existing=${existing%/*}; done
    echo $(($(stat -f -c '%a * %S' "$existing/")))
}

# A partly deleted directory must not count as staged.
discard() {
    lock
    rm -rf "$data"/quorate-staged-*.partial
    for staged in "$data"/quorate-staged-*; do
        [ ! -e "$staged" ] || { mv -T "$staged" "$staged.partial" && sync "$data"; }
    done
    rm -rf "$data"/quorate-staged-*
    [ -z "$wal" ] || rm -rf "$wal".quorate-staged-*
}

# stage INCARNATION CHECKSUMS. Unpacks standard input.
stage() {
    discard
    for directory in "$data" ${wal:+"${wal%/*}/"}; do
        [ -d "$directory" ] || { install -d -m 700 "$directory" && chown "${owner:-0:0}" "$directory"; }
    done
    incoming=$data/quorate-staged-$1.partial
    mkdir "$incoming"
    # etcd's user could replace the directory with a link, but not once it is the current one.
    cd -P "$incoming"
    [ -O . ] && [ -z "$(ls -A)" ] && [ .. -ef "$data" ] || fail "$incoming was replaced"
    tar -xz --no-same-owner
    printf %s "$2" | sha256sum --status -c || fail "the uploaded files do not match their SHA-256 digests"
    echo "$1" >member/quorate-incarnation
    chown -R "${owner:-$(stat -L -c %u:%g "$data")}" member
    [ -z "$wal" ] || mv -T member/wal "$wal.quorate-staged-$1"
    chown --reference=member .
    find "$incoming" ${wal:+"$wal.quorate-staged-$1"} -exec sync {} +
    [ -z "$wal" ] || sync "${wal%/*}/"
    mv -T "$incoming" "$data/quorate-staged-$1"
    sync "$data"
}

# swap ETCD INCARNATION OLD_INCARNATION. The marked member directory is installed last. etcd would replay an old log
# onto the restored data, so a separate log is replaced too. It stays on its disk, and the old data links to it.
swap() {
    lock
    staged=$data/quorate-staged-$2 log=$wal.quorate-staged-$2
    [ "$(mark "$data/member/quorate-incarnation")" != "$2" ] || return 0
    [ -d "$staged/member" ] || fail "the restored data is missing from $data"
    [ -z "$wal" ] || [ -d "$log" ] || [ ! -d "$data/member" ] || fail "the restored log $log is missing"
    ! running "$1" || fail "etcd was enabled again after Quorate had stopped it"
    [ ! -e "$data/member/snap/db" ] || flock -w 5 "$data/member/snap/db" true || fail "etcd is still running on $data"
    if [ -d "$wal" ] && [ -d "$log" ]; then
        old=$wal.quarantine-$3.$(date +%s)
        [ ! -d "$data/member" ] || { ln -sfn "$old" "$data/member/quorate-wal" && sync "$data/member"; }
        mv -T "$wal" "$old"
        sync "${wal%/*}/"
    fi
    if [ -d "$data/member" ]; then
        quarantine=$data/quarantine-$3
        [ ! -e "$quarantine/member" ] && [ ! -L "$quarantine" ] || quarantine=$quarantine.$(date +%s)
        mkdir -p "$quarantine"
        mv -T "$data/member" "$quarantine/member"
        sync "$quarantine" "$data"
    fi
    [ -z "$wal" ] || [ ! -d "$log" ] || { mv -T "$log" "$wal" && sync "${wal%/*}/"; }
    mv -T "$staged/member" "$data/member"
    sync "$data"
    rmdir "$staged"
}

# copy_data QUARANTINE. "." stands for the data that is in place. tar exits with 1 if a running etcd changes a file.
# The log is copied last, because etcd does not start on a database that is ahead of it.
copy_data() {
    member=$data/$1/member log=$data/$1/member/wal
    [ -d "$member" ] || fail "$member does not exist"
    [ "$1" != . ] || log=${wal:-$log}
    [ ! -d "$member/quorate-wal" ] || log=$member/quorate-wal
    set -- -T /dev/null
    [ ! -d "$member/snap" ] || set -- -C "$member" snap
    [ ! -d "$log" ] || set -- "$@" -C "$log" .
    tar -c -I 'gzip -1' --exclude '*.tmp' --transform 's,^\.,wal,' "$@" || [ $? = 1 ]
}
