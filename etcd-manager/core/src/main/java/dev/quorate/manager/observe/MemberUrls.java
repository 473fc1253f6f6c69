package dev.quorate.manager.observe;

import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.net.Urls;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Selects the URLs in an adopted cluster's member list that this machine may contact. A remote
/// member's loopback address would lead to any local user's process.
///
/// @param seeds the endpoints in the spec
public record MemberUrls(List<URI> seeds) {
    /// Returns the client URLs that have the scheme of the seeds, so that credentials meant for TLS
    /// are never sent in plain text.
    Stream<URI> clients(Member member) {
        return usable(member.clientUrls())
                .filter(url -> seeds.getFirst().getScheme().equals(url.getScheme()));
    }

    public Optional<URI> peer(Member member) {
        return usable(member.peerUrls()).findFirst();
    }

    private Stream<URI> usable(List<String> urls) {
        boolean onNode = seeds.stream().anyMatch(MemberUrls::isLoopback);
        return parse(urls).filter(url -> onNode || !isLoopback(url));
    }

    /// Returns the HTTP and HTTPS URLs that have a host and a port.
    public static Stream<URI> parse(List<String> urls) {
        return urls.stream()
                .filter(url -> url.startsWith("http://") || url.startsWith("https://"))
                .flatMap(MemberUrls::ifValid)
                .filter(url -> Urls.hasHost(url) && Urls.port(url) > 0 && Urls.port(url) <= 65_535);
    }

    private static Stream<URI> ifValid(String url) {
        try {
            return Stream.of(new URI(url));
        } catch (URISyntaxException _) {
            return Stream.empty();
        }
    }

    public static boolean isLoopback(URI url) {
        return Urls.host(url).matches("(?i)localhost\\.?|127\\..*|0\\.0\\.0\\.0|\\[::1?]");
    }
}
