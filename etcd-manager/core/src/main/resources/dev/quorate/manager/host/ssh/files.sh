# Stages, swaps and quarantines etcd's data for all host scripts. HostScript.java puts this file before each of them.
#
# The scripts run as root, and etcd's account can replace anything in its directories with a link at any time. A check
# of a path says nothing about its next use. So every function here first makes a directory the working directory,
# which no rename can redirect, and then uses its direct entries with commands that follow no link. Trees are built in
# a new directory that only root can enter. All paths are absolute, and a NAME is an entry of the working directory.

refuse() {
    printf '%s\n' "$1" >&2
    exit 1
}

is_root() {
    [ "$(id -u)" = 0 ]
}

# enter DIRECTORY. Changes the working directory one component at a time. Root follows a link only if no other account
# can write to any directory above the link.
enter() {
    local rest="$1/" shared='' links=0 name expected found
    cd /
    while [ -n "$rest" ]; do
        name=${rest%%/*} rest=${rest#*/}
        [ -n "$name" ] || continue
        if [ -L "./$name" ]; then
            if [ -n "$shared" ] && is_root; then
                refuse "$PWD/$name is a symbolic link that an account other than root could have planted"
            fi
            [ $((links += 1)) -le 40 ] || refuse "$1: Too many levels of symbolic links"
            rest=$(readlink "./$name")/$rest
            case $rest in /*) cd / ;; esac
            continue
        fi
        [ -z "$shared" ] || expected=$(stat -c %d:%i "./$name") || exit 1
        cd -P "./$name" && found=$(stat -c '%d:%i %u %A' .) || exit 1
        [ -z "$shared" ] || [ "${found%% *}" = "$expected" ] || refuse "$1 was replaced by another account"
        case ${found#* } in '0 d'????-??-?) ;; *) shared=yes ;; esac
    done
}

# inside DIRECTORY COMMAND...
inside() (
    enter "$1"
    shift
    "$@"
)

# enter_new DIRECTORY. Creates and enters a directory that no other account can enter.
enter_new() {
    # Unlike a umask, the mode also limits a default ACL.
    inside "${1%/*}" mkdir -m 0700 "./${1##*/}" || exit 1
    enter "$1"
    is_root || return 0
    [ -n "$(find . -maxdepth 0 -uid 0 -empty ! -perm /077)" ] || refuse "$1 was replaced by another account"
}

# make_directory DIRECTORY MODE [OWNER]. Leaves an existing directory as it is.
make_directory() (
    [ ! -d "$1/" ] || return 0
    make_parent "$1"
    enter_new "$1"
    chmod "$2" .
    [ -z "${3-}" ] || chown "$3" .
    sync . ..
)

make_parent() (
    parent=${1%/*}
    [ ! -d "$parent/" ] || return 0
    make_parent "$parent"
    enter "${parent%/*}"
    mkdir -m 0755 "./${parent##*/}"
    sync .
)

owner_of() {
    inside "$1" stat -c %u:%g .
}

# nearest DIRECTORY. Prints the directory, or else the closest one above it that exists.
nearest() {
    existing=$1
    while [ ! -d "$existing/" ]; do existing=${existing%/*}; done
    echo "$existing/"
}

# require_writable DIRECTORY... A directory that does not exist yet needs a writable parent.
require_writable() {
    local directory
    for directory; do
        [ -w "$(nearest "$directory")" ] || refuse "$directory is not writable for user $(id -u)"
    done
}

# require_small_files DIRECTORY... Refuses unless a unit or a manifest can be written there.
require_small_files() {
    local directory
    require_writable "$@"
    for directory; do
        case $(stat -f -c %f/%b "$(nearest "$directory")") in 0/[1-9]*) refuse "the disk of $directory is full" ;; esac
    done
}

# Refuses unless the programs that stage and swap data are installed.
require_programs() {
    local program
    for program in tar gzip sha256sum flock find sync; do
        command -v $program >/dev/null || refuse "$program is not installed"
    done
}

# used_bytes PATH... Counts those that exist.
used_bytes() {
    du -csxB 1 "$@" 2>/dev/null | tail -n 1 | cut -f 1
}

# require_log_space DATA_DIRECTORY LOG_PARENT [LEFTOVER_BYTES]. On a disk of its own, the new log takes 64 MB, and the
# etcd that still runs there exits if it cannot allocate as much again.
require_log_space() {
    local disk
    disk=$(nearest "$2")
    [ "$(stat -c %d "$disk")" = "$(stat -c %d "$(nearest "$1")")" ] ||
        [ $(($(stat -f -c '%a * %S' "$disk") + ${3:-0})) -ge $((128 << 20)) ] ||
        refuse "not enough space in $2: the restored log and etcd need 128 MiB"
}

# move SOURCE TARGET. Renames durably. Both must be on one file system, because a copy could follow links.
move() (
    enter "${1%/*}"
    exec 6<.
    enter "${2%/*}"
    mv -fT "/proc/self/fd/6/${1##*/}" "./${2##*/}"
    sync . /proc/self/fd/6/
)

# remove PATH... Deletes those that exist, with their contents.
remove() {
    local path
    for path; do
        [ -e "$path" ] || [ -L "$path" ] || continue
        inside "${path%/*}" rm -rf --one-file-system "./${path##*/}"
    done
}

# read_start FILE [BYTES [OFFSET]]. Prints the start of a file or of its rest, by default enough for a record.
read_start() {
    inside "${1%/*}" dd if="./${1##*/}" iflag=nofollow,nonblock,count_bytes,skip_bytes bs=64K count="${2:-5000}" skip="${3:-0}" status=none
}

# read_mark FILE. Prints a word that Quorate has left in a member directory, or a hyphen.
read_mark() {
    local word=''
    [ ! -e "$1" ] || word=$(read_start "$1" 200 2>/dev/null | tr -cd 'a-z0-9-')
    echo "${word:--}"
}

# write_mark FILE WORD
write_mark() (
    enter "${1%/*}"
    name=./${1##*/}
    umask 022
    rm -f "$name.partial"
    echo "$2" | dd of="$name.partial" conv=excl,fsync status=none
    mv -fT "$name.partial" "$name"
    sync .
)

# take_lock FILE SECONDS. Locks a file on descriptor 9, or returns 1. A shell cannot open a file without following a
# link, so this opens it only for reading, and then checks what it has opened.
take_lock() {
    local name="./${1##*/}"
    enter "${1%/*}"
    [ -f "$name" ] && [ ! -L "$name" ] || refuse "$1 is a symbolic link or a special file"
    exec 9<"$name"
    [ "$(stat -c %d:%i "$name")" = "$(stat -L -c %d:%i /proc/self/fd/9)" ] || refuse "$1 was replaced by another account"
    cd /
    flock -w "$2" 9
}

# is_unused DATA_DIRECTORY SECONDS. A running etcd locks its database.
is_unused() {
    [ -e "$1/member/snap/db" ] || return 0
    take_lock "$1/member/snap/db" "$2" || return 1
    exec 9<&-
}

# unpack DIRECTORY CHECKSUMS. Unpacks standard input into a new directory, and stays there. Returns 1 on a mismatch.
# Upload.java describes the input. CHECKSUMS is input for sha256sum, or a hyphen for the list at the end of the archive.
unpack() {
    local checksums="$2" compression bytes name size
    enter_new "$1"
    read -r compression || exit
    set -- -x --no-same-owner --read-full-records --record-size 256K
    [ "$compression" = none ] || set -- "$@" -z
    tar "$@" || exit
    [ "$checksums" != - ] || checksums=$(cat ./SHA256SUMS) || return 1
    printf %s "$checksums" | sha256sum --status -c || return 1
    [ ! -f ./LENGTHS ] || while read -r bytes name; do
        fallocate -l "$bytes" "./$name" 2>/dev/null && continue
        size=$(stat -c %s "./$name") || exit
        head -c $((bytes - size)) /dev/zero >>"./$name" || exit
    done <./LENGTHS
    rm -f ./SHA256SUMS ./LENGTHS
}

# hand_over OWNER MODE. Makes the unpacked files durable, and gives them to etcd's account, if OWNER is not empty. The
# working directory remains closed to that account.
hand_over() {
    chmod -R "$2" ./*
    [ -z "$1" ] || chown -R "$1" ./*
    find . -exec sync {} +
}

# stage_member STAGED STAGED_LOG OWNER MODE INCARNATION CHECKSUMS. Unpacks a member directory from standard input, and
# marks it. STAGED appears last. STAGED_LOG is empty unless etcd has a separate log directory.
stage_member() (
    unpack "$1.partial" "$6" || refuse "the uploaded files do not match their SHA-256 digests"
    echo "$5" >member/quorate-incarnation
    hand_over "$3" "$4"
    [ -z "$2" ] || stage_log "$2"
    # etcd's start script may have to read or change everything on its volume.
    chmod "$4" .
    [ -z "$3" ] || chown "$3" .
    move "$1.partial" "$1"
)

# The log may be copied to another disk, which is safe only between two closed directories.
stage_log() (
    exec 6<member
    enter_new "$1.partial"
    require_log_space /proc/self/fd/6 "${1%/*}"
    mv -T /proc/self/fd/6/wal wal
    find . /proc/self/fd/6/ -exec sync {} +
    move "$1.partial/wal" "$1"
    remove "$1.partial"
)

# stage_segment STAGED OWNER MODE NAME BYTES BASE64. Creates a member directory with one log segment, allocated as etcd does.
stage_segment() (
    enter_new "$1"
    mkdir member member/snap member/wal
    echo "$6" | base64 -d >"member/wal/$4"
    fallocate -l "$5" "member/wal/$4" 2>/dev/null || truncate -s "$5" "member/wal/$4"
    hand_over "$2" "$3"
)

# discard_members DIRECTORY. Deletes staged data. A partly deleted directory must not count as staged.
discard_members() {
    local staged
    remove "$1"/quorate-staged-*.partial
    for staged in "$1"/quorate-staged-*; do
        [ ! -e "$staged" ] || move "$staged" "$staged.partial"
    done
    remove "$1"/quorate-staged-*
}

# quarantine_as PATH TARGET MODE. Moves PATH, if it exists. MODE is for a new directory above TARGET.
quarantine_as() {
    [ -e "$1" ] || return 0
    make_directory "${2%/*}" "$3"
    move "$1" "$2"
}

# install_member STAGED DATA_DIRECTORY [STAGED_LOG LOG]. The member directory is last, because its mark says that the
# swap is complete.
install_member() {
    [ ! -d "${3-}" ] || move "$3" "$4"
    move "$1/member" "$2/member"
    inside "${1%/*}" rmdir "./${1##*/}"
}

# list_data_files MEMBER LOG. Prints the size, inode, change time and path of each file for DataFiles.java.
list_data_files() {
    stat -L -c '%s %i:%.9Z %n' "$1"/snap/db "$1"/snap/*.snap "$1"/snap/*.snap.db "$2"/*.wal 2>/dev/null || true
}

# sample_log LOG [TYPE]. Prints the start of the newest segment, and its last records of one type, for WalReader.java.
# Each part is one word of Base64. The type is 5 for a Raft snapshot, which is the default, or 3 for Raft's state.
sample_log() {
    local segment offset record
    for segment in "$1"/*.wal; do :; done
    read_start "$segment" 256 2>/dev/null | base64 -w 0
    # A record follows the zeros of its length and a byte for the padding, at a multiple of 8.
    record=$(printf '^[\201-\207]?\010%b\020' "\\000${2:-5}")
    read_start "$segment" 128M 2>/dev/null | LC_ALL=C grep -zobaE "$record" | tr '\0' '\n' | cut -d: -f1 | tail -n 1000 |
        while read -r offset; do [ $(((offset + 1) % 8)) -gt 1 ] || echo "$offset"; done | tail -n 5 |
        while read -r offset; do
            printf ' '
            read_start "$segment" 256 $(((offset + 1) / 8 * 8 - 8)) 2>/dev/null | base64 -w 0
        done
}

# data_state DATA_DIRECTORY LOG. A failed disk must not look like missing data.
data_state() {
    local found=NONE directory entries
    for directory in "$1/member" "$2"; do
        if entries=$(ls -A "$directory/" 2>&1); then
            [ -z "$entries" ] || found=PARTIAL
        elif [ "${entries%No such file or directory}" = "$entries" ]; then
            echo UNREADABLE && return
        fi
    done
    [ ! -L "$1" ] || [ -e "$1" ] || found=UNREADABLE
    set -- "$2"/*.wal
    [ ! -e "$1" ] || found=PRESENT
    echo $found
}

# describe_data DATA_DIRECTORY LOG [TYPE]. Prints KEY=VALUE lines for NodeReport.java. TYPE names further log records
# to sample.
describe_data() {
    local first
    for first in "$2"/*.wal; do break; done
    echo "data=$(data_state "$1" "$2")"
    echo "head=$(read_start "$first" 256 2>/dev/null | base64 -w 0)"
    echo "origin=$(read_start "$2/0000000000000000-0000000000000000.wal" 8K 2>/dev/null | base64 -w 0)"
    echo "samples=$(sample_log "$2")${3:+ $(sample_log "$2" "$3")}"
    echo "files=$(list_data_files "$1/member" "$2" | base64 -w 0)"
    stat -c dataMount=%m "$(nearest "$1")"
    stat -c logMount=%m "$(nearest "$2")"
    echo "dataFree=$(($(stat -f -c '%a * %S' "$(nearest "$1")")))"
    echo "logFree=$(($(stat -f -c '%a * %S' "$(nearest "$2")")))"
}

# describe_log_start LOG. Prints the start of a log that has only one segment, as it has after etcd has started on an
# empty directory.
describe_log_start() {
    set -- "$1"/*.wal
    echo "logStart=$({ [ $# != 1 ] || read_start "$1" 1M 2>/dev/null || true; } | gzip -1 | base64 -w 0)"
}

# pack_directory DIRECTORY. Prints a compressed archive, which is empty if there is no directory.
pack_directory() {
    if [ -d "$1" ]; then inside "$1" pack_entries .; else pack_entries -T /dev/null; fi
}

# pack_member MEMBER LOG. The log is last, because etcd does not start on a database that is ahead of it.
pack_member() (
    member=$1 log=$2
    set -- -T /dev/null
    [ ! -d "$member/snap" ] || set -- snap
    if [ -d "$log" ]; then
        enter "$log"
        exec 6<.
        set -- "$@" -C /proc/self/fd/6/ .
    fi
    inside "$member" pack_entries --transform 's,^\.,wal,' "$@"
)

# tar follows no link, and exits with 1 if a running etcd changes a file.
pack_entries() {
    tar -c -I 'gzip -1' --exclude '*.tmp' "$@" || [ $? = 1 ]
}

# blocked_on PROC DIRECTORY. Prints each thread that is in uninterruptible sleep, and how often it has slept, if its
# process names the directory or works in it. It does not access the disk.
blocked_on() {
    local thread
    # shellcheck disable=SC2013 # These paths have no spaces.
    for thread in $(grep -ls '^State:.D' "$1"/[0-9]*/task/*/status); do
        if { tr '\0' ' ' <"${thread%/task/*}/cmdline" && readlink "${thread%/task/*}/cwd"; } 2>/dev/null | grep -qF -e "$2"; then
            grep -Hs '^voluntary_ctxt_switches' "$thread" || true
        fi
    done
}

# disk_hangs PROC DIRECTORY. Prints yes if a thread has waited for the directory's disk for a second without waking up.
# On a machine that is only busy, threads wait for a processor, or for many short requests.
disk_hangs() {
    local before
    before=$(blocked_on "$1" "$2")
    [ -n "$before" ] || return 0
    sleep 1
    if blocked_on "$1" "$2" | grep -qxF -e "$before"; then echo yes; fi
}
