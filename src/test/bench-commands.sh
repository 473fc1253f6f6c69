# The benchmark `src/test/bench commands`, which sources this file.
#
# A data set is a directory. Its `prepared` has an etcd member, a state directory and a store, and never changes. Each
# run works on a copy beside it, whose paths the state directory has recorded.
# shellcheck shell=bash disable=SC2154

# Points etcdctl, the generators and Quorate to the data set in $data.
use_data_set() {
    export QUORATE_HOME=$data/home ETCDCTL_ENDPOINTS=https://127.0.0.1:$port
    export ETCDCTL_CACERT=$data/tls.crt ETCDCTL_CERT=$data/tls.crt ETCDCTL_KEY=$data/tls.key
}

# Starts the data set's member with the given extra flags. Its process ID is then in $member.
start_member() {
    local peer=http://127.0.0.1:$((port + 1))
    etcd --name bench --data-dir "$data/etcd" --quota-backend-bytes $((32 << 30)) \
        --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "bench=$peer" \
        --cert-file "$data/tls.crt" --key-file "$data/tls.key" --trusted-ca-file "$data/tls.crt" --client-cert-auth \
        "$@" >"$data/etcd.log" 2>&1 &
    member=$!
    peers+=("$member")
    until etcdctl get seed >/dev/null 2>&1; do kill -0 "$member"; done
}

stop_member() {
    kill "$member"
    wait "$member" || true
}

utc_now() { date -u +%FT%TZ; }

# Starts an empty member for a new data set.
begin_data_set() {
    echo "Preparing $data" >&2
    rm -rf "${data:?}"/{home,store,etcd,kit,prepared}
    mkdir -p "$data"
    mkdir -m 700 "$data/store"
    port=$((26000 + RANDOM % 900 * 3))
    use_data_set
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=bench \
        -addext subjectAltName=IP:127.0.0.1 -keyout "$data/tls.key" -out "$data/tls.crt" 2>/dev/null
    start_member --unsafe-no-fsync
}

# Adopts the member with the given extra options, which takes the data set's snapshot.
adopt_member() {
    once "$quorate" cluster adopt -c bench --endpoints "$ETCDCTL_ENDPOINTS" --cacert "$ETCDCTL_CACERT" \
        --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" --store "file://$data/store" "$@" --yes >/dev/null
    # A scheduled job would add a snapshot, or use the daemon's processor time.
    sed -E 's/^( +)(snapshots|verification):$/&\n\1  enabled: false/' "$QUORATE_HOME/clusters/bench/cluster.yaml" >"$data/spec.yaml"
    once "$quorate" cluster apply -c bench -f "$data/spec.yaml" --confirm bench >/dev/null
}

# Stops the member, and saves the data set. The arguments are assignments of variables that the parts need.
end_data_set() {
    stop_member
    mkdir "$data/prepared"
    mv "$data"/{home,store,etcd} "$data/prepared"
    echo "port=$port $*" >"$data/prepared/facts"
}

# Arguments: the number of objects, json or protobuf, and options of `cluster adopt`.
prepare_kubernetes() {
    local objects=$1 load=(program dev.quorate.tests.bench.KubernetesLoad) shape=("$1" "$2" "${BENCH_SEED:-1}")
    begin_data_set
    "${load[@]}" create "${shape[@]}"
    program dev.quorate.tests.bench.BadScript prepare $((objects / 20))
    adopt_member "${@:3}"

    start_archiver
    first=$(current_revision) began=$(utc_now)
    "${load[@]}" change "${shape[@]}"
    window=$(($(current_revision) + 1))
    program dev.quorate.tests.bench.BadScript run $((objects / 20))
    last=$(current_revision)
    await_archive
    stop_archiver
    etcdctl --command-timeout 10m compact --physical "$last" >/dev/null
    etcdctl --command-timeout 10m defrag >/dev/null
    end_data_set "first=$first last=$last window=$window-$last began=$began ended=$(utc_now)"
}

prepare_words() {
    begin_data_set
    program dev.quorate.tests.bench.Filler "$1" short
    adopt_member
    end_data_set
}

prepare_catalog() {
    begin_data_set
    adopt_member
    # The generated backups are the only history, because the member's snapshot would start a later one.
    rm -r "$data"/store/bench/{snapshots,verifications} "$QUORATE_HOME"/clusters/bench/records/{last-backup,history}.json
    program dev.quorate.tests.bench.HourlyBackups "$data/store" "$QUORATE_HOME/clusters/bench/pki/signer/key.pem" 2000 "$work"
    end_data_set
}

prepare() {
    case $1 in
        [1-9]*x) prepare_kubernetes $((${1%x} * 20000)) json ;;
        [1-9]*x-proto) prepare_kubernetes $((${1%x-proto} * 20000)) protobuf --recovery-kit "$data/kit" ;;
        [1-9]*MiB) prepare_words "${1%MiB}" ;;
        catalog) prepare_catalog ;;
        *)
            usage >&2
            exit 2
            ;;
    esac
}

# Prints the segments that a reader needs, which leaves out the parts of merged ones.
needed_segments() {
    find "$data/store/bench/log" -name '*.qlog.zst*' -printf '%f %p\n' | sort -t- -k1,1 -k2,2r |
        awk -F- '$1 + 0 > reached { reached = $2 + 0; sub(/^[^ ]* /, ""); print }'
}

# Prints the zstd frames of a stored object, as docs/reference/formats.md describes.
compressed() {
    local head=0 foot=0
    if [[ $1 != *.age ]]; then
        cat "$1"
        return
    fi
    if [[ $1 = *.qlog.zst.age ]]; then
        head=$((8 + $(od -An -t u4 --endian=little -j 4 -N 4 "$1")))
        foot=$(tail -c 8 "$1" | od -An -t u4 --endian=big -N 4)
    fi
    tail -c +$((head + 1)) "$1" | head -c -$((foot)) | age -d -i <(grep -o 'AGE-SECRET-KEY-[0-9A-Z]*' "$data/kit")
}

# Prints the CPU seconds of `zstd -d` for the stored objects whose paths it reads. Decryption is not counted.
unpack_seconds() {
    local object runs=() i
    while read -r object; do compressed "$object"; done >"$work/floor.zst"
    # One pass over a small data set is too short for the clock.
    for ((i = 0; i < 3; i++)); do runs+=("$(cost zstd -qt "$work"/floor.zst{,,,})"); done
    medians 1 "${runs[@]}" | awk '{ printf "%.3f", $1 / 4 }'
}

# Sets the floors of the data set: $snapshot, $archive and $both.
measure_floors() {
    snapshot=$(find "$data/store/bench/snapshots" -name 'data.zst*' | unpack_seconds)
    archive=$(needed_segments | unpack_seconds)
    both=$(awk "BEGIN { print $snapshot + $archive }")
    echo "zstd -d takes $snapshot CPU seconds for the snapshot, and $archive for the archive"
}

print_line() { printf '%-32s %-8s %7s %7s %8s %11s %7s %6s  %s\n' "$@"; }

selected() { [[ $1 =~ ${BENCH_ONLY:-.} ]]; }

# Prints a row. Arguments: label, floor or -, highest ratio or -, the seconds to compare with the floor, and the
# figures of `cost`.
print_row() {
    local label=$1 floor=$2 goal=$3 seconds=$4 times=-
    if [ "$floor" != - ]; then times=$(ratio "$seconds" "$floor"); fi
    if [ "$goal" != - ] && awk "BEGIN { exit !($times > $goal) }"; then goal="$goal MISSED"; fi
    print_line "$label" "$build" "$6" "$5" "$7" "$8" "$floor" "$times" "$goal"
}

launcher() { if [ "$build" = current ]; then echo "$quorate"; else echo "$BENCH_BASELINE"; fi; }

# Prints the median cost of one command of $build.
median_cost() {
    local runs=() i
    for ((i = 0; i < ${BENCH_RUNS:-1}; i++)); do
        rm -f "$work/restored.db"
        runs+=("$(cost "$(launcher)" "$@" -c bench)") || return
    done
    medians 4 "${runs[@]}"
}

# Times a command of each build, and compares its own CPU time with a floor. A failure, such as a full heap, is a
# result too. Arguments: label, floor or -, highest ratio or -, and the command.
row() {
    local build figures
    selected "$1" || return 0
    for build in $builds; do
        if figures=$(median_cost "${@:4}"); then
            # shellcheck disable=SC2086
            print_row "$1" "$2" "$3" "$(awk "BEGIN { print ${figures%% *} - ${idle[$build]} }")" $figures
        else
            print_line "$1" "$build" FAILED
        fi
    done
}

# Sets $idle to each build's CPU seconds for a command that reads no data. The first run fills its caches.
measure_idle() {
    local build
    for build in $builds; do
        idle[$build]=$(BENCH_RUNS=3 median_cost backup list | cut -d' ' -f1)
        echo "backup list takes ${idle[$build]} CPU seconds ($build)"
    done
}

part_plan() {
    row "backup list" - - backup list
    row "backup prune --dry-run" - - backup prune --dry-run
    row "restore plan" - - restore plan --latest "${identity[@]}"
    # Without a daemon, the status is degraded or critical.
    verdicts="3 4" row "backup status" - - backup status
    verdicts="3 4" row "cluster status" - - cluster status
}

part_read() {
    local key=/registry/configmaps/team-1/app-1 object=(cm/app-1 -n team-1)
    row "backup verify" "$snapshot" - backup verify "${identity[@]}"
    row "backup verify --all" "$both" - backup verify --all "${identity[@]}"
    row "backup log --prefix" "$both" - backup log --prefix "${key%/*}/" "${identity[@]}"
    row "backup log --deleted" "$both" - backup log --deleted /registry/ "${identity[@]}"
    row "backup log --key" "$both" 3 backup log --key "$key" "${identity[@]}"
    row "restore keys --key" "$both" 3 restore keys --latest --key "$key" --values "${identity[@]}"
    row "restore keys --prefix" "$both" - restore keys --latest --prefix "${key%/*}/" "${identity[@]}"
    row "kube list -n" "$both" - kube list -n team-1 --latest "${identity[@]}"
    row "kube list" "$both" - kube list --latest "${identity[@]}"
    row "kube get" "$both" 3 kube get "${object[@]}" --latest "${identity[@]}"
    row "kube diff, one object" "$both" 3 kube diff "${object[@]}" --revisions $((last / 2))-"$last" "${identity[@]}"
    row "kube diff, everything" "$both" 10 kube diff --from-revision "$first" "${identity[@]}"
    row "kube history" "$both" 3 kube history "${object[@]}" "${identity[@]}"
    row "kube deleted" "$both" 4 kube deleted --since "$began" "${identity[@]}"
    row "cluster top" "$archive" 10 cluster top --since "$began" "${identity[@]}"
}

part_restore() {
    row "restore run --to-file" "$both" 6 restore run --latest --to-file "$work/restored.db" --yes "${identity[@]}"
    rm -f "$work/restored.db"
    row "dr drill" "$both" - dr drill "${identity[@]}"
}

daemon_ticks() { awk '{ print $14 + $15 }' "/proc/$daemon/stat"; }

# Requests a path until the daemon has finished any analysis in the background.
api_request() {
    while curl -sSf -H "Authorization: Bearer $token" -o "$work/response" "http://$api/api/v1/clusters/bench/$1"; do
        grep -q '"analyzing": *true' "$work/response" || return 0
        sleep 0.2
    done
    return 1
}

# Times the first request for a path, by the daemon's CPU time. Arguments: the path, and its floor or -.
api_row() {
    local label="API ${1%%\?*}" ticks start before request most seconds
    selected "$label" || return 0
    rm -f "$work/response" "$work/answered"
    before=$(disk_kibibytes "$daemon") ticks=$(daemon_ticks) start=$(now)
    { api_request "$1" && now >"$work/answered"; } &
    request=$!
    most=$(peaks "$daemon" "$request" "$before")
    if ! wait "$request"; then
        print_line "$label" "$build" FAILED
        return
    fi
    seconds=$(ratio $(($(daemon_ticks) - ticks)) 100)
    # shellcheck disable=SC2086
    print_row "$label" "$2" - "$seconds" "$seconds" "$(ratio $(($(<"$work/answered") - start)) 1000000000)" $most
}

# Waits until the daemon has finished the checks after its start.
await_idle_daemon() {
    local ticks
    while ticks=$(daemon_ticks) && sleep 1 && (($(daemon_ticks) - ticks > 15)); do :; done
}

part_api() {
    local build api=127.0.0.1:$((port + 2)) token path revert=(revert --prefix /app/ --revisions "$window" "${identity[@]}")
    # The activity is recorded by the minute.
    local period
    period="from=${began%:*}:00Z&to=$(date -ud "$ended + 1 minute" +%FT%TZ)"
    row "revert --dry-run, no daemon" "$both" - "${revert[@]}" --dry-run
    for build in $builds; do
        start_archiver "$(launcher)" "$api" "${identity[@]}"
        token=$("$(launcher)" ui --token 2>/dev/null)
        await_idle_daemon
        for path in "activity?$period" backups window timeline "restore-plan?at=$(date -ud "$began + 5 seconds" +%FT%TZ)"; do api_row "$path" -; done
        api_row keys "$snapshot"
        api_row "deletion-plan?$period" "$archive"
        api_row "put-plan?$period" "$archive"
        api_row "revert-plan?prefix=/app/&since=$began&until=$ended" "$archive"
        builds=$build row "revert --dry-run" "$both" - "${revert[@]}" --dry-run
        # Only the first revert has keys to write.
        if [ "$build" = current ]; then BENCH_RUNS=1 builds=$build row revert "$both" - "${revert[@]}" --confirm bench; fi
        stop_archiver
    done
}

# Times `backup now` in turn with the standard tools, by the wall clock. Arguments: label, highest ratio, the shell
# command that stores the file $0, and Quorate's options.
backup_row() {
    local build i floors=()
    local -A costs=()
    selected "$1" || return 0
    for ((i = 0; i < ${BENCH_RUNS:-1}; i++)); do
        sync
        # shellcheck disable=SC2016
        floors+=("$(cost sh -ec 'etcdctl snapshot save "${0%.zst}"; zstd -qf -1 "${0%.zst}"; '"$3" "$work/saved.zst" | cut -d' ' -f2)")
        rm "$work/saved"
        for build in $builds; do costs[$build]+=$(cost "$(launcher)" backup now -c bench "${@:4}")$'\n'; done
    done
    for build in $builds; do
        local figures
        read -ra figures <<<"$(medians 4 "${costs[$build]%$'\n'}")"
        print_row "$1" "$(median_of "${floors[@]}")" "$2" "${figures[1]}" "${figures[@]}"
    done
}

part_backup() {
    # shellcheck disable=SC2016
    backup_row "backup now" 1.4 'sync "$0"'
    selected "backup now, S3" || return 0
    if [ ! -e "$data/kit" ]; then once "$quorate" cluster apply -c bench --no-encryption --confirm bench >/dev/null; fi
    start_s3 "${BENCH_S3_MILLIS:-30}"
    # The first backup also creates the repository, and warms up the server.
    once "$quorate" backup now -c bench "${s3_store[@]}" >/dev/null
    backup_row "backup now, S3" 1.7 "curl -sf -T \"\$0\" --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        --user '$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY' $address/bench/floor.zst" "${s3_store[@]}"
    stop_s3
}

# Prints the selected parts that apply to a data set.
parts_of() {
    local part
    for part in ${BENCH_PARTS:-plan read restore api backup}; do
        case $1:$part in
            *x:none | *x-proto:none) ;;
            *x:* | *x-proto:* | *MiB:backup | catalog:plan) echo "$part" ;;
        esac
    done
}

measure() {
    local name=$1 part identity=() snapshot archive both
    local -A idle
    # shellcheck source=/dev/null
    . "$data/prepared/facts"
    rm -rf "${data:?}"/{home,store,etcd}
    cp -a "$data"/prepared/{home,store,etcd} "$data"
    use_data_set
    start_member
    if [ -e "$data/kit" ]; then identity=(--recovery-kit "$data/kit"); fi

    printf '\n%s: %s processors, load %s\n' "$name" "$(nproc)" "$(cut -d' ' -f1 /proc/loadavg)"
    measure_idle
    if [[ $name = *x* ]]; then measure_floors; fi
    print_line "" build "wall s" "CPU s" "anon MiB" "scratch MiB" "floor s" ratio goal
    for part in $(parts_of "$name"); do "part_$part"; done
    stop_member
}

commands() {
    local name data builds="${BENCH_BASELINE:+baseline }current" port first last window began ended
    if (($# == 0)); then set -- 1x 1x-proto 10x 500MiB catalog; fi
    PATH=$("$quorate" etcd list -o json | grep -o '/[^"]*/3\.6\.18/[^"]*' | head -n 1):$PATH
    for name in "$@"; do
        data=$(realpath -m "${BENCH_DATA:-$work}/$name")
        if [ ! -e "$data/prepared/facts" ]; then prepare "$name"; fi
        if [ -n "$(parts_of "$name")" ]; then measure "$name"; fi
    done
}
