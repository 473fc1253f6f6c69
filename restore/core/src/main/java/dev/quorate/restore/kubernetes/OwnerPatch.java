package dev.quorate.restore.kubernetes;

import dev.quorate.restore.kubernetes.fields.FieldOwners;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.Optional;

/// Gives the fields that Quorate has written to their earlier owners. Otherwise the next
/// server-side apply would conflict with Quorate, and would not remove the fields that it drops.
public final class OwnerPatch {
    private static final int ATTEMPTS_MAX = 10;

    private OwnerPatch() {}

    /// Returns the server's reason if that has failed.
    ///
    /// @param written the object after Quorate's write
    /// @param wanted the owners of its content
    public static Optional<String> apply(
            KubeClient api, String path, JsonNode written, FieldOwners wanted)
            throws InterruptedException {
        FieldOwners ours = FieldOwners.of(written);
        JsonNode live = written;
        for (int attempt = 1; ; attempt++) {
            // What others have taken since the write stays theirs.
            FieldOwners present = FieldOwners.of(live);
            FieldOwners owners = ours.withContentOf(wanted);
            owners.follow(ours, present);
            owners = present.withContentOf(owners);
            if (owners.isSameAs(present)) {
                return Optional.empty();
            }

            ObjectNode patch = JsonNodeFactory.instance.objectNode();
            patch.putObject("metadata")
                    .set("resourceVersion", live.at("/metadata/resourceVersion"))
                    .set("managedFields", owners.toJson());
            KubeClient.Response response = api.patch(path, patch);
            if (response.ok()) {
                return Optional.empty();
            }
            if (!response.outdated() || attempt == ATTEMPTS_MAX) {
                return Optional.of(response.message());
            }
            KubeClient.Response read = api.get(path);
            live = read.body();
            if (!read.ok() || !live.at("/metadata/uid").equals(written.at("/metadata/uid"))) {
                return Optional.of("another client has deleted the object");
            }
        }
    }
}
