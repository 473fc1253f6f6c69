# Answers for systemctl and busctl from the recording in $RECORDING.

# recorded COMMAND...
recorded() {
    grep -qxF "\$ $*" "$RECORDING" || refuse "not recorded: $*"
    command="\$ $*" awk '/^\$ / { found = $0 == ENVIRON["command"]; next } found' "$RECORDING"
}

# Only "show-environment" and "show -p NAME,... -- UNIT".
systemctl() {
    [ "$1" = show ] || { recorded systemctl "$@" && return; }
    recorded systemctl show "$5" | grep -E "^($(echo "$3" | tr , '|'))=" || true
}

busctl() {
    recorded busctl "$@"
}
