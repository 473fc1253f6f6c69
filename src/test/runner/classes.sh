# shellcheck shell=bash
# Selects test classes for src/test/run. A list has one fully qualified name in each line.

TEST_SOURCES=(./*/src/test/java ./cli/*/src/test/java ./certs/base/src/test/java ./src/test/java)

# Reads the paths of source files, and prints those that are test classes.
class_names() {
    sed -nE 's|.*/src/test/java/||; s|/|.|g; s/(Test|IT)\.java$/\1/p' | sort
}

all_classes() {
    find "${TEST_SOURCES[@]}" -name '*.java' | class_names
}

# Prints the classes that have a tag matching $1, or that inherit one from a contract test.
classes_tagged() {
    local file
    grep -rlE "^ *@Tag\(\"($1)\"\)" "${TEST_SOURCES[@]}" | while read -r file; do
        if [[ $file = *Contract.java ]]; then
            grep -rlwE "(extends|implements) $(basename "$file" .java)" "${TEST_SOURCES[@]}"
        else
            echo "$file"
        fi
    done | class_names | uniq
}

# A suite is a package of src/test/java, or the unit tests of a module. A name includes the packages below it.
classes_of_suite() {
    local directory
    for directory in "./src/test/java/dev/quorate/tests/${1//./\/}" "./$1/src/test/java" "./cli/$1/src/test/java" "./certs/$1/src/test/java"; do
        if [ -d "$directory" ]; then
            find "$directory" -name '*.java' | class_names
        fi
    done
}

# Prints the classes for the names of suites and classes, or refuses. A class keeps its #METHOD.
classes_named() {
    local name class found
    for name; do
        if [[ $name =~ ^[a-z.-]+$ ]]; then
            found=$(classes_of_suite "$name")
        elif [[ $name =~ ^([A-Za-z0-9.]+)(#[A-Za-z0-9]+)?$ ]]; then
            class=${BASH_REMATCH[1]}
            found=$(all_classes | sed -nE "/(^|\.)$class\$/s/\$/${BASH_REMATCH[2]}/p")
        else
            found=
        fi
        [ -n "$found" ] || refuse "there is no suite or test class \"$name\""
        echo "$found"
    done
}

# Prints the named classes that the tier explore runs, or all of them.
explorable_classes() {
    local explorable named
    explorable=$(classes_tagged 'explore|sampled')
    if [ $# = 0 ]; then
        echo "$explorable"
        return
    fi
    named=$(classes_named "$@") || exit
    grep -wF "$explorable" <<<"$named" || refuse "no test in $* has the tag explore or sampled"
}

# These two split the list $1, and join the names with commas for Maven.
unit_tests() {
    sed -nE '/Test(#|$)/p' <<<"$1" | paste -sd,
}

integration_tests() {
    sed -E '/Test(#|$)/d' <<<"$1" | paste -sd,
}
