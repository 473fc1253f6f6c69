#!/usr/bin/env bash
# Runs one kubeadm node of kubeadm.sh that can run ordinary pods: it has a pod network, cluster DNS, kube-proxy and
# local volumes. Pods reach each other, the node and this machine's bridge address, and nothing else. Network policies
# are not enforced.
#
#   tools               print a directory with helm and kubectl for this machine; needs no hosts
#   lease               start the node unless it is running, print its HOSTS_NET, and wait until standard input is
#                       closed. All callers share the node, which is deleted shortly after the last lease has ended.
#   kubeconfig          print an administrator's kubeconfig for this machine
#   image TAR [NAME]    import an image, and give it the additional name NAME
#   namespace NS        create a namespace that enforces the "restricted" pod security standard
#   volume NS CLAIM     create the volume for a future claim, in /var/lib/volumes/NS/CLAIM on the node
#   delete NS           delete a namespace and its volumes
#   etcd NS [OPTION...] create NS with the StatefulSet and headless Service "etcd", and wait for its three members. The
#                       Services node-port-0 to node-port-2 expose the members on the node's address.
#     --password        enable authentication; the Secret etcd-root has root's "password"
#     --new-password    like --password, but with a random one, as a chart generates it. The readiness probe logs in with it.
#     --other-name      name the StatefulSet "kv", and so its pods kv-0 to kv-2
#     --tls             require certificates of clients and peers; the Secret etcd-client has ca.crt, tls.crt and tls.key
#     --volume-root     use the volume's root /var/lib/etcd as the data directory, instead of /var/lib/etcd/data
#     --wal-dir         keep the log in /var/lib/etcd/wal; with --volume-root, this is the layout of etcd's own example
#     --wal-volume      keep the log in /var/lib/wal/log, on a second claim
#     --newest          run the etcd in the directory NEWEST_ETCD_BIN, instead of the version that the node has
#     --bitnami         imitate Bitnami's chart, as under Milvus and APISIX; see imitate_bitnami. IMAGE names a Quorate image.
#     --bitnami-scripts like --bitnami, but with a start script, a stop hook and probes that change members; see bitnami.sh
#
# Variables are those of hosts.sh and kubeadm.sh. Needs micromamba.
set -euo pipefail

SELF=$(realpath "$0")
HERE=$(dirname "$SELF")
H=$HERE/hosts.sh
KUBE=$(sed -n 's/^KUBE=//p' "$HERE/kubeadm.sh")
HELM=4.2.0
COREDNS=1.8.4
# Increase the last number after a change to download_tools or download_node.
FILES=${QUORATE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorate}/test/pods/$KUBE-$HELM-$COREDNS-1
# Each checkout has its own node, because the end of a run ends all processes that it has started.
SHARED=$HERE/../target/pod-leases
# kubeadm's kubelet gives pods this name server.
DNS=10.96.0.10
ADMIN=/etc/kubernetes/admin.conf

download_tools() {
    micromamba create -q -y -p "$PWD/conda" -c conda-forge "kubernetes-helm=$HELM" "kubernetes-client=$KUBE"
    cp conda/bin/{helm,kubectl} .
    rm -rf conda
}

download_node() {
    micromamba create -q -y -p "$PWD/conda" -c conda-forge "kubernetes-node=$KUBE" "coredns=$COREDNS"
    install -D -t usr/bin conda/bin/{coredns,kube-proxy}
    rm -rf conda
}

# Prints the directory that download_$1 has filled.
cached() (
    mkdir -p "$FILES"
    exec 9>"$FILES.lock"
    flock 9
    if [ ! -d "$FILES/$1" ]; then
        rm -rf "$FILES/partial"
        mkdir "$FILES/partial"
        cd "$FILES/partial"
        "download_$1" >&2
        mv "$FILES/partial" "$FILES/$1"
    fi
    echo "$FILES/$1"
)

on_node() {
    "$H" exec h1 "$@"
}

kubectl() {
    on_node "kubectl --kubeconfig $ADMIN ${*@Q}" >/dev/null
}

# Without the separator, kubectl would read a document that starts with a brace as JSON.
apply() {
    { echo ---; cat; } | kubectl apply -f -
}

put() {
    on_node "install -D -m644 /dev/stdin $1"
}

unit() {
    printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\n%s\n[Install]\nWantedBy=multi-user.target\n' "$(cat)" |
        put "/etc/systemd/system/$1.service"
}

# CoreDNS and kube-proxy are systemd units. Every rule and sysctl is in the node's network namespace.
start_node() {
    "$H" up 1
    "$HERE/kubeadm.sh" init h1
    "$H" install h1 containernetworking-plugins >/dev/null
    cached node >/dev/null
    tar -C "$FILES/node/usr/bin" -c coredns kube-proxy | on_node 'tar -C /usr/bin -x; mkdir -p /opt/cni; ln -sT /usr/lib/cni /opt/cni/bin'
    put /etc/pod-network <<E
# Only the network's sysctls become writable.
mkdir -p /run/proc
mount -t proc proc /run/proc
mount --bind /run/proc/sys/net /proc/sys/net
umount /run/proc
echo 1 >/proc/sys/net/ipv4/ip_forward
ip address replace $DNS/32 dev lo
ip route replace 10.96.0.0/12 dev eth0
iptables -t nat -A POSTROUTING -s 10.244.0.0/16 -d 10.213.0.0/16 -j MASQUERADE
E
    unit pod-network <<<$'Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -e /etc/pod-network'
    put /etc/cni/net.d/pods.conflist <<E
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/16", "dataDir": "/run/cni-addresses"}}]}
E
    put /etc/Corefile <<E
cluster.local in-addr.arpa {
    bind $DNS
    kubernetes {
        kubeconfig $ADMIN kubernetes-admin@kubernetes
    }
}
E
    unit coredns <<<$'ExecStart=/usr/bin/coredns -conf /etc/Corefile\nRestart=always\nRestartSec=2'
    # The size of the conntrack table and the OOM score belong to the shared kernel.
    unit kube-proxy <<E
ExecStartPre=/usr/bin/systemctl start pod-network
ExecStart=/usr/bin/kube-proxy --kubeconfig $ADMIN --cluster-cidr 10.244.0.0/16 --conntrack-max-per-core 0 --oom-score-adj 0
Restart=always
E
    on_node 'systemctl daemon-reload; systemctl -q enable --now pod-network coredns kube-proxy'
    kubectl taint node h1 node-role.kubernetes.io/control-plane-
    kubectl wait --for=condition=Ready --timeout=3m node/h1
}

# Each lease holds a shared lock on "users". The lock on "change" keeps a new lease from a node that starts or stops.
lease() {
    local net
    mkdir -p "$SHARED"
    exec 9>"$SHARED/change" 8>"$SHARED/users"
    flock 9
    flock -s 8
    if flock -n "$SHARED/owner" true; then
        read -r net < <(setsid -f "$SELF" _own 8>&- 9>&- </dev/null 2>"$SHARED/log") || { cat "$SHARED/log" >&2; exit 1; }
        echo "$net" >"$SHARED/net"
    fi
    cat "$SHARED/net"
    exec 9>&-
    cat >/dev/null
}

# Owns the node, independently of the lease that started it. The hosts' lease ends when this process exits.
own() {
    coproc "$H" lease
    read -r HOSTS_NET <&"${COPROC[0]}"
    export HOSTS_NET
    start_node >&2
    exec 7>"$SHARED/owner" 9>"$SHARED/change"
    flock 7
    echo "$HOSTS_NET"
    # The pause lets the next test class take over the node.
    until flock "$SHARED/users" true && sleep 5 && flock 9 && flock -n "$SHARED/users" true; do
        flock -u 9
    done
}

image() {
    local imported
    imported=$(on_node 'flock /run/import.lock ctr -n k8s.io images import -' <"$1" | sed -n 's/^unpacking \([^ ]*\) .*/\1/p')
    [ -z "${2:-}" ] || on_node "ctr -n k8s.io images tag --force $imported $2 >/dev/null"
}

namespace() {
    apply <<<"{apiVersion: v1, kind: Namespace, metadata: {name: $1, labels: {pod-security.kubernetes.io/enforce: restricted}}}"
}

volume() {
    local ns=$1 claim
    shift
    for claim; do
        on_node "mkdir -p /var/lib/volumes/$ns/$claim" </dev/null
        cat <<E
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $ns-$claim, labels: {namespace: $ns}}, spec: {
  claimRef: {namespace: $ns, name: $claim}, capacity: {storage: 100Gi}, accessModes: [ReadWriteOnce],
  local: {path: /var/lib/volumes/$ns/$claim},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [h1]}]}]}}}}
E
    done | apply
}

delete() {
    kubectl delete namespace "$1" --ignore-not-found --timeout=5m
    kubectl delete persistentvolumes -l "namespace=$1"
    on_node "rm -rf /var/lib/volumes/$1"
}

# Creates the Secrets etcd-server and etcd-client in the namespace $1. $2 has the server's names.
certificates() {
    on_node "set -e; cd \$(mktemp -d)
        new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=\$1 -keyout \$1.key -out \$1.crt \${@:2} 2>/dev/null; }
        new ca
        for name in server client; do
            new \$name -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=$2
            kubectl --kubeconfig $ADMIN -n $1 create secret generic etcd-\$name --from-file=ca.crt \
                --from-file=tls.crt=\$name.crt --from-file=tls.key=\$name.key >/dev/null
        done"
}

# Rewrites the objects of "etcd" on standard input. The Service "etcd" has a cluster address and only ready pods, which are
# probed late. All settings are variables, and the image's tag has no version. A script starts etcd 3.5, first on trial if
# it has data. The script fails while the volume has the file "fail".
imitate_bitnami() {
    # shellcheck disable=SC2016 # The pod's shell expands this.
    local script='[ ! -e /var/lib/etcd/fail ] || { printf "\033[31mERROR\033[0m the start script failed\n"; exit 7; }
        set -- /usr/lib/quorate/etcd/3.5.*/etcd
        if [ -d "$ETCD_DATA_DIR/member" ]; then "$1" & sleep 4; kill -9 $!; wait; fi
        exec "$1"'
    { echo ---; cat; } | on_node "kubectl --kubeconfig $ADMIN create --dry-run=client -o json -f -" |
        jq -r --arg image "${IMAGE:?}" --arg script "$script" --arg url "http://etcd.$1.svc.cluster.local:2379" '
            def variable: capture("--(?<name>[^=]+)=(?<value>.*)") | .name |= "ETCD_" + (ascii_upcase | gsub("-"; "_"))
                | if .name == "ETCD_ADVERTISE_CLIENT_URLS" then .value += "," + $url else . end;
            if .kind == "StatefulSet" then
                .spec.serviceName = "etcd-headless" | .spec.template.spec.containers[0] |= (.env += [.command[1:][] | variable]
                    | .image = $image | .command = ["sh", "-c", $script] | .readinessProbe.initialDelaySeconds = 30)
            elif .metadata.name == "etcd" then
                (.metadata.name = "etcd-headless"), del(.spec.clusterIP, .spec.publishNotReadyAddresses)
            else . end | "---", tojson'
}

# Like imitate_bitnami, but the pods run bitnami.sh. Their liveness probe stops a learner after about 90 seconds.
imitate_bitnami_scripts() {
    imitate_bitnami "$1" | grep -v '^---' | jq -r --rawfile script "$HERE/bitnami.sh" '
        def run(verb): {command: ["sh", "/scripts/bitnami.sh", verb]};
        if .kind == "StatefulSet" then
            {apiVersion: "v1", kind: "ConfigMap", metadata: {name: "scripts", namespace: .metadata.namespace}, data: {"bitnami.sh": $script}},
            (.spec.template.spec |= (.volumes += [{name: "scripts", configMap: {name: "scripts"}}] | .containers[0] |= . + run("start") + {
                volumeMounts: (.volumeMounts + [{name: "scripts", mountPath: "/scripts"}]),
                env: (.env + [{name: "ETCDCTL_USER", valueFrom: {secretKeyRef: {name: "etcd-root", key: "login", optional: true}}}]),
                lifecycle: {preStop: {exec: run("stop")}},
                readinessProbe: {exec: run("probe"), periodSeconds: 10, timeoutSeconds: 10},
                livenessProbe: {exec: run("probe"), initialDelaySeconds: 30, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 4}}))
        else . end | "---", tojson'
}

# As in etcd's own example, there is no start script, and the cluster's state is always "new".
etcd() {
    local ns=$1 domain=etcd.$1.svc.cluster.local scheme=http data=/var/lib/etcd/data option i etcd_image
    local name=etcd password='' flags='' volumes='' mounts='{name: data, mountPath: /var/lib/etcd}' claims=(data) etcdctl=(etcdctl) rewrite=(cat)
    local variables='' probe='httpGet: {path: /health, port: 2381}, periodSeconds: 3, timeoutSeconds: 5'
    shift
    namespace "$ns"
    etcd_image=$(on_node 'ctr -n k8s.io images ls -q' </dev/null | grep /k8s/etcd: | sed -n 1p)
    for option; do
        case $option in
            --newest)
                etcd_image=localhost/newest/etcd:v$("${NEWEST_ETCD_BIN:?}/etcd" --version | sed -n 's/^etcd Version: //p')
                image <("$HERE/image.sh" "$etcd_image" '["etcd"]' "$NEWEST_ETCD_BIN"/{etcd,etcdctl,etcdutl})
                ;;
            --password) password=correct-horse-7391 ;;
            --new-password)
                password=generated-$RANDOM probe='exec: {command: [etcdctl, --command-timeout=20s, --dial-timeout=20s, get, health]}, periodSeconds: 5, timeoutSeconds: 20'
                variables=', {name: ETCDCTL_USER, value: root}, {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: etcd-root, key: password}}}'
                ;;
            --other-name) name=kv ;;
            --bitnami) domain=etcd-headless.$ns.svc.cluster.local rewrite=(imitate_bitnami "$ns") ;;
            --bitnami-scripts) domain=etcd-headless.$ns.svc.cluster.local rewrite=(imitate_bitnami_scripts "$ns") ;;
            --volume-root) data=/var/lib/etcd ;;
            --wal-dir) flags+=', --wal-dir=/var/lib/etcd/wal' ;;
            --wal-volume)
                flags+=', --wal-dir=/var/lib/wal/log' mounts+=', {name: wal, mountPath: /var/lib/wal}'
                claims+=(wal)
                ;;
            --tls)
                certificates "$ns" "IP:127.0.0.1,IP:$("$H" address h1),DNS:etcd.$ns.svc$(printf ',DNS:%s' {,"$name"-{0,1,2}.}"$domain")"
                scheme=https volumes='{name: tls, secret: {secretName: etcd-server}}' mounts+=', {name: tls, mountPath: /tls}'
                flags+=$(printf ', %s' --{,peer-}{client-cert-auth,trusted-ca-file=/tls/ca.crt,cert-file=/tls/tls.crt,key-file=/tls/tls.key})
                etcdctl+=(--cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key)
                ;;
            *) echo "pods.sh: unknown option $option" >&2; exit 2 ;;
        esac
    done
    [ -z "$password" ] || kubectl -n "$ns" create secret generic etcd-root "--from-literal=password=$password" "--from-literal=login=root:$password"
    volume "$ns" "${claims[@]/%/-$name-0}" "${claims[@]/%/-$name-1}" "${claims[@]/%/-$name-2}"
    {
        cat <<E
{apiVersion: v1, kind: Service, metadata: {name: etcd, namespace: $ns}, spec: {clusterIP: None, publishNotReadyAddresses: true,
  selector: {app: etcd}, ports: [{name: client, port: 2379}, {name: peer, port: 2380}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $name, namespace: $ns}
spec:
  serviceName: etcd
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  volumeClaimTemplates: [$(printf '{metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}, ' "${claims[@]}")]
  template:
    metadata: {labels: {app: etcd}}
    spec:
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      volumes: [$volumes]
      containers:
      - name: etcd
        image: $etcd_image
        imagePullPolicy: Never
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        # Without a request, busy processors starve etcd.
        resources: {requests: {cpu: 50m}}
        readinessProbe: {$probe}
        volumeMounts: [$mounts]
        env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}$variables]
        command: [etcd, "--name=\$(POD)", --data-dir=$data, --initial-cluster-token=etcd-$ns$flags,
          "--listen-client-urls=$scheme://0.0.0.0:2379", "--advertise-client-urls=$scheme://\$(POD).$domain:2379",
          "--listen-peer-urls=$scheme://0.0.0.0:2380", "--initial-advertise-peer-urls=$scheme://\$(POD).$domain:2380",
          "--listen-metrics-urls=http://0.0.0.0:2381",
          "--initial-cluster=$(printf "$name-%s=$scheme://$name-%s.$domain:2380\n" 0 0 1 1 2 2 | paste -sd,)"]
E
        for i in 0 1 2; do
            echo "---
{apiVersion: v1, kind: Service, metadata: {name: node-port-$i, namespace: $ns}, spec: {type: NodePort,
  publishNotReadyAddresses: true, selector: {statefulset.kubernetes.io/pod-name: $name-$i}, ports: [{port: 2379}]}}"
        done
    } | "${rewrite[@]}" | apply
    kubectl -n "$ns" rollout status --timeout=5m "statefulset/$name"
    if [ -n "$password" ]; then
        etcdctl+=("--endpoints=$scheme://127.0.0.1:2379" --command-timeout=30s)
        kubectl -n "$ns" exec "$name-0" -- "${etcdctl[@]}" user add "root:$password"
        kubectl -n "$ns" exec "$name-0" -- "${etcdctl[@]}" auth enable
    fi
}

verb=${1:-}
shift || true
case $verb in
    tools) cached tools ;;
    lease) lease ;;
    kubeconfig) on_node cat $ADMIN ;;
    image) image "${1:?the image file is missing}" "${2:-}" ;;
    namespace | volume | delete | etcd) "$verb" "${1:?the namespace is missing}" "${@:2}" ;;
    _own) own ;;
    *) sed -n '2,/^set /s/^# \?//p' "$SELF" >&2; exit 2 ;;
esac
