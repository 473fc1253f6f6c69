@param OwnerProcedure owner
@param String flags
<%-- RKE2 has named its environment files by the specifier for the name of the unit, which differs in the copy. Its stop commands must find the processes of the copy. --%>
```sh
@template.rancherUnit(owner)
RESET=/run/systemd/system/quorate-reset.service
{ systemctl cat $UNIT; start_with --server= --cluster-reset${flags}
  printf 'Type=oneshot\nRestart=no\nTimeoutStartSec=infinity\n'; } |
  sed -E "/^\s*ExecStop/b; s/%%/\x01/g; s/%n/$UNIT/g; s/%[Np]/$(basename $UNIT .service)/g; s/\x01/%%/g" >$RESET
systemctl daemon-reload; systemctl start quorate-reset || { journalctl -u quorate-reset -n 20 --no-pager; exit 1; }
rm -f $RESET $JOIN; systemctl enable $UNIT; systemctl start $UNIT )
```
