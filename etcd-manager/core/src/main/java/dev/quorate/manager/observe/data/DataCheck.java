package dev.quorate.manager.observe.data;

import dev.quorate.manager.host.DataFiles;

import java.util.Optional;

/// The result of reading the files of a member that fails to start.
///
/// @param files the files as they were read
/// @param finding empty if the files have no damage, or only damage that etcd repairs
public record DataCheck(DataFiles files, Optional<Finding> finding) {
    /// Damage that etcd cannot repair.
    public record Finding(Scope scope, String description) {}

    /// The files that show a finding. A failed start can write to the others: etcd commits to its
    /// database before it reads a damaged log.
    public enum Scope {
        DATABASE("snap/db"),
        LOG("wal/"),
        ALL("");

        private final String prefix;

        Scope(String prefix) {
            this.prefix = prefix;
        }
    }

    /// Returns whether the files that this result depends on are unchanged.
    boolean appliesTo(DataFiles current) {
        String prefix = finding.map(Finding::scope).orElse(Scope.ALL).prefix;
        DataFiles evidence = files.startingWith(prefix);
        // A result about files that were not listed would never expire.
        return !evidence.equals(DataFiles.NONE) && evidence.equals(current.startingWith(prefix));
    }
}
