# Reads the properties of systemd's units on the node of an adopted cluster. UnitProperties.java parses the output.

# show UNIT NAME,... Prints NAME=VALUE lines. systemctl prints [unprintable] for BindPaths before version 242, and for
# an element with a space before 246 (src/shared/bus-util.c). Such a list is read from the bus instead.
show() (
    lines=$(systemctl show -p "$2" -- "$1") || exit 1
    printf '%s\n' "$lines" | while IFS= read -r line; do
        case $line in *'[unprintable]'*) line=${line%%=*}=$(list_from_bus "$1" "${line%%=*}") ;; esac
        [ -z "$line" ] || printf '%s\n' "$line"
    done
)

# list_from_bus UNIT NAME. Prints the quoted elements, or else [unprintable] and the cause.
list_from_bus() {
    bus=org.freedesktop.systemd1 interface=Service
    [ "$2" != DropInPaths ] || interface=Unit
    if ! answer=$(busctl call $bus /org/freedesktop/systemd1 $bus.Manager LoadUnit s "$1" 2>&1) ||
        ! answer=$(busctl get-property $bus "$(printf %s "$answer" | cut -d '"' -f 2)" $bus.$interface "$2" 2>&1); then
        printf '[unprintable] busctl failed: %s\n' "$(printf '%s\n' "$answer" | tail -n 1)"
        return
    fi
    # The type and the number of elements come first.
    case $answer in
        a*) printf '%s\n' "$answer" | cut -s -d ' ' -f 3- ;;
        *) echo '[unprintable] it has a line break' ;;
    esac
}

# property UNIT NAME,... Prints only the values, and fails if one is unknown. A condition or a pipe would hide that
# failure, so assign the output to a variable first.
property() (
    lines=$(show "$1" "$2") || exit 1
    printf '%s\n' "$lines" | while IFS= read -r line; do
        case ${line#*=} in '[unprintable]'*) refuse "systemctl cannot print ${line%%=*} of $1;${line#*]}" ;; esac
        printf '%s\n' "${line#*=}"
    done
)

# elements UNIT NAME,... Prints each element of lists on a line of its own, without quotes.
elements() (
    list=$(property "$1" "$2") || exit 1
    list=$(printf '%s\n' "$list" | grep -oE '"(\\.|[^"\\])*"|[^ ]+') || return 0
    ! printf '%s\n' "$list" | grep -qE '^"([^\\]|\\[^0-9a-z])*\\[0-9a-z]' ||
        refuse "$2 of $1 has a name with a control character or a character that is not ASCII"
    printf '%s\n' "$list" | sed '/^"/{s/^"//; s/"$//; s/\\\(.\)/\1/g}'
)
