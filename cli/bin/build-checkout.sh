# shellcheck shell=sh disable=SC2154 # The launcher sets bin, root, lib and java_home.
# Builds a checkout whose sources are newer than its last build. Sourced by bin/quorate. Not part of the packages.

needs_build() {
    if [ ! -f "$lib/.stamp" ] || [ ! -f "$lib/quorate.jar" ]; then
        return 0
    fi
    newer=$(find "$root"/pom.xml "$root"/*/*/pom.xml "$root"/*/*/src/main -newer "$lib/.stamp" -print -quit)
    [ -n "$newer" ]
}

# Reads Maven's output, and prints a line for each module.
show_build_progress() {
    while IFS= read -r line; do
        case $line in
            *'] Building '*' ['*/*']')
                # For example: [INFO] Building Quorate: backup/core 1.0.0    [6/14]
                module=${line#*'] Building '}
                module=${module#Quorate: }
                log_line "  [${line##*\[} ${module%% [0-9]*}"
                ;;
        esac
    done
}

# Builds under a lock, so a concurrent run waits and then finds nothing to do. The lock is on the launcher's
# directory, which neither a build nor a clean replaces. Maven inherits the lock and holds it until the build
# ends, even if the launcher is killed.
build() {
    exec 9<"$bin"
    if ! flock -n 9; then
        log_line "waiting for another build of this checkout"
        flock 9
    fi
    if needs_build; then
        command -v mvn >/dev/null ||
            fail "building from source requires Maven 3.10 or newer: https://maven.apache.org/download.cgi"
        if [ -f "$lib/.stamp" ]; then
            log_line "building: the sources have changed since the last build"
        else
            log_line "building for the first time; with Maven's downloads, this takes about two minutes"
        fi
        log=$(mktemp "${TMPDIR:-/tmp}/quorate-build.XXXXXX")
        # Unlink the jar so that the build does not overwrite a file that a running daemon has open.
        rm -f "$lib/quorate.jar"
        (cd "$root" && JAVA_HOME=$java_home mvn -B -Dstyle.color=never -Dquick -Dmaven.test.skip=true \
            -pl cli/dist -am package </dev/null 2>&1 || echo "Maven exited with code $?") | tee "$log" | show_build_progress
        # A pipeline has only the exit code of its last command.
        if grep -q 'Maven exited with code' "$log"; then
            grep -v '^\[INFO]' "$log" >&2
            fail "the build failed; Maven's full output is in $log"
        fi
        rm -f "$log"
    fi
    exec 9<&-
}
