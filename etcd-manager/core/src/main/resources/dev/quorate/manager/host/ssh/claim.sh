# Refuses a manager that was replaced, or whose settings are outdated. ClaimRecord.java has the same rule, and sets the
# variables token and ancestors. A fencing token is CLAIM:ID:VERSION:ID:CAS:RECIPIENTS:MACHINE.
# shellcheck disable=SC2154

# admits RECORDED. A damaged record locks no manager out.
admits() (
    printf '%s\n' "$1" | grep -qxE '([0-9]{1,15}:[0-9a-f]{6}:){2}([0-9a-f]{6}:){2}[A-Za-z0-9_.-]{0,24}' || return 0
    IFS=:
    # shellcheck disable=SC2086 # One argument per field.
    set -- ${token%:*:*:*:*:*} $1
    [ "$1" -ge "$3" ] || return 1
    [ "$1" -gt "$3" ] || [ $((0x$2)) -ge $((0x$4)) ] || return 1
    case " $ancestors " in
        *" $5:$6:"*) return 0 ;;
        *":$7:$8 "*) [ "$1" = "$3" ] || return 0 ;;
    esac
    [ "$5" -lt "${ancestors%%:*}" ]
)

recorded_token() {
    readlink "$token_link" || true
}

# The caller holds the lock for changes.
require_claim() {
    recorded=$(recorded_token)
    [ "$recorded" = "$token" ] || admits "$recorded" || { echo "NOT_ADMITTED $recorded" && exit 3; }
}

record_claim() {
    [ "$recorded" != "$token" ] || return 0
    make_parent "$token_link"
    ln -sfT "$token" "$token_link.new"
    mv -fT "$token_link.new" "$token_link"
    sync "${token_link%/*}"
}
