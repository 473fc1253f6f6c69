package dev.quorate.manager.claim;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.ssh.ChangedHostKeys;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Reads and writes the fencing tokens on all hosts of a managed or adopted cluster at once. A host
/// that fails does not stop the others.
public record HostClaims(List<HostSpec> targets, Tokens access, FanOut fanOut) {
    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);

    /// @param token empty if the host has none, or if there is a problem
    /// @param replaceKey the command that replaces the host's SSH key, if that has changed
    public record Reply(
            String host,
            Optional<ObservedToken> token,
            Optional<Problem> problem,
            Optional<Remedy> replaceKey) {
        private static Reply failed(HostSpec host, String problem, Optional<Remedy> replaceKey) {
            return new Reply(
                    host.name(), Optional.empty(), Optional.of(new Problem(problem)), replaceKey);
        }

        /// Describes a failure of [HostClaims#claim].
        public String unclaimed() {
            return "cannot record the takeover on host %s, so the earlier manager could still change that host: %s"
                    .formatted(host, problem.orElseThrow());
        }
    }

    private interface Call {
        Optional<FencingToken> on(HostSpec host) throws IOException, InterruptedException;
    }

    /// Reads and writes the fencing token of one host.
    public interface Tokens {
        Optional<FencingToken> token(HostSpec host) throws IOException, InterruptedException;

        /// Records the manager's fencing token, and changes nothing else.
        void claim(HostSpec host) throws IOException, InterruptedException;
    }

    /// The fencing tokens of a managed cluster.
    public record OnHosts(Host hosts) implements Tokens {
        @Override
        public Optional<FencingToken> token(HostSpec host)
                throws IOException, InterruptedException {
            Optional<HostFacts> facts = hosts.inspect(host, INSPECTION_MAX);
            if (facts.isEmpty()) {
                throw new IOException(hosts.timeoutCause(host));
            }
            return facts.get().token();
        }

        @Override
        public void claim(HostSpec host) throws IOException {
            hosts.claim(host);
        }
    }

    /// Changes nothing.
    public List<Reply> read() throws InterruptedException {
        return onAll(access::token);
    }

    /// Records the manager's fencing token, and returns the hosts on which that failed.
    public List<Reply> claim() throws InterruptedException {
        List<Reply> replies =
                onAll(host -> {
                    access.claim(host);
                    return Optional.empty();
                });
        return replies.stream().filter(reply -> reply.problem().isPresent()).toList();
    }

    public static List<ObservedToken> tokens(List<Reply> replies) {
        return replies.stream().flatMap(reply -> reply.token().stream()).toList();
    }

    /// Describes all hosts whose SSH key has changed, as in `hosts h1, h2: ...`.
    public static Optional<String> changedKeys(List<Reply> replies) {
        List<Reply> changed =
                replies.stream().filter(reply -> reply.replaceKey().isPresent()).toList();
        if (changed.isEmpty()) {
            return Optional.empty();
        }

        Remedy replaceAll =
                ChangedHostKeys.joined(
                        changed.stream().flatMap(reply -> reply.replaceKey().stream()).toList());
        return Optional.of(
                "%s %s: the SSH host key has changed, so this manager cannot take over there; run: %s"
                        .formatted(
                                changed.size() == 1 ? "host" : "hosts",
                                String.join(", ", changed.stream().map(Reply::host).toList()),
                                replaceAll.text()));
    }

    private List<Reply> onAll(Call call) throws InterruptedException {
        List<Reply> replies = fanOut.map(targets, host -> ask(host, call));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return replies;
    }

    private static Reply ask(HostSpec host, Call call) {
        try {
            return new Reply(
                    host.name(),
                    call.on(host).map(token -> ObservedToken.onHost(host.name(), token)),
                    Optional.empty(),
                    Optional.empty());
        } catch (SshException failed) {
            return Reply.failed(
                    host, String.valueOf(failed.getMessage()), replaceKey(failed.error()));
        } catch (OperatorException failed) {
            return Reply.failed(host, String.valueOf(failed.getMessage()), replaceKey(failed));
        } catch (IOException failed) {
            return Reply.failed(host, String.valueOf(failed.getMessage()), Optional.empty());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return Reply.failed(host, "interrupted", Optional.empty());
        }
    }

    private static Optional<Remedy> replaceKey(OperatorException failed) {
        return Optional.of(failed.remedy()).filter(ChangedHostKeys::isRemedy);
    }
}
