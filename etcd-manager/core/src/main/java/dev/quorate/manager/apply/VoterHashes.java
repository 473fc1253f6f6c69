package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The HashKV of several voters at one revision. They are hashed in turn, so that only one member
/// pauses at a time.
///
/// @param failures why the other voters have no hash
record VoterHashes(long revision, List<Hash> hashes, List<EtcdException> failures) {
    /// A compaction between two requests makes their results incomparable.
    static final int ATTEMPTS = 3;

    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /// @param value has a lower revision than the others if the member lacks committed writes
    record Hash(MemberHash value, String version) {
        MemberId member() {
            return value.member();
        }

        boolean equalTo(Hash other) {
            return value.hash() == other.value.hash();
        }

        /// Returns whether the data is certain to differ.
        boolean contradicts(Hash other) {
            if (equalTo(other)) {
                return false;
            }
            if (value.revision() != other.value.revision()) {
                return true;
            }
            return value.compactRevision() == other.value.compactRevision() && hashesLike(other);
        }

        boolean hashesLike(Hash other) {
            Optional<EtcdVersion> own = EtcdVersion.reported(version);
            Optional<EtcdVersion> others = EtcdVersion.reported(other.version);
            return own.isPresent() && others.filter(own.get()::hashesLike).isPresent();
        }
    }

    /// Hashes the voters in this order, at the highest revision that any of them has.
    static VoterHashes read(Etcd etcd, List<MemberView> voters) throws InterruptedException {
        long revision = 0;
        for (MemberView voter : voters) {
            EndpointProbe probe = etcd.probe(voter.endpoint(), Probes.CONFIRM);
            if (probe.status().filter(status -> isOf(voter, status.member())).isPresent()) {
                revision = Math.max(revision, probe.status().get().revision());
            }
        }
        var hashes = new ArrayList<Hash>();
        var failures = new ArrayList<EtcdException>();
        for (MemberView voter : voters) {
            try {
                hashes.add(read(etcd, voter, revision));
            } catch (EtcdException failed) {
                failures.add(failed);
            }
        }
        return new VoterHashes(revision, hashes, failures);
    }

    private static Hash read(Etcd etcd, MemberView voter, long revision)
            throws EtcdException, InterruptedException {
        // After a linearizable read, a member below the revision lacks writes, and is not just
        // slow.
        EndpointProbe probe = etcd.probe(voter.endpoint(), Probes.CONFIRM);
        if (probe.status().isEmpty() || !probe.linearizable()) {
            throw new EtcdException(probe.kind(), voter.member().label() + ": " + probe.problem());
        }
        // An idle cluster stays at its compact revision. Asked for that number, etcd refuses or
        // answers from the cache of the compaction (`HashByRev` in `mvcc/hash.go`).
        boolean idle = probe.status().get().revision() <= revision;
        MemberHash hash = etcd.hash(voter.endpoint(), idle ? 0 : revision, DEADLINE);
        if (hash.revision() > revision) {
            hash = etcd.hash(voter.endpoint(), revision, DEADLINE);
        }
        if (!isOf(voter, hash.member())) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER,
                    "%s is served by member %s".formatted(voter.endpoint(), hash.member()));
        }
        return new Hash(hash, probe.status().get().version());
    }

    private static boolean isOf(MemberView voter, MemberId responder) {
        return responder.equals(voter.member().id());
    }

    /// Returns the hashes that most of the voters have, and at least two. Empty if there are none.
    List<Hash> majority() {
        for (Hash candidate : hashes) {
            List<Hash> equal = hashes.stream().filter(candidate::equalTo).toList();
            if (equal.size() > 1 && 2 * equal.size() > hashes.size() + failures.size()) {
                return equal;
            }
        }
        return List.of();
    }

    boolean anyContradict() {
        return hashes.stream().anyMatch(one -> hashes.stream().anyMatch(one::contradicts));
    }

    Optional<EtcdException> failure(EtcdException.Kind kind) {
        return failures.stream().filter(failed -> failed.kind() == kind).findFirst();
    }

    /// Says why hashes are missing, or neither equal nor contradictory.
    Problem obstacle() {
        if (!failures.isEmpty()) {
            return new Problem(String.valueOf(failures.getFirst().getMessage()));
        }
        if (!hashes.stream().allMatch(hash -> hash.hashesLike(hashes.getFirst()))) {
            return new Problem("the hashes differ, but so do the etcd versions");
        }
        return new Problem("a compaction keeps the hashes from being compared");
    }
}
