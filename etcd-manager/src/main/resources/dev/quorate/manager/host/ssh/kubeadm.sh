# The functions that KubeadmNode runs on a control plane node. The arguments are the name of a function and its
# arguments. Each function can be interrupted at any point and run again.
set -eu
umask 077
manifests=/etc/kubernetes/manifests
# The kubelet ignores this directory. It is on the same file system, so a manifest is moved atomically.
stopped=$manifests/.quorate-stopped

fail() {
    echo "$1" >&2
    exit 1
}

# The script of a killed run may still be running.
lock() {
    exec 8>>/run/quorate-kubeadm.lock
    flock -w 120 8 || fail "an earlier change still holds /run/quorate-kubeadm.lock"
}

# Prints the path and the content of every file that the kubelet reads, and of every stopped manifest.
list_manifests() {
    command -v kubectl >/dev/null || fail "kubectl is not installed"
    # Without a working kubelet, a stopped control plane would not start again.
    [ -d "$stopped" ] || systemctl -q is-active kubelet.service || fail "kubelet.service is not active"
    for file in "$manifests"/* "$stopped"/*; do
        [ -f "$file" ] || continue
        case ${file##*/} in
            etcd.yaml | kube-*.yaml) [ ! -L "$file" ] || fail "$file is a symbolic link" ;;
        esac
        echo "$(printf %s "$file" | base64 -w 0) $(head -c 1000000 "$file" | base64 -w 0)"
    done
}

read_file() {
    head -c 1000000 "$1"
}

# wal_head DATA. Prints the start of a WAL segment, which names the member.
wal_head() {
    set -- "$1"/member/wal/*.wal
    head -c 256 "$1" 2>/dev/null | base64 -w 0
}

# mark FILE. Prints a mark that Quorate has left in a member directory, or a hyphen.
mark() {
    found=$(head -c 200 "$1" 2>/dev/null | tr -cd 'a-z0-9-') || found=
    echo "${found:--}"
}

# facts DATA PEER_URLS. Prints what runs, and each copy of the data with its incarnation and progress.
facts() {
    [ ! -e "$manifests/etcd.yaml" ] || echo enabled
    for pod in etcd kube-apiserver kube-controller-manager kube-scheduler; do
        [ ! -e "$manifests/$pod.yaml" ] || echo running
    done
    [ -z "$(api_processes)$(etcd_processes "$2")" ] || echo running
    cd "$1" 2>/dev/null || return 0
    for copy in . quarantine-* quorate-staged-*; do
        [ ! -d "$copy/member" ] || [ "${copy%.partial}" != "$copy" ] ||
            echo "$copy $(mark "$copy/member/quorate-incarnation") $(mark "$copy/member/quorate-progress")"
    done
}

# progress DATA WORD
progress() {
    echo "$2" >"$1/member/quorate-progress.partial"
    sync "$1/member/quorate-progress.partial"
    mv -T "$1/member/quorate-progress.partial" "$1/member/quorate-progress"
    sync "$1/member"
}

# free_bytes DATA
free_bytes() {
    existing=$1
    while [ ! -d "$existing/" ]; do existing=${existing%/*}; done
    echo $(($(stat -f -c '%a * %S' "$existing/")))
}

# discard DATA. A partly deleted directory must not count as staged.
discard() {
    lock
    rm -rf "$1"/quorate-staged-*.partial
    for staged in "$1"/quorate-staged-*; do
        [ ! -e "$staged" ] || { mv -T "$staged" "$staged.partial" && sync "$1"; }
    done
    rm -rf "$1"/quorate-staged-*
}

# stage DATA INCARNATION CHECKSUMS. Unpacks standard input.
stage() {
    discard "$1"
    incoming=$1/quorate-staged-$2.partial
    mkdir -p "$incoming"
    tar -xz --no-same-owner -C "$incoming"
    (cd "$incoming" && printf %s "$3" | sha256sum --status -c) ||
        fail "the uploaded files do not match their SHA-256 digests"
    echo "$2" >"$incoming/member/quorate-incarnation"
    chown -R --reference="$1" "$incoming"
    find "$incoming" -exec sync {} +
    mv -T "$incoming" "$1/quorate-staged-$2"
    sync "$1"
}

# processes COMPONENT FLAG. Ordinary pods may run the same programs, but not in the node's network namespace with
# this flag. The kernel shortens a process name to 15 characters.
processes() {
    for comm in $(grep -lsx "$(printf %.15s "$1")" /proc/[0-9]*/comm); do
        proc=${comm%/comm}
        if [ "$proc/ns/net" -ef /proc/1/ns/net ] && grep -qszF -e "$2" "$proc/cmdline"; then
            echo "${proc#/proc/}"
        fi
    done
}

api_processes() {
    processes kube-apiserver --etcd-servers=
    processes kube-controller-manager /etc/kubernetes/controller-manager.conf
    processes kube-scheduler /etc/kubernetes/scheduler.conf
}

# etcd_processes PEER_URLS
etcd_processes() {
    processes etcd "--initial-advertise-peer-urls=$1"
}

# remove_pods COMPONENT... A restarted kubelet has never seen these pods, so it cannot start their containers again.
# Other containers keep running.
remove_pods() {
    mkdir -p "$stopped"
    for pod; do
        [ ! -e "$manifests/$pod.yaml" ] || mv -T "$manifests/$pod.yaml" "$stopped/$pod.yaml"
    done
    sync "$stopped" "$manifests"
    systemctl restart kubelet.service 8>&-
}

# end_processes SIGNAL COMMAND... Signals the processes that the command prints, and kills them after 30 seconds.
end_processes() {
    signal=$1 begun=$(date +%s)
    shift
    while pids=$("$@") && [ -n "$pids" ]; do
        waited=$(($(date +%s) - begun))
        [ $waited -lt 60 ] || fail "process $(echo $pids) does not exit"
        [ $waited -lt 30 ] || signal=KILL
        kill -s $signal $pids 2>/dev/null || true
        [ $signal = KILL ] || signal=0
        sleep 0.2
    done
}

# These components keep no state, and an API server would take 30 seconds to exit.
stop_api() {
    lock
    remove_pods kube-apiserver kube-controller-manager kube-scheduler
    # A kubelet can run for months with a configuration that it cannot start with, such as an expired certificate.
    started=$(systemctl show -p MainPID --value kubelet.service)
    sleep 3
    [ "$started" != 0 ] && [ "$started" = "$(systemctl show -p MainPID --value kubelet.service)" ] ||
        fail "kubelet.service exits after a restart, so it could not start the control plane again"
    end_processes KILL api_processes
}

# stop_etcd PEER_URLS. A clean exit records every committed write, which an undo depends on.
stop_etcd() {
    lock
    remove_pods etcd
    end_processes TERM etcd_processes "$1"
}

# swap DATA INCARNATION OLD_INCARNATION
swap() {
    lock
    [ "$(mark "$1/member/quorate-incarnation")" != "$2" ] || return 0
    [ -d "$1/quorate-staged-$2/member" ] || fail "the restored data is missing from $1"
    [ ! -e "$manifests/etcd.yaml" ] || fail "$manifests/etcd.yaml has reappeared"
    [ ! -e "$1/member/snap/db" ] || flock -w 5 "$1/member/snap/db" true || fail "etcd is still running on $1"
    if [ -d "$1/member" ]; then
        quarantine=$1/quarantine-$3
        [ ! -e "$quarantine/member" ] || quarantine=$quarantine.$(date +%s)
        mkdir -p "$quarantine"
        mv -T "$1/member" "$quarantine/member"
        sync "$quarantine"
    fi
    mv -T "$1/quorate-staged-$2/member" "$1/member"
    sync "$1"
    rmdir "$1/quorate-staged-$2"
}

add_pods() {
    for pod; do
        [ ! -e "$stopped/$pod.yaml" ] || mv -T "$stopped/$pod.yaml" "$manifests/$pod.yaml"
    done
    sync "$manifests"
    systemctl start kubelet.service 8>&-
}

# start_etcd DATA MANIFEST
start_etcd() {
    lock
    progress "$1" started
    file=$stopped/etcd.yaml
    [ -e "$file" ] || file=$manifests/etcd.yaml
    mkdir -p "$stopped"
    cp -p "$file" "$stopped/.draft"
    printf %s "$2" >"$stopped/.draft"
    sync "$stopped/.draft"
    mv -T "$stopped/.draft" "$file"
    add_pods etcd
}

start_api() {
    lock
    add_pods kube-apiserver kube-controller-manager kube-scheduler
    [ ! -d "$stopped" ] || rmdir --ignore-fail-on-non-empty "$stopped"
}

# Prints why the API server is not ready. Unlike admin.conf, the scheduler's kubeconfig names this node's API server.
readiness() {
    said=$(kubectl --kubeconfig /etc/kubernetes/scheduler.conf --request-timeout 5s get --raw /readyz 2>&1) ||
        echo "${said:-kubectl failed}" | tail -n 1
}

# copy_data DIRECTORY. tar exits with 1 if a running etcd changes a file. The log is copied last, because etcd does
# not start on a database that is ahead of it.
copy_data() {
    [ -d "$1/member" ] || fail "$1/member does not exist"
    tar -c -I 'gzip -1' --exclude '*.tmp' -C "$1/member" ./snap ./wal || [ $? = 1 ]
}

"$@"
