# shellcheck shell=bash disable=SC2034,SC2154 # This file shares its variables with src/test/run.
# Prepares this machine for a run, and cleans up afterward.

# Each entry is a program and its Debian package.
SMOKE_TOOLS=(chromium:chromium debootstrap:debootstrap ip:iproute2 ssh:openssh-client pgrep:procps)
FULL_TOOLS=("${SMOKE_TOOLS[@]}" age:age zstd:zstd jq:jq zsh:zsh rpmbuild:rpm gpg:gnupg mkfs.ext4:e2fsprogs python3:python3)

# This link points to the temporary directory of the current run, or of a run that was killed.
SCRATCH_LINK=target/tests/scratch

# Two runs would overwrite each other's classes and end each other's processes.
lock_checkout() {
    mkdir -p target/tests
    exec 9<src/test/runner
    flock -n 9 || refuse "another src/test/run is running in this checkout; wait for it, or use a second clone"
}

find_build_tools() {
    if ! find_java 2>/dev/null && [ -z "${QUORATE_JDK:-}" ]; then
        install_package "openjdk-$java_wanted-jdk-headless" || true
    fi
    find_java
    command -v mvn >/dev/null || refuse "Maven 3.10 or newer is missing: https://maven.apache.org/download.cgi"
    export JAVA_HOME=$java_home
}

install_tools() {
    local tool missing=()
    for tool; do
        command -v "${tool%:*}" >/dev/null || missing+=("${tool#*:}")
    done
    # This package has no program of its own.
    if [[ $* = *python3:* ]] && ! python3 -c 'import ensurepip' 2>/dev/null; then
        missing+=(python3-venv)
    fi
    if [ ${#missing[@]} != 0 ] && ! install_package "${missing[@]}"; then
        say "Some tests will fail or be skipped. To run them: sudo apt-get install ${missing[*]}"
    fi
}

# Prints the etcd versions of the tiers that match a pattern.
versions_of() {
    entries etcd-versions | awk -v tiers="^($1)$" '$2 ~ tiers {print $1}'
}

install_etcd() {
    say "Installing etcd $1. If its release cannot be downloaded, compiling it takes several minutes."
    # Without access to its release archive, etcd 3.4 comes from Debian's packages.
    if [[ $1 = 3.4.* ]] && can_install && [ -z "$(apt-cache madison etcd-server)" ] && confirm_system_change apt-get update; then
        apt_get update || true
    fi
    if ! QUORATE_STARTUP_CACHE=off cli/bin/quorate etcd install "$1" </dev/null >"$output/etcd.log" 2>&1; then
        tail -n 15 "$output/etcd.log"
        echo "FAILED: etcd $1 is not available. To use your own binaries, set QUORATE_ETCD_BIN to their directory."
        exit 1
    fi
}

# Gives the tests a cache with only the versions of the tiers $1, so that a warm cache cannot hide missing set-up. A
# file takes the place of each other version, which keeps Quorate from installing it in the middle of a test.
provide_etcd() {
    local version
    for version in $(versions_of '.*'); do
        : >"$scratch/cache/etcd/$version"
    done
    for version in $(versions_of "$1"); do
        compgen -G "$cache/etcd/$version/*/release.json" >/dev/null || install_etcd "$version"
        rm "$scratch/cache/etcd/$version"
        if [ -d "$cache/etcd/$version" ]; then
            ln -s "$cache/etcd/$version" "$scratch/cache/etcd/$version"
        fi
    done
}

# The cache pays off only in the tiers that start many commands.
prepare_startup_cache() {
    say "Preparing the startup cache"
    QUORATE_STARTUP_CACHE="wait" cli/bin/quorate completion bash >/dev/null 2>>"$log"
}

create_scratch() {
    remove_scratch
    scratch=$(mktemp -d "${TMPDIR:-/tmp}/quorate-XXXX")
    ln -s "$root" "$scratch/checkout"
    ln -s "$scratch" "$SCRATCH_LINK"
    trap remove_scratch EXIT
    trap 'echo "The run was interrupted, and has no result."; exit 130' INT
    mkdir -p "$scratch/cache/etcd" "$cache/test"
    # The fixtures prepare these files on first use.
    ln -s "$cache/test" "$scratch/cache/test"
    # Some tests run etcd under another account.
    chmod 1777 "$scratch"
}

remove_scratch() {
    local directory
    directory=$(readlink "$SCRATCH_LINK") || return 0
    # A copy of a checkout has the link of the original, whose run may be in progress.
    if [ "$directory/checkout" -ef "$root" ]; then
        end_test_processes "$directory"
        rm -rf --one-file-system "$directory" 2>/dev/null || true
    fi
    rm "$SCRATCH_LINK"
}

# Prints the processes whose file $1 in /proc contains one of the other arguments. With those on its command line,
# grep would find itself.
processes_with() {
    printf '%s\n' "${@:2}" | grep -lszF -f /dev/stdin /proc/[0-9]*/"$1" | cut -d/ -f3 || true
}

# Ends the processes of the run whose temporary directory is $1. SIGTERM lets the fixtures delete their test hosts.
end_test_processes() {
    local marker=QUORATE_CACHE=$1/cache give_up_at=$((SECONDS + 60)) signal
    for signal in TERM CONT; do
        processes_with environ "$marker" | signal_all "$signal"
    done
    while [ -n "$(processes_with environ "$marker")" ] && [ "$SECONDS" -lt "$give_up_at" ]; do
        sleep 0.2
    done
    processes_with environ "$marker" | signal_all KILL
    # Members do not inherit the environment.
    processes_with cmdline "data-dir=$1/" "data-dir=$root/src/test/target/" | signal_all KILL
}

signal_all() {
    local pid
    while read -r pid; do
        kill -s "$1" "$pid" 2>/dev/null || true
    done
}
