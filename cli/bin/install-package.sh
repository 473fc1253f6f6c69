# Sourced by the test runner, and by bin/quorate when it runs from a checkout.

# Installs a Debian package without prompting. Fails unless the user is root and apt-get exists.
install_package() {
    if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
        return 1
    fi
    printf 'installing %s\n' "$1" >&2
    export DEBIAN_FRONTEND=noninteractive
    apt-get install -y -q --no-install-recommends "$1" >&2 </dev/null && return 0
    apt-get update -q >&2 </dev/null && apt-get install -y -q --no-install-recommends "$1" >&2 </dev/null
}
