#!/bin/sh
# Written by Quorate. Runs the start guard, and so etcd, with the arguments in the file next to this script: one per
# line, after a first line with the address that etcd listens on.
set -u
directory=${0%/*}
{
    read -r address
    while IFS= read -r argument; do set -- "$@" "$argument"; done
} <"$directory/arguments"

# At boot, the address can appear after network-online.target, and etcd would use up its restarts before that.
if [ ! -e "/run/quorate-etcd-${directory##*/}.service.started" ] && [ -n "$address" ] && command -v ip >/dev/null; then
    waited=0
    until ip route get "$address" 2>/dev/null | grep -q '^local' || [ $((waited += 1)) -gt 600 ]; do sleep 1; done
fi
exec sh "$directory/start-guard.sh" "$@"
