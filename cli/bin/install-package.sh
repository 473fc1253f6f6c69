# shellcheck shell=sh
# Sourced by the test scripts, and by bin/quorate when it runs from a checkout. Not part of the packages.

# Announces a command that changes this machine. On a terminal, asks first and fails unless the answer is yes.
confirm_system_change() {
    if [ -t 0 ] && [ -t 2 ]; then
        printf 'Run "%s"? [y/N] ' "$*" >&2
        read -r answer || return 1
        case $answer in
            y | Y | yes) ;;
            *) return 1 ;;
        esac
    else
        printf 'running "%s"\n' "$*" >&2
    fi
}

can_install() {
    [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null
}

apt_get() {
    DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300 "$@" >&2 </dev/null
}

# Installs Debian packages. Fails unless the user is root, apt-get exists, and a user on a terminal agrees.
install_package() {
    can_install && confirm_system_change apt-get install "$@" || return 1
    apt_get install -y --no-install-recommends "$@" && return 0
    apt_get update && apt_get install -y --no-install-recommends "$@"
}
