@import static dev.quorate.app.restore.OwnerProcedure.SNAPSHOT
@import static dev.quorate.manager.spec.ExternalSpec.Installation.KUBEADM
@param OwnerProcedure owner
<%-- Each step is one line of text and one code block. No step deletes data. --%>
@if(owner.rancher())
!{var product = owner.installation().label();}
On every server:

```sh
systemctl stop ${owner.unit()}
```

On one server only. On a new machine, add `--token` with the old server token:

```sh
${product} server --cluster-reset --cluster-reset-restore-path=${SNAPSHOT} --etcd-s3=false
systemctl start ${owner.unit()}
```

On each of the other servers, but not on the restored one:

```sh
mv -T /var/lib/rancher/${product}/server/db /var/lib/rancher/${product}/server/db.before-$(date +%s)
systemctl start ${owner.unit()}
```
@elseif(owner.installation() == KUBEADM)
On every control plane node, copy `${owner.tool()}` out of the running etcd container. Do not run this copy as root. If etcd is not running, copy `${owner.tool()}` from an etcd release of the same minor version to `${owner.copiedTool()}` instead:

```sh
for fd in /proc/[0-9]*/fd/*; do
    if [ "$fd" -ef /var/lib/etcd/member/snap/db ]; then dd iflag=nofollow if="${"$"}{fd%/fd/*}/root/usr/local/bin/${owner.tool()}" of=${owner.copiedTool()}; fi
done
```

On every node, stop the control plane. Leave no copy of a manifest in `/etc/kubernetes/manifests`, because the kubelet would run it:

```sh
mkdir -p /etc/kubernetes/manifests-stopped
(cd /etc/kubernetes/manifests && mv etcd.yaml kube-apiserver.yaml kube-controller-manager.yaml kube-scheduler.yaml /etc/kubernetes/manifests-stopped/)
while pidof kube-apiserver kube-controller-manager kube-scheduler >/dev/null; do sleep 1; done
```

@template.installData(owner)

When all nodes have their data, start the control plane on every node:

```sh
mv /etc/kubernetes/manifests-stopped/*.yaml /etc/kubernetes/manifests/
```

Wait for the API server:

```sh
until kubectl --kubeconfig /etc/kubernetes/admin.conf get --raw /readyz; do sleep 5; done
```
@else
Stop the clients, including any Kubernetes API servers. Then, on every node:

```sh
systemctl stop ${owner.unit()}
```

@template.installData(owner)

When all nodes have their data, start etcd on every node, and then the clients:

```sh
systemctl start --no-block ${owner.unit()}
```
@endif
