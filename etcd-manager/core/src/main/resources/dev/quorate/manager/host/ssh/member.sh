# The functions that repair a single member of an adopted cluster. They follow node.sh and the script of the
# installation, which defines activity, etcd_pid, last_run, block_etcd, unblock_etcd and restart_clients.
# shellcheck disable=SC2154 # node.sh sets the variables.
log_directory=${wal:-$data/member/wal}

# inspect_member ETCD. Prints KEY=VALUE lines for NodeReport.java.
inspect_member() {
    # This comes first, so that a change cannot end unnoticed between two of the other lines.
    [ ! -e /run/quorate-restore.lock ] || flock -ns /run/quorate-restore.lock true || echo changing=yes
    ! grep -qsx kubeadm /proc/[0-9]*/comm || echo kubeadm=yes
    [ -z "$(immovable)" ] || refuse "$(immovable) is a symbolic link or a mount point, so it cannot be replaced"
    state=$(activity "$1")
    pid=$(etcd_pid "$1")
    age=$(process_age "$pid")
    echo "activity=$state"
    echo "age=$age"
    echo "token=$(recorded_token)"
    describe_data "$data" "$log_directory"
    is_writable || echo readOnly=yes
    [ -n "$age" ] || echo "log=$(last_run "$1" | tail -c 262144 | base64 -w 0)"
    # A process that is younger than 10 seconds may be one round of a crash loop.
    [ "${age:-0}" -ge 10000 ] || describe_log_start "$log_directory"
}

member_disk_hangs() {
    disk_hangs /proc "$data"
}

# process_age PID. Prints milliseconds, or nothing if there is no such process.
process_age() {
    pid=$1
    [ -n "$pid" ] && read -r stat 2>/dev/null <"/proc/$pid/stat" || return 0
    read -r uptime _ </proc/uptime
    # shellcheck disable=SC2086 # One argument per field.
    set -- ${stat##*) }
    echo $(((${uptime%.*}${uptime#*.} - ${20}) * 10))
}

# A new disk often belongs to root.
is_writable() {
    [ -w "$(nearest "$data")" ] && [ -w "$(nearest "$log_directory")" ] || return 1
    [ -n "$owner" ] && [ -d "$data" ] || return 0
    group=${owner#*:}
    setpriv --reuid "$(id -u "${owner%:*}")" --regid "${group:-$(id -g "${owner%:*}")}" --init-groups test -w "$data"
}

# certificate FILE. Omits any key in the same file.
certificate() {
    read_file "$1" | sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p'
}

# Prints the software that adds and removes this node's member, if there is any.
membership_owner() {
    if [ -d /run/cluster-api ] || grep -qsF /run/cluster-api /var/lib/cloud/instance/scripts/runcmd; then
        echo 'Cluster API'
    elif [ -d /etc/kubernetes/static-pod-resources/etcd-certs ]; then
        echo OpenShift
    fi
}

require_blocked() {
    [ "$(activity "$1")" = BLOCKED ] || refuse "etcd was enabled again after Quorate had stopped it"
    is_unused "$data" 5 || refuse "etcd is still running on $data"
}

# stop_member ETCD
stop_member() {
    block_etcd "$1"
    require_blocked "$1"
}

# quarantine_member ETCD NAME. Prints the directory. A separate log goes last, because etcd cannot bootstrap a cluster
# while it has a log.
quarantine_member() {
    require_blocked "$1"
    name=$2 number=1
    while [ -e "$data/$name" ] || [ -L "$data/$name" ] || [ -e "$wal.$name" ]; do name=$2-$((number += 1)); done
    [ ! -d "$wal" ] || link_to_log "$wal.$name"
    quarantine_as "$data/member" "$data/$name/member" 0700
    [ ! -d "$wal" ] || move "$wal" "$wal.$name"
    if [ -d "$data/$name" ]; then echo "$data/$name"; elif [ -d "$wal.$name" ]; then echo "$wal.$name"; fi
}

# write_header ETCD SEGMENT BYTES BASE64. Creates the log. One rename installs the complete file.
write_header() {
    require_blocked "$1"
    [ "$(data_state "$data" "$log_directory")" = NONE ] || refuse "$data is not empty"
    restart_clients
    make_data_directories
    draft=$data/quorate-staged-header.partial
    [ -z "$wal" ] || draft=$wal.quorate-staged-header.partial
    remove "$draft"
    stage_segment "$draft" "$owner" go= "$2" "$3" "$4"
    require_blocked "$1"
    if [ -n "$wal" ]; then move "$draft/member/wal" "$wal"; else move "$draft/member" "$data/member"; fi
    remove "$draft"
}

# start_member ETCD
start_member() {
    [ "$(data_state "$data" "$log_directory")" = PRESENT ] || refuse "$log_directory has no log, so etcd could start a cluster of its own"
    unblock_etcd "$1"
}
