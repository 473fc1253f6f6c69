# Lays out the program for the packages and the image. The caller sets root to the checkout.

case $(uname -m) in
    x86_64) architecture=amd64 ;;
    aarch64) architecture=arm64 ;;
    *) echo "cannot build packages on $(uname -m): only x86_64 and aarch64 are supported" >&2; exit 1 ;;
esac

# Maven's toolchain plugin finds the JDK through JAVA25_HOME.
JAVA_HOME=${JAVA25_HOME:-${JAVA_HOME:-}}
# shellcheck source=cli/bin/find-java.sh
. "$root/cli/bin/find-java.sh"
find_java

# Installs the launcher, the jar $2 and its native library into the directory $1.
install_program() {
    local jar=$2
    install -D -m 755 -t "$1/bin" "$root/cli/bin/quorate"
    install -D -m 644 -t "$1/bin" "$root"/cli/bin/{find-java.sh,hot-methods.json}
    install -D -m 644 "$jar" "$1/lib/quorate.jar"
    install -D -m 644 -t "$1/lib/native/$(uname -m)" "$(dirname "$jar")/native/$(uname -m)"/*.so
}

# Installs a Java runtime into the directory $1.
install_runtime() {
    # jcmd is included so that operators can take a thread dump.
    "$java_home/bin/jlink" --output "$1/runtime" --no-header-files --no-man-pages \
        --add-modules java.se,jdk.httpserver,jdk.jcmd,jdk.management,jdk.net,jdk.unsupported
    # The launcher names its startup cache after the Java build, which jlink does not record.
    grep -E '^(IMPLEMENTOR_VERSION|JAVA_RUNTIME_VERSION)=' "$java_home/release" >>"$1/runtime/release"
    # jlink copies the build machine's CAs. Quorate reads those of the machine where it runs.
    rm "$1/runtime/lib/security/cacerts"
}
