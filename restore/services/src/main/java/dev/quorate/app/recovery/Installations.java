package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.AdoptedAccess;

import java.util.Optional;
import java.util.ServiceLoader;

/// Finds the [Installation] of an adopted cluster.
public interface Installations {
    /// The installations of this build. A command for a managed cluster loads none of them.
    Installations PLUG_INS =
            access -> {
                for (Installation installation :
                        ServiceLoader.load(
                                Installation.class, Installation.class.getClassLoader())) {
                    if (installation.handles(access)) {
                        return Optional.of(installation);
                    }
                }
                return Optional.empty();
            };

    /// Returns empty if this build lacks the plug-in. Such a cluster can still be backed up.
    Optional<Installation> find(AdoptedAccess access);

    /// @throws dev.quorate.OperatorException if this build lacks the plug-in
    default Installation require(AdoptedAccess access) {
        return find(access)
                .orElseThrow(() ->
                        ErrorCode.NOT_APPLICABLE.error(
                                "cannot reach the members: this build of Quorate does not include the installation \"%s\""
                                        .formatted(access.installation().label()),
                                Remedy.check(
                                        "install a release of Quorate, or build it with all of its"
                                                + " modules")));
    }
}
