# Installs and checks the license texts of the packages and the image. program.sh includes this file.
# shellcheck shell=bash disable=SC2154 # program.sh sets root and java_home.

license_texts=$root/cli/dist/src/licenses

# Ends the build because the components $1, one per line, have no license text. $2 is the remedy.
refuse_unlicensed() {
    printf 'error: these components have no license text:\n%s\n       The package was not built.\nnext:  %s\n' "$1" "$2" >&2
    exit 1
}

# Prints those names from the standard input for which index.txt in the directory $1 has no line of the kind $2 whose files exist.
not_in_index() {
    local kind pattern files file name covered=()
    while read -r kind pattern files; do
        [ "$kind" = "$2" ] && [ -n "$files" ] || continue
        (cd "$1" && for file in $files; do [ -s "$file" ] || exit 1; done) || continue
        covered+=("$pattern")
    done <"$1/index.txt"
    while read -r name; do
        for pattern in "${covered[@]}"; do
            # shellcheck disable=SC2053 # The index has patterns.
            [[ $name != $pattern ]] || continue 2
        done
        echo "$name"
    done
}

# Ends the build unless the directory $1 has a license text for each library of the jar $2, and for each native or shaded part.
check_java_licenses() {
    local libraries parts missing group artifact version
    libraries=$(grep -oP '\(\K[\w.-]+:[\w.-]+:[\w.-]+(?= - )' "$1/THIRD-PARTY.txt")
    parts=$("$java_home/bin/jar" -tf "$2" | sed -E '/\/$/d; /^META-INF\/maven\//d; s,^META-INF/versions/[0-9]+/,,' |
        grep -E '\.(so|dll|dylib|jnilib)$|(^|/)(shaded|repackaged|third_?party|vendor|publicsuffix|webjars)/')
    missing=$(
        while IFS=: read -r group artifact version; do
            [ -n "$(find "$1" -path "$1/$artifact-$version-jar/*" -type f -name 'LICENSE*' -size +0)" ] || echo "$group:$artifact"
        done <<<"$libraries" | not_in_index "$1" library
        not_in_index "$1" part <<<"$parts"
    )
    [ -z "$missing" ] || refuse_unlicensed "$missing" "add the texts to cli/dist/src/licenses, and name them in its index.txt"
}

# Installs the license of the Java runtime $1, and says where its source code is. Debian's JDK has no legal/java.base/LICENSE.
install_runtime_license() {
    [ -d "$1/legal/java.base" ] || refuse_unlicensed "the JDK in $java_home" "set QUORATE_JDK to a JDK that has the directory legal"
    install -m 644 "$license_texts/openjdk.txt" "$1/legal/LICENSE"
    {
        grep -E '^(IMPLEMENTOR|JAVA_RUNTIME_VERSION|SOURCE|BUILD_SOURCE)' "$java_home/release"
        [ ! -f "$java_home/NOTICE" ] || { echo && cat "$java_home/NOTICE"; }
    } >"$1/legal/NOTICE"
}

# Prints "MODULE VERSION" for each Go module in these programs. Go stores the text of "go version -m" in a program, so this needs no Go.
# etcd's official builds replace etcd's own modules with directories, so their version may be "(devel)".
go_modules() {
    LC_ALL=C grep -haP '^(mod|dep|=>)\t[a-z][\w.~/-]+\t' "$@" | cut -f2,3 --output-delimiter=' ' | LC_ALL=C sort -u
}

# Lists the Go modules of the etcd release in the directory $1 in its go-modules.txt, and prints those that have no license text.
record_go_modules() {
    local program
    for program in "$1"/etcd*; do
        [ -n "$(go_modules "$program")" ] || echo "the modules of ${program##*/}, which has no build information"
    done
    { echo std && { go_modules "$1"/etcd* || true; }; } >"$1/go-modules.txt"
    awk 'NR == FNR { if ($1 == "Module:") licensed[$2]; next } !($1 in licensed)' "$license_texts/go-licenses.txt" "$1/go-modules.txt"
}
