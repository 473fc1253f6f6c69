# The functions for a kubeadm node. They follow properties.sh and node.sh, whose ETCD is the peer URL.
manifests=/etc/kubernetes/manifests
# The kubelet ignores this directory. It is on the same file system, so a manifest is moved atomically.
stopped=$manifests/.quorate-stopped

# While its API server has no etcd or an empty one, a kubelet exits about once a minute, and systemd starts it again.
require_active_kubelet() {
    state=$(property kubelet.service ActiveState) || exit 1
    case $state in
        active | activating) ;;
        *) refuse "kubelet.service is not active" ;;
    esac
}

# Prints the path and the content of every file that the kubelet reads, and of every stopped manifest.
list_manifests() {
    state=$(property kubelet.service LoadState)
    [ "$state" = loaded ] || refuse "kubelet.service is not installed"
    # Without a working kubelet, a stopped control plane would not start again.
    [ -d "$stopped" ] || ! enabled || require_active_kubelet
    for file in "$manifests"/* "$stopped"/*; do
        [ -f "$file" ] || continue
        case ${file##*/} in
            etcd.yaml | kube-*.yaml) [ ! -L "$file" ] || refuse "$file is a symbolic link" ;;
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
    # shellcheck disable=SC2013 # These paths have no spaces.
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

require_stoppable() {
    require_small_files "$manifests" "$stopped"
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
        [ $waited -lt 60 ] || refuse "process $(printf %s "$pids" | tr '\n' ' ') does not exit"
        [ $waited -lt 30 ] || signal=KILL
        # shellcheck disable=SC2086 # One argument per process.
        kill -s "$signal" $pids 2>/dev/null || true
        [ "$signal" = KILL ] || signal=0
        sleep 0.2
    done
}

# Follows a restart. A kubelet can run for months with a configuration that it cannot start with, such as an expired
# certificate.
require_kubelet() {
    started=$(property kubelet.service MainPID)
    sleep 3
    [ "$started" != 0 ] && [ "$started" = "$(property kubelet.service MainPID)" ] ||
        refuse "kubelet.service exits after a restart, so it could not start the control plane again"
}

# These components keep no state, and an API server would take 30 seconds to exit.
stop_api() {
    remove_pods kube-apiserver kube-controller-manager kube-scheduler
    require_kubelet
    end_processes KILL api_processes
}

# stop_etcd PEER_URLS. A clean exit records every committed write, which an undo depends on.
stop_etcd() {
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
    add_pods kube-apiserver kube-controller-manager kube-scheduler
    [ ! -d "$stopped" ] || rmdir --ignore-fail-on-non-empty "$stopped"
}

# Prints why the API server is not ready. Unlike admin.conf, the scheduler's kubeconfig names this node's API server.
readiness() {
    command -v kubectl >/dev/null || { echo "no kubectl" && return; }
    said=$(kubectl --kubeconfig /etc/kubernetes/scheduler.conf --request-timeout 5s get --raw /readyz 2>&1) ||
        echo "${said:-kubectl failed}" | tail -n 1
}

# Prints the node's IP addresses. Like kubeadm, this prefers the interface of the default route.
addresses() {
    command -v ip >/dev/null || refuse "ip is not installed"
    device=$(ip route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
    { [ -z "$device" ] || ip -o address show dev "$device" scope global; ip -o address show scope global; } |
        sed -n 's/.* inet6\{0,1\} \([0-9a-f.:]*\).*/\1/p'
}

# pack_files PATH... Prints two tar files in Base64, with the paths that exist and the directories above them. Links
# are followed, except for the kubelet's, which it must be able to replace.
pack_files() {
    links=
    for path; do
        shift
        case $path in
            /var/lib/kubelet/pki/*-current.pem) [ ! -L "$path" ] || { links="$links ${path#/}" path=$(readlink -m "$path"); } ;;
        esac
        set -- "$@" "${path%/}"
    done
    for path; do
        [ -f "$path" ] || [ -d "$path" ] || continue
        while [ -n "$path" ]; do
            echo "${path#/}"
            path=${path%/*}
        done
    done | sort -u | pack -h --hard-dereference
    for link in $links; do echo "$link"; done | pack
}

# pack OPTION... Packs the paths on standard input. The status of the pipeline would hide a failure of tar.
pack() {
    exec 7>&1
    status=$({ { tar -c "$@" --no-recursion --numeric-owner -C / --verbatim-files-from -T - || echo failed >&6; } |
        base64 -w 0 >&7; } 6>&1)
    [ -z "$status" ] || refuse "a file is unreadable, or changed while it was read"
    echo
}

line_break='
'

pack_standard_files() {
    kubelet=/var/lib/kubelet
    drop_ins=$(elements kubelet.service DropInPaths)
    IFS=$line_break
    # shellcheck disable=SC2046 # One argument per file.
    set -- $(find -L /etc/kubernetes/pki -type f ! -path '*/.quorate-*' ! -name '* *' 2>/dev/null) /etc/kubernetes/*.conf \
        "$manifests"/* "$stopped"/* $kubelet/*.yaml $kubelet/kubeadm-flags.env $kubelet/pki/kubelet.* \
        $kubelet/pki/*-current.pem /etc/default/kubelet /etc/sysconfig/kubelet \
        $(printf '%s\n' "$drop_ins" | grep -v '^/run/' | grep -F /kubelet.service.d/)
    unset IFS
    pack_files "$@"
}

# pack_server_files UNIT CONFIG PATH... Packs the unit and the configuration of k3s or RKE2, and further paths.
pack_server_files() {
    service=$1 config=$2
    shift 2
    drop_ins=$(elements "$service" DropInPaths)
    others=$(property "$service" FragmentPath,EnvironmentFiles)
    IFS=$line_break
    # shellcheck disable=SC2046 # One argument per file.
    set -- "$@" "$config" "$config.d"/*.yaml "$config.d"/*.yml \
        $(printf '%s\n' "$drop_ins" "$others" | sed 's/ (ignore_errors=[a-z]*)$//' | grep -v -e '^/run/' -e /service.d/ -e /zz-quorate-)
    unset IFS
    pack_files "$@"
}

unpacked=/run/quorate-files

# keep_copy FILE QUARANTINE. With -a, cp opens no link.
keep_copy() {
    mkdir -p "$2${1%/*}"
    inside "${1%/*}" cp -aT --backup=numbered "./${1##*/}" "$2$1"
    sync -f "$2"
}

# install_files QUARANTINE PATH... Moves the entries of the tar file on standard input into place, in this order.
install_files() {
    copies=$1
    shift
    rm -rf "$unpacked"
    mkdir "$unpacked"
    trap 'rm -rf "$unpacked"' EXIT
    tar -xpm --numeric-owner -C "$unpacked"
    for path; do
        entry=${path%/}
        draft=${entry%/*}/.quorate-draft
        remove "$draft"
        if [ "$entry" != "$path" ]; then
            [ ! -d "$path" ] || continue
            enter_new "$draft"
            mkdir ./new
            chown --reference="$unpacked$path" ./new
            chmod --reference="$unpacked$path" ./new
        else
            [ ! -e "$path" ] && [ ! -L "$path" ] || keep_copy "$path" "$copies"
            enter_new "$draft"
            cp -aT "$unpacked$path" ./new
            [ -L ./new ] || sync ./new
        fi
        cd /
        if [ "$path" = "$stopped/etcd.yaml" ]; then
            systemctl daemon-reload
            systemctl -q enable kubelet.service
            systemctl restart kubelet.service 8>&-
        fi
        move "$draft/new" "$entry"
        remove "$draft"
    done
}

# activity PEER_URLS. Prints a value of NodeView.Activity.
activity() {
    require_active_kubelet
    if [ ! -e "$stopped/etcd.yaml" ]; then
        if enabled; then echo RUNNING; else echo STOPPED; fi
    elif enabled || [ -n "$(etcd_processes "$1")" ]; then
        echo PARTLY_BLOCKED
    else
        echo BLOCKED
    fi
}

etcd_pid() {
    etcd_processes "$1" | head -n 1
}

# container_logs COUNT LINES. Prints the output of the last containers, without the prefix of the runtime.
container_logs() {
    lines=$2
    # shellcheck disable=SC2012 # These paths have no spaces.
    ls -tr /var/log/pods/kube-system_etcd-*/etcd/*.log 2>/dev/null | tail -n "$1" |
        xargs -r tail -q -n "$lines" | cut -d ' ' -f 4- | tail -n "$lines"
}

# member_log ETCD LINES
member_log() {
    container_logs 2 "$2"
}

last_run() {
    container_logs 1 1000
}

# block_etcd PEER_URLS. The first restart only shows that the kubelet comes back, while etcd is still untouched.
block_etcd() {
    if enabled; then
        systemctl restart kubelet.service 8>&- || true
        require_kubelet
    fi
    stop_etcd "$1"
}

# unblock_etcd PEER_URLS. If the owner has written the manifest again, that one is kept.
unblock_etcd() {
    ! enabled || rm -f "$stopped/etcd.yaml"
    add_pods etcd
    [ ! -d "$stopped" ] || rmdir --ignore-fail-on-non-empty "$stopped"
    # Before it starts the pod, the kubelet updates the mirror pod. An API server without etcd lets each of those
    # requests time out, which takes over a minute. A closed port fails them at once.
    deadline=$(($(date +%s) + 20))
    while [ -z "$(etcd_processes "$1")" ] && [ "$(date +%s)" -lt $deadline ]; do
        for pid in $(processes kube-apiserver --etcd-servers=); do kill -s KILL "$pid" 2>/dev/null || true; done
        sleep 0.2
    done
}

# The components may have cached an empty cluster. The kubelet starts them again.
restart_clients() {
    for pid in $(api_processes); do kill -s KILL "$pid" 2>/dev/null || true; done
}
