package dev.quorate.manager.plan;

import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.spec.ManagedSpec;

/// Creates the settings of the members of a spec.
public final class TestMemberSettings {
    private TestMemberSettings() {}

    public static MemberSettings of(ManagedSpec spec) {
        return new MemberSettings(spec.version(), spec.etcd());
    }
}
