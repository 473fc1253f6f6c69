# The functions that AdoptedNode runs on any node of an adopted cluster. The script of the installation follows, and
# defines enabled, running, require_stoppable and stop_etcd. The arguments are etcd's data directory, its separate log
# directory and the owner of both (each may be empty), and a function with its arguments. Each function can be
# interrupted at any point and run again.
# shellcheck disable=SC2154 # AdoptedNode.java sets the fencing token.
set -eu
umask 077
data=$1 wal=$2 owner=$3
shift 3

# Every function counts as a change unless it is listed here.
case $1 in
    read_file | wal_head | contents | in_use | facts | staging_bytes | preflight | copy_data | recorded_token | uname) ;;
    list_manifests | addresses | readiness | pack_files | pack_standard_files | describe | other_files | version) ;;
    activity | immovable | inspect_member | member_log | certificate | membership_owner) ;;
    *)
        # The script of a killed run may still be running.
        exec 8>>/run/quorate-restore.lock
        flock -w 120 8 || refuse "an earlier change still holds /run/quorate-restore.lock"
        require_claim
        # An adoption alone does not claim the owner's nodes.
        [ "${token%%:*}" = 0 ] || record_claim
        ;;
esac

# Prints a configuration file. Like etcd and systemd, this follows links.
read_file() {
    head -c 1000000 "$1"
}

# Prints the start of a WAL segment, which names the member.
wal_head() {
    set -- "${wal:-$data/member/wal}"/*.wal
    read_start "$1" 256 2>/dev/null | base64 -w 0
}

# Prints whose data the database has, if there is one.
contents() {
    [ -e "$data/member/snap/db" ] || return 0
    if read_start "$data/member/snap/db" 256M 2>/dev/null | grep -qaF /registry/; then echo kubernetes; else echo other; fi
}

# Prints a directory that a swap could not enter or rename.
immovable() {
    for directory in "$data" "${wal%/*}"; do
        [ ! -d "$directory" ] || inside "$directory" true 2>/dev/null || { echo "$directory" && return; }
    done
    for directory in "$data/member" "$data/member/snap" "${wal:-$data/member/wal}"; do
        [ ! -L "$directory" ] && ! mountpoint -q "$directory" || { echo "$directory" && return; }
    done
}

# Prints whether an etcd is running on the data.
in_use() {
    [ -z "$(wal_head)" ] || is_unused "$data" 0 || echo yes
}

# facts ETCD. Prints what runs, and each copy of the data with its incarnation and progress.
facts() {
    [ -z "$(immovable)" ] || refuse "$(immovable) is a symbolic link or a mount point, so it cannot be replaced"
    ! enabled "$1" || echo enabled
    ! running "$1" || echo running
    [ -d "$data" ] || return 0
    enter "$data"
    for copy in . quarantine-* quorate-staged-*; do
        [ ! -d "$copy/member" ] || [ "${copy%.partial}" != "$copy" ] ||
            echo "$copy $(read_mark "$data/$copy/member/quorate-incarnation") $(read_mark "$data/$copy/member/quorate-progress")"
    done
}

# progress WORD
progress() {
    write_mark "$data/member/quorate-progress" "$1"
}

# free_bytes [DIRECTORY]
free_bytes() {
    echo $(($(stat -f -c '%a * %S' "$(nearest "${1:-$data}")")))
}

# Prints the room for restored data. Staging first deletes what an interrupted run has left.
staging_bytes() {
    [ -z "$wal" ] || require_log_space "$data" "${wal%/*}" "$(used_bytes "$wal".quorate-staged-*)"
    echo $(($(free_bytes) + $(used_bytes "$data"/quorate-staged-*)))
}

# preflight ETCD FILE... Refuses if a later step of a restore would fail. etcd needs the files to start.
preflight() {
    facts "$1" >/dev/null
    require_programs
    require_writable "$data" "$data/member" /run
    [ -z "$wal" ] || require_writable "${wal%/*}" "$wal"
    [ "${token%%:*}" = 0 ] || require_writable "${token_link%/*}"
    require_stoppable "$1"
    shift
    for file; do
        # A unit may create its files in /run when it starts.
        case $file in /run/* | /var/run/*) continue ;; esac
        [ -e "$file" ] || refuse "$file is missing, so etcd would not start again"
    done
}

discard() {
    discard_members "$data"
    [ -z "$wal" ] || remove "$wal".quorate-staged-*
}

make_data_directories() {
    make_directory "$data" 0700 "$owner"
    [ -z "$wal" ] || make_directory "${wal%/*}" 0700 "$owner"
    [ -n "$owner" ] || owner=$(owner_of "$data")
}

# stage INCARNATION CHECKSUMS. Unpacks standard input.
stage() {
    discard
    make_data_directories
    stage_member "$data/quorate-staged-$1" "${wal:+$wal.quorate-staged-$1}" "$owner" go= "$1" "$2"
}

# link_to_log QUARANTINE. Records in the member directory where its separate log goes.
link_to_log() {
    [ -d "$data/member" ] || return 0
    inside "$data/member" ln -sfT "$1" ./quorate-wal
    inside "$data/member" sync .
}

# swap ETCD INCARNATION OLD_INCARNATION. The marked member directory is installed last. etcd would replay an old log
# onto the restored data, so a separate log is replaced too. It stays on its disk, and the old data links to it.
swap() {
    staged=$data/quorate-staged-$2 log=${wal:+$wal.quorate-staged-$2}
    [ "$(read_mark "$data/member/quorate-incarnation")" != "$2" ] || return 0
    [ -d "$staged/member" ] || refuse "the restored data is missing from $data"
    [ -z "$wal" ] || [ -d "$log" ] || [ ! -d "$data/member" ] || refuse "the restored log $log is missing"
    ! running "$1" || refuse "etcd was enabled again after Quorate had stopped it"
    is_unused "$data" 5 || refuse "etcd is still running on $data"
    if [ -d "$wal" ] && [ -d "$log" ]; then
        old=$wal.quarantine-$3.$(date +%s)
        link_to_log "$old"
        move "$wal" "$old"
    fi
    quarantine=$data/quarantine-$3
    [ ! -e "$quarantine/member" ] && [ ! -L "$quarantine" ] || quarantine=$quarantine.$(date +%s)
    quarantine_as "$data/member" "$quarantine/member" 0700
    install_member "$staged" "$data" "$log" "$wal"
}

# copy_data QUARANTINE. "." stands for the data that is in place.
copy_data() {
    member=$data/$1/member log=$data/$1/member/wal
    [ -d "$member" ] || refuse "$member does not exist"
    [ "$1" != . ] || log=${wal:-$log}
    if [ -d "$member/quorate-wal" ]; then
        # etcd's account can change this link, so only the name of a quarantined log is taken from it.
        old=$(inside "$member" readlink ./quorate-wal)
        old=${old##*/}
        log=$wal.quarantine-${old##*.quarantine-}
        [ -d "$log" ] || refuse "the quarantined log $log is missing; --wal-dir may have changed"
    fi
    pack_member "$member" "$log"
}
