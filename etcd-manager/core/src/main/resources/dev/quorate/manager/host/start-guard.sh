#!/bin/sh
# Starts one etcd member after checking that the start is safe.
#
#   sh start-guard.sh RECORD DATADIR PIDFILE LOCK MANAGER CLUSTER INCARNATION MEMBER MEMBERID
#                     BINARY SHA256 ARGUMENT...
#
# etcd cannot tell an unused data directory from one that has lost its data. A member ID that
# restarts without its WAL can vote twice and lose acknowledged writes. The member record outside
# the directory therefore decides: it permits one start with an empty directory, and that permit is
# durably marked as used before etcd runs.
#
# An ARGUMENT --first-start=FLAG becomes FLAG for the first start on restored data, and is otherwise dropped.
# SWITCH_USER may have the words that run the binary as another user.
# OOM_SCORE_ADJ may have the member's OOM score, which would otherwise be that of the caller.
#
# No value is evaluated as shell code or as a pattern. Nothing is deleted. The exit codes are defined
# in GuardRefusal.java; etcd itself exits with 0, 1, 2 or on a signal.
set -u
set -f
umask 077

refuse() {
    printf 'quorate start guard: refused: %s: %s\n' "$2" "$3" >&2
    exit "$1"
}

[ "$#" -ge 11 ] || refuse 70 GUARD_MISUSED "expected at least 11 arguments, got $#"
record=$1 data=$2 pid_file=$3 lock=$4
manager=$5 cluster=$6 incarnation=$7 member=$8 member_id=$9
shift 9
binary=$1 sha256=$2
shift 2

for value in "$manager" "$cluster" "$incarnation" "$member" "$member_id" "$sha256"; do
    case $value in
        '' | *[!A-Za-z0-9._:-]*) refuse 70 GUARD_MISUSED "'$value' is not a valid field of a member record" ;;
    esac
done
for tool in flock sha256sum grep sed sync mv mkdir dirname; do
    command -v "$tool" >/dev/null || refuse 80 TOOL_MISSING "$tool is not on the PATH $PATH"
done

# etcd inherits this descriptor and holds the lock until it exits.
command exec 9>>"$lock" || refuse 78 HOST_NOT_WRITABLE "cannot open $lock"
# A killed etcd releases the lock last, after it has freed its memory.
flock -w 2 -x 9
case $? in
    0) ;;
    1) refuse 71 ALREADY_RUNNING "another process holds $lock" ;;
    *) refuse 78 HOST_NOT_WRITABLE "cannot lock $lock" ;;
esac

[ -f "$binary" ] || refuse 79 BINARY_UNUSABLE "$binary does not exist"
sum=$(sha256sum <"$binary") || refuse 79 BINARY_UNUSABLE "$binary cannot be read"
[ "${sum%% *}" = "$sha256" ] ||
    refuse 72 DIGEST_MISMATCH "$binary has SHA-256 ${sum%% *}, expected $sha256"
[ -x "$binary" ] || refuse 79 BINARY_UNUSABLE "$binary is not executable"

has_field() {
    grep -Fqx -e "  \"$1\": $2," "$record"
}
[ -f "$record" ] || refuse 73 RECORD_MISSING "$record does not exist"
[ -r "$record" ] || refuse 75 RECORD_UNREADABLE "$record cannot be read"
has_field format 1 || refuse 75 RECORD_UNREADABLE "$record is not in format 1"
has_field managerUid "\"$manager\"" ||
    refuse 74 RECORD_MISMATCH "$record does not match manager $manager"
has_field clusterUid "\"$cluster\"" ||
    refuse 74 RECORD_MISMATCH "$record does not match cluster $cluster"
has_field incarnation "\"$incarnation\"" ||
    refuse 74 RECORD_MISMATCH "$record does not match incarnation $incarnation"
has_field member "\"$member\"" ||
    refuse 74 RECORD_MISMATCH "$record does not match member $member"
[ "$member_id" = - ] || has_field memberId "\"$member_id\"" ||
    refuse 74 RECORD_MISMATCH "$record does not match member ID $member_id"
state=$(sed -n 's/^  "state": "\([A-Z]*\)",$/\1/p' "$record")

has_log() {
    # A directory that this user cannot enter hides the WAL, which is then not lost.
    nearest=$data/member/wal
    until [ -d "$nearest" ]; do nearest=$(dirname "$nearest"); done
    [ -x "$nearest" ] || refuse 78 HOST_NOT_WRITABLE "the member's user cannot enter $nearest"
    set +f
    set -- "$data"/member/wal/*.wal
    set -f
    [ -e "$1" ]
}
case $state in
    PERMITTED)
        if [ -e "$data/member" ] || [ -L "$data/member" ]; then
            refuse 77 DATA_PRESENT "$data/member exists, but $member is a new member"
        fi
        ;;
    PLACED) has_log || refuse 81 DATA_NOT_PLACED "$data/member/wal contains no restored WAL" ;;
    STARTED | JOINED)
        has_log || refuse 76 DATA_LOST "$member has no WAL in $data/member/wal"
        ;;
    *) refuse 75 RECORD_UNREADABLE "$record has an unknown state" ;;
esac

# /proc/PID/stat: the name in parentheses may contain anything; field 22 is the 20th after it.
start_time() {
    IFS= read -r stat <"/proc/$$/stat"
    # shellcheck disable=SC2086 # One argument per field.
    set -- ${stat##*) }
    printf '%s\n' "${20}"
}
IFS= read -r boot </proc/sys/kernel/random/boot_id
start=$(start_time)
printf '%s\n%s\n%s\n' "$$" "$start" "$boot" >"$pid_file.new" && mv -f "$pid_file.new" "$pid_file" ||
    refuse 78 HOST_NOT_WRITABLE "cannot write $pid_file"

durable() {
    sync "$1" 2>/dev/null || sync
}
case $state in
    PERMITTED | PLACED)
        # A binary that cannot run at all (architecture, library, noexec) must not use the permit.
        ${SWITCH_USER-} "$binary" --version >/dev/null 2>&1
        case $? in
            126 | 127) refuse 79 BINARY_UNUSABLE "$binary cannot be executed on this host" ;;
        esac
        parent=$(dirname "$data")
        [ -d "$data" ] || { mkdir -m 0700 "$data" && durable "$parent"; } ||
            refuse 78 HOST_NOT_WRITABLE "cannot create $data"
        used="$record.used"
        sed 's/^  "state": "[A-Z]*",$/  "state": "STARTED",/' "$record" >"$used" &&
            durable "$used" && mv -f "$used" "$record" && durable "$(dirname "$record")" ||
            refuse 78 HOST_NOT_WRITABLE "cannot write $record"
        ;;
esac

for argument; do
    shift
    case $argument in
        --first-start=*) [ "$state" != PLACED ] || set -- "$@" "${argument#*=}" ;;
        *) set -- "$@" "$argument" ;;
    esac
done

printf 'quorate start guard: starting %s\n' "$member" >&2
[ -z "${OOM_SCORE_ADJ-}" ] || printf '%s\n' "$OOM_SCORE_ADJ" 2>/dev/null >/proc/self/oom_score_adj
unset LC_ALL PWD OLDPWD OOM_SCORE_ADJ
exec ${SWITCH_USER-} "$binary" "$@"
