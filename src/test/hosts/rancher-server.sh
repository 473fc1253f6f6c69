#!/bin/bash
# Imitates "k3s server" and "rke2 server" around a real etcd, with the rules in k3s's pkg/etcd and pkg/cluster. It proves
# nothing about the products. With a log, it starts; else with a server URL, it joins; else it creates a cluster.
set -eu
product=${0##*/}
fatal() {
    echo "$*" >&2
    exit 1
}

declare -A option=(["data-dir"]=/var/lib/rancher/$product [token]=${K3S_TOKEN:-} [server]=${K3S_URL:-})
for file in "${RKE2_CONFIG_FILE:-/etc/rancher/$product/config.yaml}"{,.d/*.yaml}; do
    [ ! -e "$file" ] || while read -r key value; do option[${key%:}]=$value; done <"$file"
done
shift
while [ $# -gt 0 ]; do
    flag=${1#--}
    case $flag in
        *=*) option[${flag%%=*}]=${flag#*=} ;;
        cluster-init | cluster-reset) option[$flag]=true ;;
        *) option[$flag]=$2 && shift ;;
    esac
    shift
done
[ "$product" = k3s ] || [ -z "${option[cluster-init]:-}" ] || fatal "flag provided but not defined: -cluster-init"
ip=${option[node-ip]} url=${option[server]} reset=${option[cluster-reset]:-} snapshot=${option[cluster-reset-restore-path]:-}
server=${option[data-dir]}/server token=${option[token]}
data=$server/db/etcd tls=$server/tls/etcd peer=http://$ip:2380 name=$HOSTNAME-0123abcd
[ -z "${option[token-file]:-}" ] || token=$(cat "${option[token-file]}")
[ -z "$reset" ] || [ -z "$url" ] || fatal "cannot perform cluster-reset while server URL is set"
mkdir -p "$data" "$tls" "$server/cred"
cp /opt/tls/* "$tls"
ctl() {
    etcdctl --cacert "$tls/server-ca.crt" --cert "$tls/client.crt" --key "$tls/client.key" --endpoints "https://$1:2379" "${@:2}"
}

members=$name=$peer state=new
if [ -n "$snapshot" ]; then
    mv "$data" "$data-old-$(date +%s)"
    etcdutl snapshot restore "$snapshot" --data-dir "$data" --name "$name" --initial-cluster "$members" --initial-advertise-peer-urls "$peer"
elif [ ! -d "$data/member/wal" ] && [ -n "$url" ]; then
    [ -n "$token" ] || fatal "token is required to join a cluster"
    other=${url#https://}
    ctl "${other%:*}" get /bootstrap >/dev/null
    until added=$(ctl "${other%:*}" member add "$name" --peer-urls "$peer"); do sleep 1; done
    members=$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p' <<<"$added") state=existing
fi
[ -n "$token" ] || token=$(cat "$server/token")
cat >"$data/config" <<END
name: $name
data-dir: $data
listen-client-urls: https://127.0.0.1:2379,https://$ip:2379
advertise-client-urls: https://$ip:2379
listen-peer-urls: $peer
initial-advertise-peer-urls: $peer
initial-cluster: $members
initial-cluster-state: $state
force-new-cluster: ${reset:-false}
log-level: error
client-transport-security: {cert-file: $tls/server-client.crt, key-file: $tls/server-client.key, trusted-ca-file: $tls/server-ca.crt}
END
if [ "$product" = rke2 ] && [ -z "$reset" ]; then
    # Like a static pod, this outlives the unit.
    systemctl -q is-active etcd-pod || systemd-run --collect --unit etcd-pod etcd --config-file "$data/config"
else
    (unset NOTIFY_SOCKET && exec -a "$product server" etcd --config-file "$data/config") &
fi

until stored=$(ctl "$ip" get /bootstrap --print-value-only); do sleep 1; done
[ "${stored:-$token}" = "$token" ] || fatal "bootstrap data already found and encrypted with different token"
[ -n "$reset" ] || [ ! -e "$server/cred/passwd" ] || [ "$(cat "$server/cred/passwd")" = "$token" ] || fatal "cred/passwd newer than datastore"
[ -n "$stored" ] || ctl "$ip" put /bootstrap "$token"
echo "$token" | tee "$server/token" >"$server/cred/passwd"
[ -z "$reset" ] || exit 0
systemd-notify --ready
exec sleep infinity
