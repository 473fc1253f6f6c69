@param OwnerProcedure owner
@param String flags
```sh
@template.rancherUnit(owner)
RESET=/run/systemd/system/quorate-reset.service
{ systemctl cat $UNIT; start_with --server= --cluster-reset${flags}
  printf 'Type=oneshot\nRestart=no\nTimeoutStartSec=infinity\n'; } >$RESET
systemctl daemon-reload; systemctl start quorate-reset || { journalctl -u quorate-reset -n 20 --no-pager; exit 1; }
rm -f $RESET $JOIN; systemctl enable $UNIT; systemctl start $UNIT )
```
