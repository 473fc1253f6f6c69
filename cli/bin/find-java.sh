# shellcheck shell=sh
# Finds the JDK that Quorate requires. Sourced by bin/quorate and by the test runner.

java_wanted=25
# The program that the JDK must contain. Building needs the compiler, which a JRE lacks.
java_tool=javac

# Succeeds if $1 is a Java installation of the required version, and sets java_build to its build name. Reads
# the JDK's release file, because starting a JVM to ask would take longer than most commands.
is_wanted_java() {
    if [ ! -x "$1/bin/$java_tool" ] || [ ! -r "$1/release" ]; then
        return 1
    fi
    java_version='' java_build='' java_implementor=''
    while IFS='=' read -r key value; do
        case $key in
            JAVA_VERSION) java_version=$value ;;
            JAVA_RUNTIME_VERSION) java_build=$value ;;
            IMPLEMENTOR_VERSION) java_implementor=$value ;;
        esac
    done <"$1/release"
    java_build=${java_implementor:-$java_build}
    java_build=${java_build#\"}
    java_build=${java_build%\"}
    case $java_version in
        "\"$java_wanted\"" | "\"$java_wanted."*) return 0 ;;
        *) return 1 ;;
    esac
}

java_on_path() {
    java_program=$(command -v java) || return 0
    java_program=$(readlink -f -- "$java_program")
    printf '%s\n' "${java_program%/bin/java}"
}

toolchain_homes() {
    if [ -r "${HOME:-}/.m2/toolchains.xml" ]; then
        sed -n 's:.*<jdkHome>[[:space:]]*\(.*[^[:space:]]\)[[:space:]]*</jdkHome>.*:\1:p' "$HOME/.m2/toolchains.xml"
    fi
}

# Sets java_home and java_build. If no JDK is found, prints the reason on stderr and returns 1.
find_java() {
    if [ -n "${QUORATE_JDK:-}" ]; then
        if is_wanted_java "$QUORATE_JDK"; then
            java_home=$QUORATE_JDK
            return 0
        fi
        printf '%s\n' \
            "quorate: QUORATE_JDK=$QUORATE_JDK is not a JDK $java_wanted: bin/$java_tool is missing, or the release file names another version" \
            "quorate: correct QUORATE_JDK, or unset it to search for a JDK automatically" >&2
        return 1
    fi
    for java_home in "${JAVA_HOME:-}" /usr/lib/jvm/* "${SDKMAN_DIR:-${HOME:-}/.sdkman}"/candidates/java/* \
        "${HOME:-}"/.jdks/* /opt/*; do
        if is_wanted_java "$java_home"; then
            return 0
        fi
    done
    java_homes=$(
        java_on_path
        toolchain_homes
    )
    while IFS= read -r java_home; do
        if is_wanted_java "$java_home"; then
            return 0
        fi
    done <<LIST
$java_homes
LIST
    printf '%s\n' \
        "quorate: no JDK $java_wanted found in QUORATE_JDK, JAVA_HOME, /usr/lib/jvm, ~/.sdkman, ~/.jdks, /opt, PATH and ~/.m2/toolchains.xml" \
        "quorate: download it from https://adoptium.net/temurin/releases/?version=$java_wanted (or: apt-get install openjdk-$java_wanted-jdk-headless, if your distribution provides it)" \
        "quorate: then unpack it under /usr/lib/jvm, or set QUORATE_JDK to its directory" >&2
    return 1
}
