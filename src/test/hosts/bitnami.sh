#!/bin/sh
# Runs in the pods of "pods.sh etcd --bitnami-scripts". It imitates each way in which the scripts of Bitnami's etcd image
# interfere with a repair. No real image has them all: the stop hook and member_id are from 2024, and the trial start is from 2025.
#
#   start   start etcd 3.5
#   stop    the preStop hook
#   probe   the liveness and the readiness probe
#
# Whenever it changes a member or fails, it appends a line to "events" in the volume's root, which tests read.
set -eu

PATH=$(echo /usr/lib/quorate/etcd/3.5.*):$PATH
VOLUME=$(dirname "$ETCD_DATA_DIR")
PEER=$ETCD_INITIAL_ADVERTISE_PEER_URLS
OTHERS=$(echo "$ETCD_INITIAL_CLUSTER" | tr , '\n' | grep -v "^$ETCD_NAME=" | sed 's/.*=//; s/:2380$/:2379/' | tr '\n' , | sed 's/,$//')

event() {
    echo "event: $*" | tee -a "$VOLUME/events" >&2
}

others() {
    etcdctl --endpoints "$OTHERS" "$@"
}

# Prints the ID of this pod's member, from a member list on standard input.
own_id() {
    grep -F ", $PEER," | cut -d, -f1
}

store_member_id() {
    until id=$(etcdctl member list 2>/dev/null | own_id) && [ -n "$id" ]; do
        sleep 1
    done
    echo "$id" >"$ETCD_DATA_DIR/member_id"
}

join_as_voter() {
    event "deleted the data to join as a voter, because $1"
    rm -rf "$ETCD_DATA_DIR" "$VOLUME/member_removal.log"
    id=$(others member list | own_id)
    [ -z "$id" ] || others member remove "$id"
    mkdir -m 700 "$ETCD_DATA_DIR"
    until others member add "$ETCD_NAME" --peer-urls "$PEER" >"$ETCD_DATA_DIR/new_member_envs"; do
        sleep 2
    done
    store_member_id &
}

# Runs etcd until its peers have accepted or rejected it.
is_member() {
    rejected='permanently removed|ID mismatch|"level":"(fatal|panic)"'
    : >"$VOLUME/trial.log"
    etcd >>"$VOLUME/trial.log" 2>&1 &
    until grep -qE "established TCP streaming connection|$rejected" "$VOLUME/trial.log" || ! kill -0 $!; do
        sleep 0.2
    done
    kill $! || true
    wait $! || true
    ! grep -qE "$rejected" "$VOLUME/trial.log"
}

start() {
    if [ ! -d "$ETCD_DATA_DIR/member/wal" ]; then
        event bootstrapped
        store_member_id &
        exec etcd
    fi
    export ETCD_INITIAL_CLUSTER_STATE=existing
    if ! others endpoint health; then
        echo "the other members do not respond" >&2
    elif grep -qs '^Member .* removed from cluster' "$VOLUME/member_removal.log"; then
        join_as_voter "the stop hook has removed the member"
    elif [ -s "$ETCD_DATA_DIR/member_id" ]; then
        others member update "$(cat "$ETCD_DATA_DIR/member_id")" --peer-urls "$PEER" || {
            event "failed with a stale member_id"
            exit 1
        }
    elif ! is_member; then
        join_as_voter "the peers have rejected the member"
    fi
    exec etcd
}

# Kubernetes also runs this hook when the liveness probe has failed. A learner with a member_id then returns as a voter.
stop() {
    id=$(cat "$ETCD_DATA_DIR/member_id")
    until others member remove "$id" >"$VOLUME/member_removal.log" 2>&1; do
        # etcd refuses a removal until the members have been connected for 5s, which tests do not wait for.
        grep -q 'unhealthy cluster' "$VOLUME/member_removal.log" || exit 1
        sleep 1
    done
    event "removed the member in the stop hook"
}

case $1 in
    start) start ;;
    stop) stop ;;
    # A learner does not serve the read of this check.
    probe) exec etcdctl endpoint health ;;
esac
