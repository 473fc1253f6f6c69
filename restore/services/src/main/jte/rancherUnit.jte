@param OwnerProcedure owner
<%-- Opens a subshell. The flags are read on the server, because they differ between servers and can contain the server token. --%>
( set -e; umask 077; UNIT=${owner.server().unit()}.service; cd ${owner.serverPath("server")}
[ -s token ] || { echo "$PWD/token is missing"; exit 1; }
[ ! -e db/etcd/member/snap/db ] || flock -n 0 <db/etcd/member/snap/db || { echo "etcd is still running"; exit 1; }
systemctl stop $UNIT; JOIN=/etc/systemd/system/$UNIT.d/zz-quorate-join.conf
START=$(systemctl cat $UNIT | grep -v '^\s*[#;]' | sed -z 's/\\\n/ /g' | grep '^\s*ExecStart\s*=' | tail -n 1); [ -n "$START" ]
start_with() { printf '\n\n[Service]\nExecStart=\n%s "--token-file=%s" %s\n' "$START" "$PWD/token" "$*"; }
