package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec;

import java.util.Optional;

/// Writes a spec as YAML, with every field in a fixed order. Defaults are written too, so that
/// changing a default later does not affect existing clusters. [SpecReader#readStored] reads the
/// output back as an equal spec.
public final class SpecWriter {
    static final Keys<ClusterSpec> DOCUMENT =
            new SpecFormat(SpecOrigin.STORED, Optional.empty(), Optional.empty()).document;

    private SpecWriter() {}

    public static String yaml(ClusterSpec spec) {
        return DOCUMENT.write(spec);
    }
}
