# Lays out the program for the packages and the image. The caller sets root to the checkout.
# shellcheck shell=bash disable=SC2034,SC2154 # The caller shares these variables.

case $(uname -m) in
    x86_64) architecture=amd64 ;;
    aarch64) architecture=arm64 ;;
    *) echo "cannot build packages on $(uname -m): only x86_64 and aarch64 are supported" >&2; exit 1 ;;
esac

# shellcheck source=cli/bin/find-java.sh
. "$root/cli/bin/find-java.sh"
find_java
java_version=${java_version//\"/}

# shellcheck source=cli/dist/src/licenses.sh
. "$root/cli/dist/src/licenses.sh"

# Raise this after each quarterly security update of the JDK.
java_minimum=25.0.5

# The etcd releases in the image and in the package quorate-etcd.
bundled_etcd='3.5.37 3.6.18 3.7.5'
# Quorate's default version, which is on the image's PATH.
default_etcd=3.6.18

warn_of_old_java() {
    printf '%s\n' "$java_minimum" "$java_version" | sort -CV ||
        echo "warning: the bundled JDK $java_version is older than $java_minimum and may lack security fixes; set QUORATE_JDK to a newer JDK" >&2
}

# Installs the launcher, the jar $2 and its native library into the directory $1.
install_program() {
    local jar=$2
    install -D -m 755 -t "$1/bin" "$root/cli/bin/quorate"
    install -D -m 644 -t "$1/bin" "$root"/cli/bin/{find-java.sh,startup-cache.sh,hot-methods.json}
    install -D -m 644 "$jar" "$1/lib/quorate.jar"
    install -D -m 644 -t "$1/lib/native/$(uname -m)" "$(dirname "$jar")/native/$(uname -m)"/*.so
    # Only "mvn -Pdist" collects the licenses.
    if [ -d "$(dirname "$jar")/licenses" ]; then
        cp -r --no-preserve=mode "$(dirname "$jar")/licenses" "$1"
        check_java_licenses "$1/licenses" "$jar"
    fi
}

# Installs a Java runtime into the directory $1.
install_runtime() {
    # jcmd is included so that operators can take a thread dump. Debian's JDK has 600 MB of debug symbols.
    "$java_home/bin/jlink" --output "$1/runtime" --no-header-files --no-man-pages --exclude-files='**.debuginfo' \
        --add-modules java.se,jdk.jcmd,jdk.management,jdk.net,jdk.unsupported
    # The launcher names its startup cache after the Java build, which jlink does not record.
    grep -E '^(IMPLEMENTOR_VERSION|JAVA_RUNTIME_VERSION)=' "$java_home/release" >>"$1/runtime/release"
    # jlink copies the build machine's CAs. Quorate reads those of the machine where it runs.
    rm "$1/runtime/lib/security/cacerts"
    install_runtime_license "$1/runtime"
}

# Prints the directory of the etcd release $1. The other arguments start Quorate, which obtains the release if necessary.
etcd_directory() {
    "${@:2}" etcd install "$1" -o json | sed -n 's/^ *"directory" *: "\(.*\)".*/\1/p'
}

# Installs the etcd releases $3 into the directory $1, where the launcher looks for them. The jar $2 obtains them.
install_etcd() {
    local version release missing
    for version in $3; do
        release=$(etcd_directory "$version" "$java_home/bin/java" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED -jar "$2")
        find -L "$release" -maxdepth 1 -type f \( -name etcd -o -name etcdctl -o -name etcdutl \) -exec install -D -t "$1/etcd/$version" {} +
        missing=$(record_go_modules "$1/etcd/$version")
        if [ -n "$missing" ] && [[ " $bundled_etcd " == *" $version "* ]]; then
            refuse_unlicensed "$missing" cli/dist/src/go-licenses
        elif [ -n "$missing" ]; then
            # An operator may need a further release for a recovery, which this must not prevent.
            printf 'warning: do not distribute this image, because these components of etcd %s have no license text:\n%s\n' "$version" "$missing" >&2
        fi
    done
    install -m 644 "$license_texts/etcd.txt" "$1/etcd/NOTICE"
    install -m 644 -t "$1/etcd" "$license_texts/go-licenses.txt"
    install -m 644 "$root/LICENSE" "$1/etcd/Apache-2.0.txt"
}
