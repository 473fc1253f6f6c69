@import dev.quorate.ShellText
@param NodePreparation.Page page
!{var config = page.config();}
!{var node = ShellText.quoted(page.node());}
# Rebuild cluster "${page.cluster()}" on node ${page.node()}

Keep the old control plane nodes off. They have the same CAs, so workers and clients would accept both control planes.

## 1. Start an empty control plane

The node needs kubeadm, kubectl and the kubelet ${config.version()}, and a container runtime.
@if(config.keptEndpoint().isPresent())
The control plane endpoint stays `${config.endpoint()}`. First point it to the new node, and to no old one. If you cannot, change `controlPlaneEndpoint` below.
@endif
@if(config.usesKms())
Secrets are encrypted with a KMS. Install its plugin on the node, and add the plugin's socket to `extraVolumes` below.
@endif
@if(!config.omittedFlags().isEmpty())
**These flags of the old node are left out.** Add those that you need to the configuration below, with their volumes. `backup export-files` with `--to-dir` exports their files:

```text
@for(var flag : config.omittedFlags())
${flag}
@endfor
```
@endif

Run this as root on the node:

```sh
cat >/root/kubeadm-rebuild.yaml <<'END'
@for(var line : config.lines())
${line}
@endfor
END
kubeadm init --config /root/kubeadm-rebuild.yaml --skip-token-print
```

## 2. Restore the data

Run these commands on this machine. The first exits with code 3, because the new etcd does not have the data yet:

```sh
@for(var command : page.commands())
${command}
@endfor
```

## 3. Correct the restored objects

Run this as root on the node, before other control plane nodes join. It publishes the new endpoint, registers, labels and taints the node, and removes the old control plane nodes:

```sh
export KUBECONFIG=/etc/kubernetes/admin.conf
server=$(kubectl config view -o 'jsonpath={.clusters[0].cluster.server}')
edit() { kubectl -n "$1" get configmap "$2" -o json | sed "$3" | kubectl replace -f -; }
edit kube-system kubeadm-config "s|controlPlaneEndpoint: [^\\]*|controlPlaneEndpoint: '$(echo "$server" | cut -d / -f 3)'|g"
edit kube-public cluster-info "s|server: https://[^\\]*|server: $server|g"
if [ -n "$(kubectl -n kube-system get daemonset kube-proxy --ignore-not-found)" ]; then
    edit kube-system kube-proxy "s|server: https://[^\\]*|server: $server|g"
    kubectl -n kube-system rollout restart daemonset kube-proxy
fi
systemctl restart kubelet
kubeadm init phase mark-control-plane --config /root/kubeadm-rebuild.yaml
@if(config.needsSocketAnnotation())
kubectl annotate --overwrite node ${node} "kubeadm.alpha.kubernetes.io/cri-socket=$(grep -o 'unix://[^ "]*' /var/lib/kubelet/kubeadm-flags.env)"
@endif
kubectl delete node -l node-role.kubernetes.io/control-plane --field-selector metadata.name!=${node}
```

The Service `kubernetes` leads to each old API server until its lease expires, which can take an hour after a restore from the archive. If `kubectl get endpointslice kubernetes` still shows an old address after a minute, delete the leases. The new API server writes its own again:

```sh
kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system exec ${ShellText.quoted("etcd-" + page.node())} -- etcdctl --cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt --key /etc/kubernetes/pki/etcd/healthcheck-client.key del --prefix /registry/masterleases/
```

Also correct any add-on that has the old endpoint in its own settings, such as a CNI plugin that replaces kube-proxy.

## 4. Connect the workers and clients

Their certificates and tokens stay valid, so workers need not join again. Run this as root on each worker that has survived, and set the same `server` in other kubeconfigs. If you have changed `controlPlaneEndpoint`, use that value:

```sh
sed -i ${ShellText.quoted("s|server: https://.*|server: https://" + config.endpoint() + "|")} /etc/kubernetes/kubelet.conf
systemctl restart kubelet
```

Remove each lost worker with `kubectl delete node`. For a new worker, `kubeadm token create --print-join-command` prints the command that joins it.

## 5. Add control plane nodes

Each needs the same files. Repeat the command that printed this runbook with that node as `--to-node`, and ignore its runbook. Then run the join command there with `--control-plane`, and add the node to the cluster's hosts with the `--ssh` option of `cluster adopt`.
