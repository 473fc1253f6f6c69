# The functions for a kubeadm node. They follow node.sh, whose ETCD is the peer URL.
manifests=/etc/kubernetes/manifests
# The kubelet ignores this directory. It is on the same file system, so a manifest is moved atomically.
stopped=$manifests/.quorate-stopped

# Prints the path and the content of every file that the kubelet reads, and of every stopped manifest.
list_manifests() {
    [ ! -e "$manifests/kube-apiserver.yaml" ] || command -v kubectl >/dev/null || fail "kubectl is not installed"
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

enabled() {
    [ -e "$manifests/etcd.yaml" ]
}

running() {
    for pod in etcd kube-apiserver kube-controller-manager kube-scheduler; do
        [ ! -e "$manifests/$pod.yaml" ] || return 0
    done
    [ -n "$(api_processes)$(etcd_processes "$1")" ]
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

add_pods() {
    for pod; do
        [ ! -e "$stopped/$pod.yaml" ] || mv -T "$stopped/$pod.yaml" "$manifests/$pod.yaml"
    done
    sync "$manifests"
    systemctl start kubelet.service 8>&-
}

# start_etcd MANIFEST
start_etcd() {
    lock
    progress started
    file=$stopped/etcd.yaml
    [ -e "$file" ] || file=$manifests/etcd.yaml
    mkdir -p "$stopped"
    cp -p "$file" "$stopped/.draft"
    printf %s "$1" >"$stopped/.draft"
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
