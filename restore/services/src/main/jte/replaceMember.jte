@import static dev.quorate.manager.spec.AdoptedAccess.InstallationKind.*
@param String name
@param OwnerProcedure owner
If the member's data is lost or corrupt, and the other members have quorum, replace the member. Run the commands as root.

**Stop etcd on the failed node first,** even if it keeps crashing. Once its member is removed, a node without data can start an empty cluster of its own, and the writes that it accepts are lost. If the node is unreachable, power it off, and reinstall it before it returns:

```sh
@if(owner.installation() == KUBEADM)
mv /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-apiserver.yaml /etc/kubernetes/
find /etc/kubernetes/manifests -name etcd.yaml -exec mv {} /etc/kubernetes/ \;  # if Quorate has already stopped etcd
while pidof etcd kube-apiserver; do echo "Waiting for the kubelet to stop these processes"; sleep 2; done
@else
${owner.control("disable --now", "stop")}
@endif
@if(owner.installation().usesSystemd())
rm -f /etc/systemd/system/${owner.unit().orElseThrow()}.service.d/zz-quorate-restore.conf && systemctl daemon-reload  # if Quorate has blocked the unit
@endif
@if(owner.installation() == RKE2)
${owner.server().killPodsCommand()}  # etcd's pod outlives the unit
@endif
```

@if(owner.rancher())
On a healthy server, delete the Node object, which removes the member:

```sh
@if(owner.server().isK3s())
k3s kubectl delete node FAILED_NODE
@else
${owner.serverPath("bin/kubectl")} --kubeconfig /etc/rancher/rke2/rke2.yaml delete node FAILED_NODE
@endif
```

On the failed node, quarantine the old data, and join again. `RUNNING_SERVER` is the address of a healthy server. If `${owner.server().tokenFile().toString()}` is lost, first copy it from that server:

@template.rancherJoin(owner)
@elseif(owner.installation() == KUBESPRAY)
Then run Kubespray's `recover-control-plane.yml` with `--become`, with the failed node in the group `broken_etcd`, and a healthy node first in the group `etcd`.
@else
On the manager, find the ID of the failed member, and remove it:

```sh
quorate etcdctl -c ${name} -- member list
quorate etcdctl -c ${name} -- member remove MEMBER_ID
```

@if(owner.installation() == KUBEADM)
On the failed node, quarantine the old data and reset the node. The reset deletes `/etc/kubernetes/pki`, so first copy any files that you have added there:

```sh
DATA=$(sed -n 's/^ *- --data-dir=//p' /etc/kubernetes/etcd.yaml)
OLD=$DATA.before-$(date +%s)
test -n "$DATA" && mkdir -p -m 700 "$DATA" "$OLD" && find "$DATA/" -mindepth 1 -maxdepth 1 -exec mv -t "$OLD" {} + && kubeadm reset
```

On a healthy control plane node, delete the Node object and print a `kubeadm join` command. Then run the printed command on the failed node:

```sh
kubectl --kubeconfig /etc/kubernetes/admin.conf delete node FAILED_NODE
kubeadm token create --print-join-command --certificate-key "$(kubeadm init phase upload-certs --upload-certs | tail -n 1)"
```
@else
Add a learner with the same name and peer URL:

```sh
quorate etcdctl -c ${name} -- member add MEMBER_NAME --learner --peer-urls=PEER_URL
```

On the failed node, put the printed settings into etcd's configuration, including the initial cluster state `existing`. Then quarantine the old data, and start etcd. Change `DATA` if the `--data-dir` differs, and also move a separate `--wal-dir`:

```sh
${owner.setData("")}
${owner.startEmpty()}
```

On the manager, promote the learner with its new ID. etcd refuses until the learner has caught up:

```sh
quorate etcdctl -c ${name} -- member promote LEARNER_ID
```
@endif
@endif
