# shellcheck shell=bash disable=SC2154 # This file shares its variables with src/test/run.
# Selects test classes for src/test/run. A list has one fully qualified name in each line.

TEST_SOURCES=(./*/*/src/test/java ./src/test/java)

# Reads the paths of source files, and prints those that are test classes.
class_names() {
    sed -nE 's|.*/src/test/java/||; s|/|.|g; s/(Test|IT)\.java$/\1/p' | sort
}

all_classes() {
    find "${TEST_SOURCES[@]}" -name '*.java' | class_names
}

# Prints the suites of part $1 of $2. The longest suite that is left goes to the part with the least work.
suites_of_part() {
    entries suites | sort -k2,2nr -k1,1 | awk -v part="$1" -v parts="$2" '{
        least = 1
        for (i = 2; i <= parts; i++) if (minutes[i] + 0 < minutes[least] + 0) least = i
        minutes[least] += $2
        if (least == part) print $1
    }'
}

# The awk function suite_of(CLASS) returns the suite of a fully qualified class. It needs UNIT_SUITES=$(unit_suites).
SUITE_OF='function suite_of(class,   part, last, suite, i) {
    last = split(class, part, ".")
    if (part[3] == "tests") {
        suite = part[4]
        for (i = 5; i < last; i++) suite = suite "." part[i]
        return suite
    }
    if (!units_read++) {
        last = split(ENVIRON["UNIT_SUITES"], part)
        for (i = 1; i < last; i += 2) unit_suite[part[i + 1]] = part[i]
    }
    return unit_suite[class]
}'

# Prints the top-level folder and the class of each unit test. A package name does not tell the folder.
unit_suites() {
    find ./*/*/src/test/java -name '*Test.java' | sed -E 's|^\./([^/]*)/.*/src/test/java/(.*)\.java$|\1 \2|; s|/|.|g'
}

# Prints the classes of exactly these suites, without those of the packages below them.
classes_in_suites() {
    all_classes | UNIT_SUITES=$(unit_suites) awk -v wanted=" $* " "$SUITE_OF"' index(wanted, " " suite_of($1) " ")'
}

# A suite is a package of src/test/java, or the unit tests of a top-level folder or of one of its modules. A name includes
# the packages below it.
classes_of_suite() {
    local directory
    for directory in "./src/test/java/dev/quorate/tests/${1//./\/}" "./$1"/{,*/}src/test/java; do
        if [ -d "$directory" ]; then
            find "$directory" -name '*.java' | class_names
        fi
    done
}

# Prints the classes for the names of suites and classes, or refuses. A class keeps its #METHOD.
classes_named() {
    local name class found
    for name; do
        if [[ $name =~ ^[a-z][a-z.-]*(/[a-z0-9]+)?$ ]]; then
            found=$(classes_of_suite "$name")
        elif [[ $name =~ ^([A-Za-z][A-Za-z0-9.]*)(#[A-Za-z0-9]+)?$ ]]; then
            class=${BASH_REMATCH[1]}
            found=$(all_classes | sed -nE "/(^|\.)$class\$/s/\$/${BASH_REMATCH[2]}/p")
        else
            found=
        fi
        [ -n "$found" ] || refuse "there is no suite or test class \"$name\""
        echo "$found"
    done
}

# Prints those of the classes $1 that the tier explore runs, or all of its classes if $1 is empty. Needs list_tier explore.
explorable_classes() {
    if [ -z "$1" ]; then
        cat "$output/tier"
    else
        grep -wFf "$output/tier" <<<"$1" || refuse "none of the named tests has the tag explore or sampled"
    fi
}

# These two split the list $1, and join the names with commas for Maven.
unit_tests() {
    sed -nE '/Test(#|$)/p' <<<"$1" | paste -sd,
}

integration_tests() {
    sed -E '/Test(#|$)/d' <<<"$1" | paste -sd,
}
