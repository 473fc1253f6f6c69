# The start of every script that SshHost runs. The arguments are CLUSTER CLUSTER_UID EPOCH DATA_DIR, then the name of
# a function and its arguments. The paths must agree with ServerLayout.java.
# shellcheck disable=SC2034 # read.sh and change.sh use the variables.
set -eu
umask 077
# etcd's user may have no access to the home directory of the login.
cd /
cluster=$1 cluster_uid=$2 epoch=$3 data=$4
shift 4
user=quorate-etcd
unit=quorate-etcd-$cluster.service
unit_file=/etc/systemd/system/$unit
enabled=/etc/systemd/system/multi-user.target.wants/$unit
config=/etc/quorate-etcd/$cluster
state=/var/lib/quorate-etcd/$cluster
record=$state/guard/member.json
staged=$data/.staged-$cluster
token_link=$state/claim.$cluster_uid

# fail ERROR_CODE MESSAGE
fail() {
    printf '%s %s\n' "$1" "$2"
    exit 3
}

property() {
    systemctl show -p "$1" --value "$unit"
}

# Prints the PID of an etcd that uses the directory $1, however it was started.
etcd_on() {
    # shellcheck disable=SC2013 # These paths have no spaces.
    for comm in $(grep -lsx etcd /proc/[0-9]*/comm); do
        proc=${comm%/comm}
        for file in "$proc"/fd/*; do
            [ ! "$file" -ef "$1/member/snap/db" ] || { echo "${proc#/proc/}" && return; }
        done
        # In a container, the same path is another directory.
        if [ "$proc/root/" -ef / ] && grep -qsxzF -e "--data-dir=$1" -e "-data-dir=$1" -e "$1" "$proc/cmdline"; then
            echo "${proc#/proc/}" && return
        fi
    done
}

# Sets pid to the member's process or its start guard, or to nothing.
find_member() {
    # In a condition, a failure would otherwise look like an exit of etcd.
    pid=$(property MainPID) || exit 1
    [ "$pid" != 0 ] || pid=$(etcd_on "$data")
}

# Prints the output of the start guard and etcd. Unlike a syslog identifier, this field cannot be forged.
member_output() {
    journalctl -qa -o cat -n "$1" "_SYSTEMD_UNIT=$unit"
}

encoded() {
    printf '%s=' "$1"
    base64 -w 0
    echo
}
