# shellcheck shell=bash disable=SC2154 # This file shares its variables with src/test/run.
# Summarizes Surefire's XML reports below $reports.

# Runs the awk program $1 on all reports. It can call attribute(NAME) for the current line.
read_reports() {
    [ -d "$reports" ] || return 0
    find "$reports" -name 'TEST-*.xml' | sort | xargs -r -d '\n' awk '
        function attribute(name) {
            if (!match($0, " " name "=\"[^\"]*\"")) return ""
            return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4)
        }
        '"$1"
}

# Prints a line for each class: suite, class, seconds, tests, failed tests and skipped tests.
class_results() {
    UNIT_SUITES=$(unit_suites) read_reports "$SUITE_OF"' /^<testsuite / {
        last = split(attribute("name"), part, ".")
        suite = suite_of(attribute("name"))
        print suite, part[last], attribute("time"), attribute("tests"), attribute("failures") + attribute("errors"), attribute("skipped")
    }'
}

# Prints a line for each test that has "failed" or was "skipped": the report, CLASS#METHOD and the message.
tests_that() {
    local element=skipped
    [ "$1" = skipped ] || element='failure|error'
    # shellcheck disable=SC2016 # This is an awk program.
    read_reports '
        /^  <testcase / {
            test = attribute("classname") "#" attribute("name")
            sub(/[([ ].*/, "", test); sub(/.*\./, "", test); sub(/#$/, "", test)
        }
        /^    <('"$element"')[ >\/]/ {
            message = attribute("message")
            if (message == "") { message = $0; sub(/.*CDATA\[/, "", message); sub(/\]\]>.*/, "", message) }
            sub(/.*Assumption failed: /, "", message)
            gsub(/(&#10;| )+/, " ", message); gsub(/&quot;/, "\"", message); gsub(/&apos;/, "\047", message)
            gsub(/&lt;/, "<", message); gsub(/&gt;/, ">", message); gsub(/&amp;/, "\\&", message)
            print FILENAME, test, substr(message, 1, 200)
        }'
}

# Reads classes, and prints those without a report.
without_results() {
    local class
    while read -r class; do
        [ -e "$reports/TEST-$class.xml" ] || echo "$class"
    done
}

# A report without its last line was cut off by a kill.
forget_failed_results() {
    local report class
    {
        tests_that failed | cut -d' ' -f1
        grep -rL --include='TEST-*.xml' '</testsuite>' "$reports" || true
    } | sort -u | while read -r report; do
        rm "$report"
    done
    for class in $(src/test/unexpected-skips "$reports" | cut -d'#' -f1); do
        find "$reports" -name "TEST-$class.xml" -delete
    done
}

# A mistyped method, or a class of another tier, must not pass unnoticed beside other tests.
require_results_for() {
    local name class method
    for name; do
        class=${name%#*} method=
        # The results name only the top-level folder of a module.
        class=${class%/*}
        if [[ $name = *'#'* ]]; then
            method=${name#*#}
        fi
        if [ -z "$(class_results | awk -v suite="$class" -v name="${class##*.}" '(index($1 ".", suite ".") == 1 || $2 == name) && $4 > $6')" ] ||
            ! grep -rqF "<testcase name=\"$method" "$reports"; then
            problems+=("No test ran for $name. Its tests were skipped, belong to another tier, or do not exist.")
        fi
    done
}

forbid_unexpected_skips() {
    local skips
    if ! skips=$(src/test/unexpected-skips "$reports"); then
        problems+=("These tests were skipped although this machine has their prerequisites:"$'\n'"$skips")
    fi
}

totals() {
    class_results | awk '{tests += $4; failed += $5; skipped += $6}
        END {printf "Tests run: %d, Failures: %d, Skipped: %d\n", tests, failed, skipped}'
}

any_test_ran() {
    [ -n "$(class_results | awk '$4 > $6')" ]
}

has_passed() {
    [ ${#problems[@]} = 0 ] && any_test_ran && [ -z "$(class_results | awk '$5 > 0')" ]
}

print_failures() {
    local report test message
    while read -r report test message; do
        printf 'Failed: %s\n  %s\n' "$test" "$message"
        report=${report/TEST-/}
        echo "  Details: ${report%.xml}.txt"
        if [[ $report =~ /seed-([0-9]+)/ ]]; then
            echo "  Repeat:  src/test/run replay ${BASH_REMATCH[1]} $test"
        elif [[ $action = default || $action = check || $action = smoke ]]; then
            echo "  Repeat:  src/test/run $action $test"
        else
            echo "  Repeat:  src/test/run $test"
        fi
    done < <(tests_that failed | sort -u -k1,2 | head -n 20)
}

# Prints the summary, and fails unless the run has passed.
summarize() {
    local took="$((SECONDS / 60))m$((SECONDS % 60))s"
    echo
    tests_that skipped | sed -E 's/^[^ ]* ([^# ]*)[^ ]* +/Skipped in \1: /' | sort -u
    print_failures
    [ ${#problems[@]} = 0 ] || printf '%s\n' "${problems[@]}"
    any_test_ran || echo "No test ran to its end."
    totals
    if has_passed; then
        echo "PASSED in $took"
    else
        echo "FAILED after $took. See $log"
        return 1
    fi
}

# Prints the same text in every clone of one commit.
commit() {
    local id
    if ! id=$(git rev-parse HEAD 2>/dev/null); then
        echo unknown
    elif git diff --quiet HEAD --; then
        echo "${id:0:12}"
    else
        echo "${id:0:12} with uncommitted changes"
    fi
}

full_report() {
    local outcome=failed
    if has_passed; then
        outcome=passed
    fi
    cat <<TEXT
# Full test run

Written by \`src/test/run full\`. Two classes run at a time, and each gets half of the wall time and
of the machine's processor time while both run. A suite that exceeds its budget in \`src/test/suites\` is marked, and does not fail.

- When: $(date -u +%Y-%m-%dT%H:%M:%SZ)
- Sources: $(paste -sd';' "$output/sources" | sed 's/;/; /g')
- Machine: $(nproc) cores, $(awk '/^MemTotal/ {printf "%.0f", $2 / 1048576}' /proc/meminfo) GiB, $(uname -sr)
- Java: $java_build
- etcd: $(versions_of 'default|full' | paste -sd' ')
- Outcome: $outcome. $(totals)
- Left out: $(cat "$output/omitted" 2>/dev/null || echo nothing)

## Suites

| Suite | Wall minutes | Budget | Processor minutes | Tests | Failed | Skipped |
|---|---|---|---|---|---|---|
$(suite_rows)

## Slowest classes

| Class | Suite | Seconds | Tests |
|---|---|---|---|
$(class_results | sort -k3,3gr | awk 'NR <= 25 {printf "| %s | %s | %.0f | %d |\n", $2, $1, $3, $4}')
TEXT
}

suite_rows() {
    {
        entries suites | sed 's/^/budget /'
        find "$reports" -name times -exec sed 's/^/time /' {} +
        class_results | sed 's/^/result /'
    } | UNIT_SUITES=$(unit_suites) awk "$SUITE_OF"'
        $1 == "budget" {budget[$2] = $3}
        $1 == "time" {wall[suite_of($2)] += $3 / 6000; processor[suite_of($2)] += $4 / 6000}
        $1 == "result" {tests[$2] += $5; failed[$2] += $6; skipped[$2] += $7}
        END {
            for (s in tests) {
                limit = wall[s] > budget[s] ? budget[s] ", **exceeded**" : budget[s]
                printf "| %s | %.1f | %s | %.1f | %d | %d | %d |\n", s, wall[s], limit, processor[s], tests[s], failed[s], skipped[s]
            }
        }' | sort
}

# Adds a problem unless the parts in the directories $@ are of an accepted commit, have passed, and have each class exactly once.
check_parts() {
    local part difference missing
    for part; do
        [ ! -s "$part/problems" ] || problems+=("$(<"$part/problems")")
        [ -e "$part/problems" ] || problems+=("The part in $part did not finish.")
        accepts_commit "$(<"$part/commit")" || problems+=("The part in $part ran on $(<"$part/commit"), not on $(commit).")
    done
    difference=$(comm -3 <(all_classes) <(cat "${@/%//classes}" | sort) | tr -d '\t' | uniq)
    [ -z "$difference" ] || problems+=("These classes were not in exactly one part, so a part is missing or was given twice:"$'\n'"$difference")
    # A class whose tests all belong to the tier explore has no result.
    missing=$(find "$@" -maxdepth 1 -name tier -exec cat {} + | sort -u | without_results)
    [ -z "$missing" ] || problems+=("These classes have no result:"$'\n'"$missing")
}

# Succeeds if a part that ran on the commit $1 may be in the report of this one.
accepts_commit() {
    [ "$1" = "$(commit)" ] || { [ -n "$earlier_commits" ] && git merge-base --is-ancestor "$1" HEAD 2>/dev/null; }
}
