# Measures a server for `quorate doctor -c NAME`. Prints one fact per line: a name, a space and a value.
#
#   facts   CLUSTER DATADIR BIND CLIENTPORT PEERPORT ROLE NAME...
#   connect CLUSTER [ADDRESS PORT]...
#   finish  CLUSTER
#   login   CLUSTER
#
# ROLE is "target" for a host that is checked, and "peer" for one that only takes part in the
# network tests. Each NAME is a DNS name to resolve. No argument is evaluated.
set -u
action=$1 cluster=$2
shift 2
listener=quorate-check-$cluster.service

sockets() {
    ss -Hltnp "sport = :$1" 2>/dev/null || echo "ss exited with code $?"
}

disk() {
    directory=$data
    until [ -e "$directory" ]; do directory=$(dirname "$directory"); done
    echo "filesystem $(df --output=fstype "$directory" | sed 1d)"
    echo "free $(df -B1 --output=avail "$directory" | sed 1d)"
    [ ! -e "$data/member" ] || echo "data present"
    [ "$(stat -L -c %U "$data" 2>/dev/null)" = quorate-etcd ] ||
        inside "$data" find . -mindepth 1 -maxdepth 1 ! -name lost+found ! -name 'quarantine-*' -printf 'file %f\n' -quit
    parent=$data
    while parent=${parent%/*} && [ -n "$parent" ]; do
        case $(stat -L -c '%U %G %A' "$parent" 2>/dev/null) in
            '' | *quorate-etcd* | *[xt]) ;;
            *) echo "closed $parent" ;;
        esac
    done
    # Like etcd's WAL, the file is preallocated, so that a sync does not update its size.
    probe=./.quorate-check-$$
    if error=$(inside "$directory" dd if=/dev/zero of="$probe" bs=2048 count=50 conv=excl,fsync 2>&1); then
        inside "$directory" timeout 1 sh -c 'for n in $(seq 0 49); do
            dd if=/dev/zero of="$1" bs=2048 count=1 seek=$n conv=notrunc oflag=dsync,nofollow 2>&1
        done' sh "$probe" | sed -n 's/.* copied, \([^ ]*\) s,.*/fsync \1/p'
    else
        printf '%s\n' "$error" | sed -n '1s/^\(.*: \)\?/unwritable /p'
    fi
    inside "$directory" rm -f "$probe"
}

# A refused connection does not tell a firewall from an unused port, so something has to listen.
listen() {
    systemd-run --quiet --collect --unit="$listener" --property=RuntimeMaxSec=30 \
        systemd-socket-activate --accept --listen="$bind$client" --listen="$bind$peer" /bin/true
    for _ in $(seq 100); do
        systemctl -q is-active "$listener" || break
        sockets "$peer" | grep -q systemd-socket && break
        sleep 0.02
    done
}

facts() {
    data=$1 bind=$2 client=$3 peer=$4 role=$5
    shift 5
    echo "started $(date +%s%3N)"
    echo "user ${SUDO_USER:-root}"
    echo "os $(uname -s)"
    echo "arch $(uname -m)"
    # Cloned machines share a machine ID, and containers may share a boot ID.
    echo "machine $(cat /etc/machine-id) $(cat /proc/sys/kernel/random/boot_id)"
    [ ! -d /run/systemd/system ] || echo "systemd $(systemctl --version 2>&1 | sed 1q)"
    for program in base64 bash dd df find findmnt flock getent grep gzip ip journalctl sed setpriv sha256sum ss stat \
        systemd-run systemd-socket-activate tar timeout useradd; do
        if command -v "$program" >/dev/null; then echo "program $program"; else echo "missing $program"; fi
    done
    ip -o address | sed -n 's/.* inet6\? \([^ /]*\).*/address \1/p'
    for name; do
        timeout 3 getent ahosts "$name" | while read -r address _; do echo "resolved:$name $address"; done
    done
    record=/var/lib/quorate-etcd/$cluster/guard/member.json
    [ ! -e "$record" ] || echo "owner $(read_start "$record" | sed -n 's/^  "clusterUid": "\(.*\)",$/\1/p')"
    if [ "$role" = target ]; then
        # The listener of an interrupted check may still be running.
        systemctl stop "$listener" 2>/dev/null
        member=$(systemctl show --property=MainPID --value "quorate-etcd-$cluster.service")
        { sockets "$client"; sockets "$peer"; } | grep -Fv "pid=$member," | sed 's/^/socket /'
        disk
        # A host's member may start at any time, and must find its ports free.
        [ -e "$record" ] || listen
    fi
    for port in "$client" "$peer"; do
        ! sockets "$port" | grep -q '^LISTEN' || echo "listening $port"
    done
    echo "finished $(date +%s%3N)"
}

connect() {
    while [ $# -gt 0 ]; do
        (
            error=$(timeout 2 bash -c ': <"/dev/tcp/$1/$2"' bash "$1" "$2" 2>&1)
            case $? in
                0) ip route get "$(timeout 2 getent ahosts "$1" | sed -n '1s/ .*//p')" | sed -n "s/.* src \([^ ]*\).*/source:$1 \1/p" ;;
                124) echo "$1:$2 connection timed out" ;;
                *) echo "$1:$2 $(printf '%s\n' "$error" | sed -n '1s/.*: //p')" ;;
            esac
        ) &
        shift 2
    done
    wait
}

case $action in
    facts) facts "$@" ;;
    login) echo "user ${SUDO_USER:-root}" ;;
    connect) connect "$@" ;;
    finish) systemctl stop "$listener" ;;
esac
exit 0
