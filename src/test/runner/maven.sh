# shellcheck shell=bash disable=SC2154 # This file shares its variables with src/test/run.
# Builds Quorate and runs test classes with Maven, and turns Maven's output into progress.

# The class files of this script's builds are older than this file.
BUILT=target/tests/built
# This file exists if Error Prone has not checked all class files.
UNCHECKED=target/tests/unchecked
# The exit code of timeout(1).
TIME_IS_UP=124

# The value of SECONDS at which Maven is stopped, if there is a time limit.
deadline=

# Sets wall and busy to this machine's uptime and processor time, in hundredths of a second. Members and test hosts are
# no children of a test JVM, so only the whole machine's figure includes them.
read_clocks() {
    local user nice system irq softirq
    read -r wall _ </proc/uptime
    wall=$((10#${wall/./}))
    read -r _ user nice system _ _ irq softirq _ </proc/stat
    busy=$((user + nice + system + irq + softirq))
}

# Shares the time since the last call among the classes $@, and appends their shares to the reports.
account_time() {
    local wall_before=$wall busy_before=$busy class
    read_clocks
    for class; do
        echo "$class $(((wall - wall_before) / $#)) $(((busy - busy_before) / $#))" >>"$reports/times"
    done
}

# Prints a line for each module that is compiled or tested, for each integration test class, and for each failed
# class. After a silent minute, it prints what is running.
show_progress() {
    local total=$1 finished=0 piece partial='' line module='' compiled='' shown_at=$SECONDS message class seconds wall busy
    local -A running=() outcome=()
    local result='Tests run: ([0-9]+), Failures: [0-9]+, Errors: [0-9]+, Skipped: ([0-9]+)'
    mkdir -p "$reports"
    read_clocks
    while true; do
        if IFS= read -r -t 10 piece; then
            line=$partial$piece partial=
        elif [ $? -gt 128 ]; then
            # The read has timed out, possibly in the middle of a line.
            line='' partial+=$piece
        else
            break
        fi
        message=
        if [[ $line =~ \]\ Building\ Quorate:\ ([^ ]+) ]]; then
            module=${BASH_REMATCH[1]}
        elif [[ $line = *'] Compiling '* && $module != "$compiled" ]]; then
            compiled=$module
            message="  Compiling $module"
        elif [[ $line =~ \]\ Running\ (dev\.quorate[A-Za-z0-9.]+)$ ]]; then
            class=${BASH_REMATCH[1]}
            account_time "${!running[@]}"
            running[$class]=$((${running[$class]:-0} + 1))
        elif [[ $line =~ $result,\ Time\ elapsed:\ ([0-9]+).*\ in\ (dev\.quorate[A-Za-z0-9.]+)$ ]]; then
            seconds=${BASH_REMATCH[3]} class=${BASH_REMATCH[4]}
            account_time "${!running[@]}"
            if [[ $line = *'<<<'* ]]; then
                outcome[$class]=failed
            elif [ "${BASH_REMATCH[1]}" != "${BASH_REMATCH[2]}" ]; then
                outcome[$class]=${outcome[$class]:-passed}
            fi
            # A parameterized class has a nested run for each argument.
            running[$class]=$((${running[$class]:-1} - 1))
            [ "${running[$class]}" = 0 ] || continue
            unset "running[$class]"
            finished=$((finished + 1))
            case ${outcome[$class]:-skipped}:$class in
                failed:*) message="  [$finished/$total] ${class##*.} FAILED after ${seconds}s" ;;
                skipped:*IT) message="  [$finished/$total] ${class##*.} was skipped" ;;
                passed:*IT) message="  [$finished/$total] ${class##*.} passed in ${seconds}s" ;;
            esac
            unset "outcome[$class]"
        elif [[ $line =~ $result$ && ${BASH_REMATCH[1]} != 0 && ${class:-} = *Test ]]; then
            message="  [$finished/$total] Unit tests in $module: ${BASH_REMATCH[1]} run"
        fi
        if [ -z "$message" ] && [ $((SECONDS - shown_at)) -ge 60 ]; then
            message="  In progress: $module"
            for class in "${!running[@]}"; do
                message+=" ${class##*.}"
            done
        fi
        if [ -n "$message" ]; then
            say "$message"
            shown_at=$SECONDS
        fi
    done
}

# Runs Maven for $1 test classes.
maven() {
    local total=$1 limit=() status=0
    shift
    if [ "$checks" = quick ]; then
        set -- -Dquick "$@"
    fi
    if [ -n "$deadline" ]; then
        limit=(timeout --foreground "$((deadline > SECONDS ? deadline - SECONDS : 1))")
    fi
    # Tests must not inherit the checkout's lock, because a leftover process would then block "clean".
    {
        QUORATE_CACHE=$scratch/cache "${limit[@]}" mvn -B -Dstyle.color=never "$@" "${properties[@]}" </dev/null 2>&1 |
            tee -a "$log" | show_progress "$total" || status=${PIPESTATUS[0]}
    } 9<&-
    if [ "$checks" = quick ] && has_new_classes; then
        touch "$UNCHECKED"
    fi
    touch "$BUILT"
    return "$status"
}

# Prints the first errors of Maven's last run.
maven_errors() {
    awk '/Scanning for projects/ {errors = ""; count = 0}
        /^\[ERROR\] .|^\[WARNING\] .*\.java:/ && count++ < 15 {errors = errors substr($0, 1, 300) "\n"}
        END {printf "%s", errors}' "$log"
}

# Prints the classes that have started and not finished in Maven's last run.
unfinished_classes() {
    awk '/Scanning for projects/ {split("", running)}
        /\] Running dev\.quorate[A-Za-z0-9.]+$/ {running[$NF]++}
        /Tests run: .* in dev\.quorate[A-Za-z0-9.]+$/ {running[$NF]--}
        END {for (class in running) if (running[class] > 0) print class}' "$log"
}

has_new_classes() {
    [ ! -e "$BUILT" ] ||
        [ -n "$(find ./*/*/target/{classes,test-classes} -name '*.class' -newer "$BUILT" -print -quit 2>/dev/null)" ]
}

discard_test_classes() {
    rm -rf ./*/*/target/{test-classes,maven-status/maven-compiler-plugin/testCompile}
}

discard_classes() {
    rm -rf ./*/*/target/{classes,test-classes,maven-status} cli/dist/target/lib/.stamp "$UNCHECKED"
}

jar_is_current() {
    local stamp=cli/dist/target/lib/.stamp
    [ -e "$stamp" ] && [ -e cli/dist/target/lib/quorate.jar ] &&
        [ -z "$(find pom.xml ./*/*/{pom.xml,src/main} -newer "$stamp" -print -quit 2>/dev/null)" ]
}

# Builds the jar unless it is current. $1 is "checked", or "quick" to leave out Error Prone.
build() {
    checks=$1
    # Another build, such as the launcher's, has checked nothing. Maven would take the tests for current after it.
    if has_new_classes; then
        discard_test_classes
        touch "$UNCHECKED"
    fi
    if [[ $checks = checked && -e $UNCHECKED ]]; then
        discard_classes
    fi
    if jar_is_current; then
        say "Quorate is already built"
        return
    fi
    say "Building Quorate and its tests"
    # A running daemon may have the jar open, so the build must not overwrite it.
    rm -f cli/dist/target/lib/quorate.jar
    # This build runs long enough to benefit from C2, which .mvn/jvm.config disables.
    if ! MAVEN_OPTS="-XX:TieredStopAtLevel=4 -XX:+UseParallelGC -Xmx2g ${MAVEN_OPTS:-}" maven 0 package -DskipTests; then
        fail_build
    fi
}

fail_build() {
    printf '\n%s\n\nFAILED: the build has errors. See %s\n' "$(maven_errors)" "$log"
    exit 1
}

# Writes the classes of the tier $1 to $output/tier. JUnit selects them by the tags of the tier's profile.
list_tier() {
    if ! maven 0 package "-P$1" -DskipTests -Dmaven.main.skip -Dmaven.antrun.skip "-Dtests.list=$root/$output/tier"; then
        fail_build
    fi
}

# Runs the classes $2 of the tier $1, or the whole tier if $2 is empty.
run_tier() {
    local classes=$2
    if [ -z "$classes" ]; then
        list_tier "$1"
        classes=$(<"$output/tier")
    fi
    run_tests "$1" "$classes"
}

# Runs the tests of the tier $1 in the classes $2, with further options for Maven. The reports show failed tests.
# This function fails only if the deadline has stopped Maven.
run_tests() {
    local tier=$1 classes=$2 units integration unfinished status=0
    shift 2
    units=$(unit_tests "$classes")
    integration=$(integration_tests "$classes")
    local options=(
        "-P$tier" "-Dtests.reports=$root/$reports" "-Dtests.tmp=$scratch"
        -Dmaven.main.skip -Dmaven.antrun.skip -Dtests.install.skip -Dmaven.test.failure.ignore
        "-Dtest=${units:-None}" "-Dit.test=${integration:-None}"
    )
    # Failsafe would add the failures of an earlier run.
    rm -f src/test/target/failsafe-reports/failsafe-summary.xml
    say "Running test classes: $(wc -w <<<"$classes")"
    maven "$(wc -w <<<"$classes")" verify "${options[@]}" "$@" || status=$?
    if [ "$status" = "$TIME_IS_UP" ]; then
        return 1
    fi
    unfinished=$(unfinished_classes | sed 's/$/ has started and has no result./')
    if [[ $status != 0 || -n $unfinished ]]; then
        problems+=("Maven did not run all tests, and its exit code is $status:"$'\n'"$(maven_errors)"$'\n'"$unfinished")
    fi
}
