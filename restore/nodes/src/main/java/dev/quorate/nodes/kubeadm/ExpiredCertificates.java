package dev.quorate.nodes.kubeadm;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.net.Urls;

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The certificates of a node that have expired, and the commands that renew them.
///
/// @param blocking whether the control plane cannot run before they are renewed
record ExpiredCertificates(List<String> names, List<Remedy> commands, boolean blocking) {
    private static final Pattern RENEWABLE =
            Pattern.compile(
                    "/etc/kubernetes/(?:pki/(apiserver(?:-kubelet-client|-etcd-client)?|front-proxy-client|etcd/(?:server|peer|healthcheck-client))\\.crt|((?:admin|super-admin|controller-manager|scheduler)\\.conf))");
    private static final String KUBELET = KubeadmNode.KUBELET_CONFIG;

    static ExpiredCertificates of(KubeadmNode node, NodeFiles files, Instant now) {
        var names = new ArrayList<String>();
        var commands = new ArrayList<Remedy>();
        var blocking = false;
        for (var path : files.entries().keySet()) {
            var renewable = RENEWABLE.matcher(path);
            var end =
                    renewable.matches() || path.equals(KUBELET)
                            ? end(certificate(files, path)).filter(now::isAfter)
                            : Optional.<Instant>empty();
            if (end.isEmpty()) {
                continue;
            }
            names.add("%s (%s)".formatted(path, Text.time(end.get())));
            blocking |= !path.endsWith("admin.conf");
            var command =
                    path.equals(KUBELET)
                            ? renewKubelet(node, files)
                            : "kubeadm certs renew "
                                    + Optional.ofNullable(renewable.group(1))
                                            .orElse(renewable.group(2))
                                            .replace('/', '-');
            commands.add(AdoptedNode.on(node.shell().host(), command));
        }
        return new ExpiredCertificates(names, commands, blocking);
    }

    /// Returns the command that gives the kubelet a new certificate. `kubeadm certs renew` leaves
    /// the kubelet's certificate to the kubelet, which cannot renew one that has expired.
    private static String renewKubelet(KubeadmNode node, NodeFiles files) {
        var server = KubeadmNode.setting(files.text(KUBELET).orElse(""), "server").orElse("");
        return "sh -c 'mv --backup=numbered -t /etc/kubernetes/pki %s /var/lib/kubelet/pki/kubelet-client-*; kubeadm init phase kubeconfig kubelet --node-name %s --control-plane-endpoint %s --apiserver-advertise-address %s --kubernetes-version $(kubeadm version -o short)'"
                .formatted(
                        KUBELET,
                        node.member().name(),
                        URI.create(server).getAuthority(),
                        Urls.host(URI.create(node.member().peerUrl())).replaceAll("[\\[\\]]", ""));
    }

    /// Returns a PEM file, or the client certificate of a kubeconfig.
    private static String certificate(NodeFiles files, String path) {
        var text = files.text(path).orElse("");
        return KubeadmNode.embedded(text, "client-certificate")
                .or(() ->
                        KubeadmNode.setting(text, "client-certificate")
                                .map(name -> files.entries().get(name))
                                .flatMap(file ->
                                        file.link().isEmpty()
                                                ? Optional.of(file.text())
                                                : files.text(file.link())))
                .orElse(text);
    }

    /// Returns when the first certificate in a PEM text expires.
    static Optional<Instant> end(String pem) {
        return first(pem).map(certificate -> certificate.getNotAfter().toInstant());
    }

    /// Returns the first certificate in a PEM text.
    static Optional<X509Certificate> first(String pem) {
        var first = pem.substring(Math.max(0, pem.indexOf("-----BEGIN CERTIFICATE")));
        try {
            var parsed =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(first.getBytes(UTF_8)));
            return Optional.of((X509Certificate) parsed);
        } catch (CertificateException _) {
            return Optional.empty();
        }
    }
}
