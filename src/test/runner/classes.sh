# shellcheck shell=bash
# Selects test classes for src/test/run. A list has one fully qualified name in each line.

TEST_SOURCES=(./*/*/src/test/java ./src/test/java)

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

# The tier check has the unit tests that match this pattern, and the default tier has all others.
CHECKED_CLASSES='\.(conventions|simulation)\..*Test$'

# Prints CLASS#METHOD for each method with the tag "seeds", which is the last annotation of its method.
seeded_methods() {
    local file class
    grep -rlE '^ *@Tag\("seeds"\)' "${TEST_SOURCES[@]}" | sort | while read -r file; do
        class=$(class_names <<<"$file")
        sed -nE "/^ *@Tag\(\"seeds\"\)/ {n; s/^ *void (\w+)\(.*/$class#\1/p}" "$file"
    done
}

default_classes() {
    all_classes | grep 'Test$' | grep -vE "$CHECKED_CLASSES"
    seeded_methods
    classes_tagged journey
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

# The awk function suite_of(CLASS) returns the suite of a fully qualified class.
SUITE_OF='function suite_of(class,   part, last, suite, i) {
    last = split(class, part, ".")
    if (part[3] == "tests") {
        suite = part[4]
        for (i = 5; i < last; i++) suite = suite "." part[i]
        return suite
    }
    if (part[3] == "manager") return "etcd-manager"
    if (part[3] == "web") return "daemon"
    return part[3] == "io" || last == 3 ? "base" : part[3]
}'

# Prints the classes of exactly these suites, without those of the packages below them.
classes_in_suites() {
    all_classes | awk -v wanted=" $* " "$SUITE_OF"' index(wanted, " " suite_of($1) " ")'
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
        if [[ $name =~ ^[a-z][a-z.-]*$ ]]; then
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
