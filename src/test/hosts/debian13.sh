#!/usr/bin/env bash
# Runs a minimal Debian 13 with Debian's etcd in a chroot, without systemd and with only a loopback network. ARCH is
# amd64 or arm64. The arm64 system runs under qemu-user, and also has Debian's JDK.
#
#   check             print why the systems cannot run on this machine, and exit 1; otherwise print nothing
#   prepare ARCH      build the Debian tree
#   lease ARCH        start a prepared system, print its PID, and wait until standard input is closed
#   exec PID COMMAND  run a command as root
#   copy PID PATH...  copy files and directories of this machine to the same absolute paths
#
# The processes, the mounts, the changed files and the binfmt_misc registration exist only in the namespaces of a lease,
# so they end with it. Needs root, Debian on amd64, and Linux 6.7 or newer.
set -euo pipefail

SELF=$(realpath "$0")
# Increase the number after a change to the trees.
CACHE=${QUORATE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorate}/test/debian13-1
# This program is linked statically, so it runs outside its tree.
QEMU=$CACHE/amd64/usr/bin/qemu-aarch64

die() {
    echo "debian13.sh: $*" >&2
    exit 1
}

check() {
    "${SELF%/*}/hosts.sh" check
    [ "$(uname -m)" = x86_64 ] || die "the Debian 13 systems need an amd64 machine"
    unshare --map-root-user --mount mount -t binfmt_misc binfmt_misc /mnt 2>/dev/null ||
        die "the Debian 13 systems need binfmt_misc in a user namespace, which Linux has since 6.7"
}

# Runs debootstrap for the architecture $1 with further options, from this machine's mirror.
bootstrap() {
    local suite mirror
    suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    apt-get -qq -o DPkg::Lock::Timeout=300 update
    # shellcheck disable=SC2016 # apt expands this variable.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $suite" | sed -n 1p)
    unshare --mount debootstrap --variant=minbase "--arch=$1" "${@:2}" trixie "$CACHE/$1.new" \
        "${mirror:?no Debian mirror in the apt configuration}"
}

build_amd64() {
    bootstrap amd64 --include=etcd-server,etcd-client,qemu-user
}

# An emulated dpkg is very slow, so this machine extracts the packages and records them as installed. Their scripts do
# not run.
build_arm64() {
    local tree=$CACHE/arm64.new package
    bootstrap arm64 --foreign --include=etcd-server,etcd-client,openjdk-25-jdk-headless
    for package in "$tree"/var/cache/apt/archives/*.deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -C "$tree" -x --keep-directory-symlink
        dpkg-deb --field "$package"
        printf 'Status: install ok installed\n\n'
    done >"$tree/var/lib/dpkg/status"
    cp "$tree/usr/share/base-passwd/passwd.master" "$tree/etc/passwd"
    cp "$tree/usr/share/base-passwd/group.master" "$tree/etc/group"
    ln -sf mawk "$tree/usr/bin/awk"
}

build_tree() {
    [ ! -d "$CACHE/$1" ] || return 0
    echo "Building Debian 13 for $1; the log is $CACHE/$1.log" >&2
    rm -rf "$CACHE/$1.new"
    "build_$1" </dev/null >"$CACHE/$1.log" 2>&1
    rm -rf "$CACHE/$1.new"/var/{cache/apt/archives/*.deb,lib/apt/lists/*}
    # In a container, debootstrap makes this a link.
    [ ! -L "$CACHE/$1.new/proc" ] || rm "$CACHE/$1.new/proc"
    mkdir -p "$CACHE/$1.new/proc"
    mv "$CACHE/$1.new" "$CACHE/$1"
}

prepare() {
    mkdir -p "$CACHE"
    exec 9>"$CACHE/lock"
    flock 9
    # The emulator is in the amd64 tree.
    build_tree amd64
    build_tree "$1"
}

# Runs as PID 1 of the new namespaces, and prints the PID of a process whose namespaces the commands join.
boot() {
    mount_overlay "$1"
    ip link set lo up
    mount -t proc proc /mnt/proc
    mount -t sysfs -o ro sysfs /mnt/sys
    # Each user namespace has its own binfmt_misc. /proc is still this machine's, so it has the PID that callers see.
    # shellcheck disable=SC2016 # The new shell expands this variable.
    read -r pid < <(unshare --user --mount sh -c 'read -r pid _ </proc/self/stat; echo $pid; exec sleep infinity')
    # Packages create accounts, so every ID is mapped to itself.
    echo '0 0 65536' >"/proc/$pid/uid_map"
    echo '0 0 65536' >"/proc/$pid/gid_map"
    if [ "$1" = arm64 ]; then
        register_qemu
    fi
    echo "$pid"
    cat >/dev/null
}

# Debian's rule has the flag F, so the kernel opens the emulator now, and the chroot needs no copy.
register_qemu() {
    # shellcheck disable=SC2016 # The new shell expands this variable.
    sed -n "s,:/usr/[^:]*:,:$QEMU:,p" "$CACHE/amd64/usr/share/qemu/binfmt.d/qemu-aarch64.conf" |
        nsenter -t "$pid" --user --mount sh -c 'mount -t binfmt_misc binfmt_misc "$0" && cat >"$0/register"' /proc/sys/fs/binfmt_misc
}

# Mounts the tree of the architecture $1 at /mnt. Changes to it are in memory.
mount_overlay() {
    mount -t tmpfs -o mode=755 tmpfs /mnt
    mkdir /mnt/{upper,work}
    mount -t overlay overlay -o "lowerdir=$CACHE/$1,upperdir=/mnt/upper,workdir=/mnt/work" /mnt
    echo "127.0.0.1 localhost $HOSTNAME" >/mnt/etc/hosts
    if [ "$1" = arm64 ]; then
        # With less than 1.5 GiB here, Quorate prepares no startup cache, which is very slow under emulation.
        mount --mkdir -t tmpfs -o mode=755,size=1g tmpfs /mnt/usr/lib/quorate/lib
    fi
}

as_root() {
    nsenter -t "$pid" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin chroot /mnt bash -c "$*"
}

verb=${1:-}
shift || true
case $verb in
    check) check ;;
    prepare) prepare "${1:?the architecture is missing}" ;;
    lease) unshare --mount --net --ipc --pid --kill-child "$SELF" _boot "${1:?the architecture is missing}" ;;
    exec) pid=${1:?the PID is missing}; as_root "${@:2}" ;;
    copy) pid=${1:?the PID is missing}; tar -cPh "${@:2}" | as_root tar -xP --no-same-owner ;;
    _boot) boot "$1" ;;
    *) sed -n '2,/^set /s/^# \?//p' "$SELF" >&2; exit 2 ;;
esac
