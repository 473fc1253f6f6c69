package dev.quorate.app.recovery;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.ClusterSpec;

import java.util.Optional;

/// The members whose data is replaced, and what a recovery can do with them beforehand.
///
/// @param spec the spec of the new members, apart from the version
/// @param view the observation from which the command plans
/// @param renewing whether Quorate's expired certificate is renewed with those of stopped nodes
/// @param restarts present if the installation decides which stopped members can be started
/// @param blocks present if the members must be blocked before their data is read
public record InPlaceTarget(
        InPlaceDriver driver,
        ClusterSpec spec,
        ClusterView view,
        boolean renewing,
        FileRebuild files,
        Optional<MemberRestarts> restarts,
        Optional<MemberBlocks> blocks) {}
