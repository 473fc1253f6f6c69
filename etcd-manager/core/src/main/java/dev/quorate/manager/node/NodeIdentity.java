package dev.quorate.manager.node;

import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.observe.Membership;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The facts by which a node of an adopted cluster finds its member.
///
/// A member's peer URL comes from `--initial-cluster` or from `member add`. etcd requires only that
/// `--initial-advertise-peer-urls` resolves to the same address, and ignores that flag once it has
/// data (`VerifyBootstrap` in `server/config/config.go`). So the two can be spelled differently.
///
/// @param advertisedUrl the node's `--initial-advertise-peer-urls`
/// @param writer the IDs in the node's data, if it is readable
/// @param initialUrl the node's own entry in its `--initial-cluster`
/// @param recordedUrl an earlier result for the same advertised URL. It outlasts the data and the
///   member, so that a replacement keeps the member's peer URL.
public record NodeIdentity(
        String advertisedUrl,
        Optional<HostFacts.Writer> writer,
        Optional<String> initialUrl,
        Optional<String> recordedUrl) {
    private static final Predicate<String> HAS_ADDRESS =
            Pattern.compile("//(\\[.*]|[\\d.]+):").asPredicate();

    /// Returns the URL under which the member list has each node. A node keeps its advertised URL
    /// if it matches no member, or a member that another node matches too.
    public static <K> Map<K, String> peerUrls(Map<K, NodeIdentity> nodes, Membership list) {
        var urls = new HashMap<K, String>();
        nodes.forEach((key, node) -> {
            String url = node.match(list);
            boolean unique = countMatches(nodes.values(), url, list) == 1;
            urls.put(key, unique ? url : node.advertisedUrl);
        });
        return urls;
    }

    /// Returns a node of which only the peer URL is known.
    static NodeIdentity at(String peerUrl) {
        return new NodeIdentity(peerUrl, Optional.empty(), Optional.empty(), Optional.empty());
    }

    private static long countMatches(Collection<NodeIdentity> nodes, String url, Membership list) {
        List<String> urls =
                memberAt(url, list).map(Membership.Member::peerUrls).orElse(List.of(url));
        return nodes.stream().filter(node -> urls.contains(node.match(list))).count();
    }

    private String match(Membership list) {
        if (memberAt(advertisedUrl, list).isPresent()) {
            return advertisedUrl;
        }
        return urlOfWriter(list)
                .or(() -> otherSpelling().filter(url -> memberAt(url, list).isPresent()))
                .or(() -> recordedUrl)
                .orElse(advertisedUrl);
    }

    /// Returns whether two peer URLs may lead to the same machine. Two different addresses do not:
    /// the node has moved, and a new member must not get its former address.
    public static boolean maySpellTheSame(String one, String other) {
        return one.equals(other) || !HAS_ADDRESS.test(one) || !HAS_ADDRESS.test(other);
    }

    /// An entry with another address may belong to a former machine, which can still run the
    /// member.
    private Optional<String> otherSpelling() {
        return initialUrl.filter(url -> maySpellTheSame(url, advertisedUrl));
    }

    /// Member IDs repeat between clusters, so the cluster ID must match too.
    private Optional<String> urlOfWriter(Membership list) {
        if (writer.isEmpty() || writer.get().clusterId() != list.clusterId()) {
            return Optional.empty();
        }
        return list.members().stream()
                .filter(member -> member.id().equals(writer.get().member()))
                .flatMap(member -> member.peerUrls().stream())
                .findFirst();
    }

    private static Optional<Membership.Member> memberAt(String url, Membership list) {
        return list.members().stream()
                .filter(member -> member.peerUrls().contains(url))
                .findFirst();
    }
}
