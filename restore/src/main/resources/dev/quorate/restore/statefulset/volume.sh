# The functions that VolumeJobs runs on the volumes of one member. The arguments are the mount point of the data
# volume, etcd's data directory, its separate log directory or "-", and a function with its arguments. Each function
# can be interrupted at any point and run again.
set -eu
umask 007
mount=$1 data=$2 wal=${3#-}
shift 3
# Some start scripts empty the data directory, so other copies go beside it if the volume allows that.
home=${data%/*}
[ "$data" != "$mount" ] && [ -w "$home" ] || home=$data
logs=${wal%/*}
logs=${logs:-$home}

fail() {
    echo "$1" >&2
    exit 1
}

# The script of a killed run may still be running.
lock() {
    exec 8<"$mount"
    flock 8
}

# describe NAME MEMBER. Prints the incarnation that a member directory was restored as, and whether etcd has used it.
describe() {
    [ -d "$2" ] || return 0
    mark=$(head -c 200 "$2/quorate-incarnation" 2>/dev/null | tr -cd 'a-z0-9-') used=-
    if [ -n "$mark" ] && [ -n "$(find "$2" -type f \( -name quorate-started -o -newer "$2/quorate-incarnation" \))" ]; then
        used=started
    fi
    echo "$1 ${mark:--} $used"
}

facts() {
    for directory in "$mount" "$data" "$data/member" "$data/member/snap" "${wal:-$data/member/wal}"; do
        [ ! -e "$directory" ] || { [ -r "$directory" ] && [ -x "$directory" ]; } || fail "user $(id -u) cannot read $directory"
    done
    [ ! -d "$data/member/snap" ] || [ -d "${wal:-$data/member/wal}" ] || echo no-log
    describe . "$data/member"
    for copy in "$home"/quarantine-* "$home"/quorate-staged-*; do
        case $copy in *.partial) ;; *) describe "${copy##*/}" "$copy/member" ;; esac
    done
}

free_bytes() {
    echo $(($(stat -f -c '%a * %S' "$mount")))
}

# A partly deleted directory must not count as staged.
discard() {
    lock
    rm -rf "$home"/quorate-staged-*.partial
    for staged in "$home"/quorate-staged-*; do
        [ ! -e "$staged" ] || mv -T "$staged" "$staged.partial"
    done
    sync -f "$mount"
    rm -rf "$home"/quorate-staged-* "$logs"/quorate-staged-*
}

# stage INCARNATION BYTES CHECKSUMS. Unpacks standard input, which Kubernetes never closes.
stage() {
    discard
    incoming=$home/quorate-staged-$1.partial
    mkdir -p "$incoming" "$logs"
    head -c "$2" | tar -xzo -C "$incoming"
    (cd "$incoming" && printf %s "$3" | sha256sum -c >/dev/null) || fail "the uploaded files do not match their SHA-256 digests"
    echo "$1" >"$incoming/member/quorate-incarnation"
    chmod -R g+rwX "$incoming"
    owner=$data/member
    [ -d "$owner" ] || owner=$home
    [ "$(id -u)" != 0 ] || chown -R "$(stat -c %u:%g "$owner")" "$incoming"
    [ -z "$wal" ] || mv -T "$incoming/member/wal" "$logs/quorate-staged-$1.wal"
    sync -f "$incoming" "$logs"
    mv -T "$incoming" "$home/quorate-staged-$1"
    sync "$home"
}

# swap INCARNATION OLD_INCARNATION. The marked member directory is installed last. etcd would replay an old log onto
# the restored data, so a separate log directory is replaced too.
swap() {
    lock
    staged=$home/quorate-staged-$1 log=$logs/quorate-staged-$1.wal
    [ "$(cat "$data/member/quorate-incarnation" 2>/dev/null)" != "$1" ] || return 0
    [ -d "$staged/member" ] || fail "the restored data is missing from $home"
    [ ! -e "$data/member/snap/db" ] || flock -n "$data/member/snap/db" true || fail "etcd is still running on $data"
    name=quarantine-$2 n=0
    while [ -e "$home/$name/member" ] || { [ -d "$log" ] && [ -d "$wal" ] && [ -e "$logs/$name/wal" ]; }; do
        n=$((n + 1))
        name=quarantine-$2.$n
    done
    [ ! -d "$log" ] || quarantine "$wal" "$logs/$name" wal
    # With these files, Bitnami's start script would delete the data or look for the old member.
    quarantine "$data/member_id" "$home/$name" member_id
    quarantine "${data%/*}/member_removal.log" "$home/$name" member_removal.log
    quarantine "$data/member" "$home/$name" member
    mkdir -p "$data"
    [ ! -d "$log" ] || { mv -T "$log" "$wal" && sync "$logs"; }
    mv -T "$staged/member" "$data/member"
    sync "$data"
    rmdir "$staged"
}

# quarantine PATH DIRECTORY NAME
quarantine() {
    [ -e "$1" ] || return 0
    mkdir -p "$2"
    mv -T "$1" "$2/$3"
    sync "$2" "${2%/*}" "${1%/*}"
}

started() {
    : >>"$data/member/quorate-started"
    sync "$data/member"
}

# copy snap|wal QUARANTINE. "." stands for the data that is in place. tar exits with 1 if etcd changes a file.
copy() {
    directory=$home/$2/member/$1
    [ "$2" != . ] || directory=$data/member/$1
    if [ "$1" = wal ] && [ -n "$wal" ]; then
        directory=$logs/$2/wal
        [ "$2" != . ] || directory=$wal
    fi
    if [ -d "$directory" ]; then set -- -C "$directory" .; else set -- -T /dev/null; fi
    tar -c -I 'gzip -1' --exclude '*.tmp' "$@" || [ $? = 1 ]
}

"$@"
