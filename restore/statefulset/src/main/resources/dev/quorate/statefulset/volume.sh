# The functions that VolumeJobs runs on the volumes of one member. The arguments are the mount point of the data
# volume, etcd's data directory, its separate log directory or "-", and a function with its arguments. Each function
# can be interrupted at any point and run again.
set -eu
umask 007
mount=$1 data=$2 wal=${3#-}
shift 3
# Some start scripts empty the data directory, so other copies go beside it if the volume allows that.
home=${data%/*}
[ "$data" != "$mount" ] && { [ -w "$home" ] || [ ! -e "$home" ]; } || home=$data
logs=${wal%/*}
logs=${logs:-$home}
log_directory=${wal:-$data/member/wal}

# The script of a killed run may still be running.
lock() {
    exec 8<"$mount"
    flock 8
}

# describe NAME MEMBER. Prints the incarnation that a member directory was restored as, and whether etcd has used it.
describe() {
    [ -d "$2" ] || return 0
    mark=$(read_mark "$2/quorate-incarnation") used=-
    if [ "$mark" != - ] && [ -n "$(inside "$2" find . -type f \( -name quorate-started -o -newer quorate-incarnation \))" ]; then
        used=started
    fi
    echo "$1 $mark $used"
}

facts() {
    for directory in "$mount" "$data" "$data/member" "$data/member/snap" "$log_directory"; do
        [ ! -e "$directory" ] || { [ -r "$directory" ] && [ -x "$directory" ]; } || refuse "user $(id -u) cannot read $directory"
        # A link must end the restore before etcd is stopped.
        [ ! -d "$directory" ] || inside "$directory" true
    done
    [ ! -d "$data/member/snap" ] || [ -d "$log_directory" ] || echo no-log
    describe . "$data/member"
    for copy in "$home"/quarantine-* "$home"/quorate-staged-*; do
        case $copy in *.partial) ;; *) describe "${copy##*/}" "$copy/member" ;; esac
    done
}

# Prints the room for restored data. Staging first deletes what an interrupted run has left.
staging_bytes() {
    require_log_space "$home" "$logs" "$(used_bytes "$logs"/quorate-staged-*)"
    echo $(($(stat -f -c '%a * %S' "$mount") + $(used_bytes "$home"/quorate-staged-*)))
}

# Refuses if a later step of a restore would fail.
preflight() {
    require_programs
    require_writable "$home" "$data" "$data/member" "$logs" "${wal:-$data}"
}

discard() {
    lock
    discard_members "$home"
    remove "$logs"/quorate-staged-*
}

# Prints the owner for new files, or nothing if the Job already runs as etcd's user.
new_owner() {
    is_root || return 0
    for directory in "$data/member" "$home" "$mount"; do
        [ ! -d "$directory" ] || break
    done
    owner_of "$directory"
}

# chunked FUNCTION ARGUMENT... Kubernetes never closes standard input. So each chunk follows a line with its length,
# and an empty chunk ends the function's input.
chunked() {
    while read -r bytes && [ "$bytes" != 0 ]; do head -c "$bytes"; done | "$@"
}

# stage INCARNATION CHECKSUMS. Unpacks standard input.
stage() {
    discard
    owner=$(new_owner)
    make_directory "$home" 0770 "$owner"
    make_directory "$logs" 0770 "$owner"
    stage_member "$home/quorate-staged-$1" "${wal:+$logs/quorate-staged-$1.wal}" "$owner" g+rwX "$1" "$2"
}

# quarantine_script_files NAME. With these files, Bitnami's start script would delete the data or look for the old
# member.
quarantine_script_files() {
    for file in "$data/member_id" "$data/new_member_envs" "${data%/*}/member_removal.log"; do
        quarantine_as "$file" "$home/$1/${file##*/}" 0770
    done
}

# swap INCARNATION OLD_INCARNATION. The marked member directory is installed last. etcd would replay an old log onto
# the restored data, so a separate log directory is replaced too.
swap() {
    lock
    staged=$home/quorate-staged-$1 log=${wal:+$logs/quorate-staged-$1.wal}
    # Restored data that has met the old members is staged again, and replaced.
    [ -d "$staged/member" ] || [ "$(read_mark "$data/member/quorate-incarnation")" != "$1" ] || return 0
    [ -d "$staged/member" ] || refuse "the restored data is missing from $home"
    is_unused "$data" 0 || refuse "etcd is still running on $data"
    name=quarantine-$2 n=0
    while [ -e "$home/$name/member" ] || { [ -d "$log" ] && [ -d "$wal" ] && [ -e "$logs/$name/wal" ]; }; do
        n=$((n + 1))
        name=quarantine-$2.$n
    done
    [ ! -d "$log" ] || quarantine_as "$wal" "$logs/$name/wal" 0770
    quarantine_script_files "$name"
    quarantine_as "$data/member" "$home/$name/member" 0770
    owner=$(new_owner)
    make_directory "$data" 0770 "$owner"
    install_member "$staged" "$data" "$log" "$wal"
}

started() {
    write_mark "$data/member/quorate-started" started
}

# Prints KEY=VALUE lines for NodeReport.java. etcd writes its commit index with Raft's state, so the log shows how far
# even a small cluster has come.
inspect() {
    for program in base64 truncate; do
        command -v $program >/dev/null || refuse "the image of the Job has no $program"
    done
    describe_data "$data" "$log_directory" 3
    describe_log_start "$log_directory"
    for directory in "$home" "$data" "$logs"; do
        [ -w "$(nearest "$directory")" ] || echo readOnly=yes
    done
}

require_stopped() {
    lock
    is_unused "$data" 5 || refuse "etcd is still running on $data"
}

# quarantine_member NAME. Prints the directory. A separate log goes last, because etcd cannot bootstrap a cluster while
# it has a log.
quarantine_member() {
    require_stopped
    name=$1 number=1
    while [ -e "$home/$name" ] || [ -e "$logs/$name" ]; do name=$1-$((number += 1)); done
    quarantine_script_files "$name"
    quarantine_as "$data/member" "$home/$name/member" 0770
    [ -z "$wal" ] || quarantine_as "$wal" "$logs/$name/wal" 0770
    if [ -d "$home/$name" ]; then echo "$home/$name"; elif [ -d "$logs/$name" ]; then echo "$logs/$name"; fi
}

# write_header QUARANTINE SEGMENT BYTES BASE64. Creates the log. One rename installs the complete file. A stop hook
# leaves its files even on a volume without data.
write_header() {
    require_stopped
    [ "$(data_state "$data" "$log_directory")" = NONE ] || refuse "$data is not empty"
    quarantine_script_files "$1"
    owner=$(new_owner)
    for directory in "$home" "$data" "$logs"; do make_directory "$directory" 0770 "$owner"; done
    draft=$logs/quorate-staged-header.partial
    remove "$draft"
    stage_segment "$draft" "$owner" g+rwX "$2" "$3" "$4"
    if [ -n "$wal" ]; then move "$draft/member/wal" "$wal"; else move "$draft/member" "$data/member"; fi
    remove "$draft"
}

require_log() {
    lock
    [ "$(data_state "$data" "$log_directory")" = PRESENT ] ||
        refuse "$log_directory has no log, so etcd could start a cluster of its own"
}

# copy snap|wal QUARANTINE. "." stands for the data that is in place.
copy() {
    directory=$home/$2/member/$1
    [ "$2" != . ] || directory=$data/member/$1
    if [ "$1" = wal ] && [ -n "$wal" ]; then
        directory=$logs/$2/wal
        [ "$2" != . ] || directory=$wal
    fi
    pack_directory "$directory"
}

"$@"
