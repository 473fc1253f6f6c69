package dev.quorate.app.revert;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.kube.ObjectPresenter;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.revert.RevertCommands;

import java.util.List;

/// A request to revert changes to Kubernetes objects.
///
/// @param serverArguments the options with which a suggested command reaches the same API server
///   and reads the same values
/// @param accessArguments the store, identity and trust options needed to repeat the command
public record KubeRevertRequest(
        ObjectScope scope,
        OnConflict policy,
        ObjectPresenter presenter,
        List<String> serverArguments,
        List<String> accessArguments) {
    public KubeRevertRequest {
        serverArguments = List.copyOf(serverArguments);
        accessArguments = List.copyOf(accessArguments);
    }

    public RevertCommands commands(String cluster) {
        return new RevertCommands(
                cluster,
                revert(cluster, scope),
                Subcommand.BACKUP_LOG.on(cluster).with("--prefix", "/"),
                Subcommand.KUBE_LIST
                        .on(cluster)
                        .comment("lists the objects before the window; kube restore creates them"));
    }

    /// Returns the command for another scope, without a window.
    Remedy revert(String cluster, ObjectScope other) {
        return Subcommand.KUBE_REVERT
                .on(cluster)
                .withAll(other.arguments())
                .withAll(serverArguments);
    }
}
