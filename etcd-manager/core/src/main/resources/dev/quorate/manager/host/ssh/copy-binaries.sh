# Writes an archive of the programs next to the executable of the process that has accepted a connection. The arguments
# are a pattern for both ends of the connection, then the names of the programs. See ServingProcess.java.
set -eu

# A connection has no inode until it is accepted.
for _ in 1 2 3 4 5 6 7 8 9 10; do
    inode=$(grep -hsE ": $1 01 " /proc/self/net/tcp /proc/self/net/tcp6 | tr -s ' ' | sed 's/^ //' | cut -d ' ' -f 10)
    [ "$inode" = 0 ] || break
    sleep 0.2
done
socket=$(find /proc/[0-9]*/fd -lname "socket:\[${inode:-none}]" -print -quit 2>/dev/null) || true
[ -n "$socket" ] || refuse "no process there accepts connections to the member's address"
process=${socket%/fd/*}
executable=$(readlink "$process/exe")
cd "$process/root${executable%/*}/"
[ etcd -ef "$process/exe" ] || refuse "process ${process#/proc/} serves the member's address, but runs $executable"
shift
for program; do
    [ -e "$program" ] || refuse "the member has no $program in ${executable%/*}"
    [ -f "$program" ] && [ ! -L "$program" ] || refuse "${executable%/*}/$program is not a regular file"
done
tar -c -I 'gzip -1' --hard-dereference "$@"
echo "${executable%/*} of process ${process#/proc/}" >&2
