# shellcheck shell=sh disable=SC2154 # The launcher sets bin, lib, java_home, java_flags, training and cache.
# Prepares the JVM's startup cache with a training run. Sourced by bin/quorate while that cache is missing.

# Kills the training run and its child processes, then exits with the signal that was received.
abort_training() {
    kill -s KILL -- "-$!" 2>/dev/null || kill -s KILL "$!" 2>/dev/null || true
    wait
    rm -rf "$cache.work"
    trap - "$1"
    kill -s "$1" $$
}

# Records the classes that the JVM loads at startup. The caller holds the lock on $lib, and the training run inherits
# it. The arguments are a command that creates a process group, so that a signal can kill the whole training run.
record_cache() {
    # Delete the caches of other builds, and the files of a run that was killed.
    for file in "$lib/start-$training"-*.aot*; do
        [ "$file" = "$cache.attempts" ] || rm -rf "$file"
    done
    # etcd may share this disk. The cache is optional, so it needs room beside the largest reserve of DiskReserve.java.
    free_bytes=$(($(stat -f -c '%a * %S' "$lib")))
    [ "$free_bytes" -ge $((1536 * 1024 * 1024)) ] || return 0
    mkdir "$cache.work" || return 0
    # Method profiles are not recorded: they would pin hot methods at C1, even in commands that enable C2.
    # shellcheck disable=SC2086 # The flags are separate words.
    "$@" "$java_home/bin/java" $java_flags -XX:+UnlockDiagnosticVMOptions -XX:-AOTRecordTraining \
        "-XX:AOTCacheOutput=$cache.work/cache" "-Djava.io.tmpdir=$cache.work" -cp "$lib/quorate.jar" \
        dev.quorate.cli.startup.StartupTraining "$training" </dev/null >/dev/null 2>&1 &
    trap 'abort_training HUP' HUP
    trap 'abort_training INT' INT
    trap 'abort_training TERM' TERM
    # A child process assembles the cache, so the exit code alone does not show that there is one.
    if wait "$!" && [ -s "$cache.work/cache" ] && sync "$cache.work/cache"; then
        mv "$cache.work/cache" "$cache"
        rm -f "$cache.attempts"
    fi
    trap - HUP INT TERM
    rm -rf "$cache.work"
}

# On a busy machine, a preparation with the lowest priority can hold the lock for a long time.
stop_background_preparation() {
    for file in "$lib"/start-*.attempts; do
        pid=$(tail -n 1 "$file" 2>/dev/null) || continue
        # The process may have exited, and another may have its ID.
        if grep -qs prepare_cache_detached "/proc/$pid/cmdline"; then
            kill "$pid" 2>/dev/null || true
        fi
    done
}

prepare_cache_now() {
    log_line "preparing the startup cache (once per build and Java version)"
    stop_background_preparation
    exec 9<"$lib"
    if flock 9 && [ ! -s "$cache" ]; then
        record_cache setsid
    fi
    exec 9<&-
}

# Runs prepare_cache_detached in a process that has nothing of the caller's: no terminal, working directory,
# credentials in the environment, or open file. A pipe would keep its reader waiting, and a lock would stay held.
# bash closes the files, because sh cannot name a descriptor above 9. The subshell keeps the process from becoming
# a child of the JVM.
prepare_cache_in_background() (
    # shellcheck disable=SC2016 # bash expands these variables.
    close_files='for fd in /proc/$$/fd/*; do fd=${fd##*/}; ((fd < 3)) || exec {fd}>&-; done'
    # shellcheck disable=SC2016 # sh expands these variables.
    prepare='. "$0"; prepare_cache_detached "$@"'
    java_home=$(cd "$java_home" && pwd)
    cd /
    env -i "PATH=$PATH" LC_CTYPE=C.UTF-8 setsid bash -c "$close_files; exec nice -n 19 sh -euc \"\$@\"" bash \
        "$prepare" "$bin/startup-cache.sh" "$java_home" "$java_flags" "$training" "$cache" </dev/null >/dev/null 2>&1 &
)

prepare_cache_detached() {
    java_home=$1 java_flags=$2 training=$3 cache=$4 lib=${4%/*}
    exec 9<"$lib"
    if ! flock -n 9 || [ -e "$cache" ]; then
        return 0
    fi
    # systemd kills this process when the caller's unit ends, perhaps every time, so an attempt counts from its
    # start. An empty cache file prevents further attempts with this build.
    echo $$ >>"$cache.attempts"
    if [ "$(wc -l <"$cache.attempts")" -gt 3 ]; then
        rm -rf "$cache".*
        touch "$cache"
        return 0
    fi
    # If the kernel groups processes by session, nice has no effect on other sessions.
    echo 19 >/proc/self/autogroup || true
    record_cache timeout -s KILL 1h
}
