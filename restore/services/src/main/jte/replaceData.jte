@import static dev.quorate.app.restore.OwnerProcedure.SNAPSHOT
@import static dev.quorate.manager.spec.AdoptedAccess.InstallationKind.KUBEADM
@param OwnerProcedure owner
<%-- Each step is one line of text and one code block. No step deletes data. --%>
@if(owner.rancher())
@template.rancherStop(owner)

Skip this step unless a server is new, or the server token was rotated after the restore point. Each server then needs the configuration and `${owner.server().tokenFile().toString()}` of that time. On a new machine, first install the same version of ${owner.server().program()} without starting it. If the escrow has the files, the command `backup export-files` writes them, and `SAVED_TAR` is the server's last version before the restore point. If the reset reports a different token, use the next version:

```sh
tar -xpf SAVED_TAR -C / --backup=numbered --keep-directory-symlink --no-overwrite-dir --exclude=server/tls --exclude=server/cred && systemctl daemon-reload
```

On one server only, restore the file. This runs `${owner.server().program()} server --cluster-reset` with the flags and variables of the unit, but without a `server` URL. If the log reports files that are "newer than datastore", move them elsewhere, and repeat this step:

@template.rancherReset(owner, " --cluster-reset-restore-path=" + SNAPSHOT + " --etcd-s3=false")

On each of the other servers, one at a time, quarantine the old data and join. `RUNNING_SERVER` is the address of the restored server. Without that URL, the cluster's first server would start a new, empty cluster:

@template.rancherJoin(owner)
@elseif(owner.installation() == KUBEADM)
@if(owner.imageLacksTool())
kubeadm's image of this etcd version has no `etcdutl`. Download the release archive of the cluster's minor version from https://github.com/etcd-io/etcd/releases, and unpack the program on every control plane node. `ARCHIVE` is that file:

```sh
tar -xzOf ARCHIVE --wildcards '*/etcdutl' >${owner.copiedTool()}
```
@else
On every control plane node, copy `${owner.tool()}` out of the running etcd container. Do not run this copy as root. If etcd is not running or its image lacks the program, copy `${owner.tool()}` from an etcd release of the same minor version to `${owner.copiedTool()}` instead:

```sh
for fd in /proc/[0-9]*/fd/*; do
    if ${owner.isDatabase()}; then dd iflag=nofollow if="${"$"}{fd%/fd/*}/root/usr/local/bin/${owner.tool()}" of=${owner.copiedTool()}; fi
done
```
@endif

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
Make sure that root finds `${owner.tool()}` on every node. Stop the clients, including any Kubernetes API servers. Then, on every node:

```sh
${owner.control("stop", "stop")}
```

@template.installData(owner)

When all nodes have their data, start etcd on every node, and then the clients:

```sh
${owner.control("start --no-block", "start")}
```
@endif
