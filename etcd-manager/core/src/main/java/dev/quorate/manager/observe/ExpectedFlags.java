package dev.quorate.manager.observe;

import dev.quorate.manager.spec.HostSpec;

import java.util.List;

/// Provides the flags that a member should have according to the current spec.
public interface ExpectedFlags {
    /// @param member the member's name
    /// @return etcd's flags as `--name=value`, without the data directory
    List<String> of(HostSpec host, String member);
}
