@param OwnerProcedure owner
<%-- The drop-in is on disk before the data moves, so that no reboot starts an empty cluster. RKE2 has no cluster-init flag. --%>
```sh
URL=https://RUNNING_SERVER:${owner.server().joinPort()}
@template.rancherUnit(owner)
mkdir -p "$(dirname $JOIN)"; start_with "--server=$URL"${owner.server().isK3s() ? " --cluster-init=false" : ""} >$JOIN; sync -f $JOIN; systemctl daemon-reload
NOW=$(date +%s); for old in db cred tls; do [ ! -e $old ] || mv -T $old $old.before-$NOW; done
systemctl enable $UNIT; systemctl start $UNIT; rm $JOIN; systemctl daemon-reload )
```
