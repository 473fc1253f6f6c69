package dev.quorate.restore.kubernetes;

import dev.quorate.Remedy;
import dev.quorate.ShellText;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// An admission webhook that rejects a request because its server does not answer.
///
/// @param configuration `KIND/NAME`
/// @param namespace the namespace of the webhook's Service; empty if the webhook has a URL
record FailedWebhook(String name, String configuration, String namespace) {
    private static final Pattern FAILURE = Pattern.compile("failed calling webhook \"([\\w.-]+)\"");

    /// Returns the webhook that an error of the API server names.
    static Optional<FailedWebhook> find(KubeClient api, String error) throws InterruptedException {
        var failure = FAILURE.matcher(error);
        var kinds = List.of("mutatingwebhookconfigurations", "validatingwebhookconfigurations");
        for (var kind : failure.find() ? kinds : List.<String>of()) {
            var path = KubeClient.path("admissionregistration.k8s.io/v1", "", kind, "");
            for (var configuration : api.get(path).body().path("items")) {
                for (var webhook : configuration.path("webhooks")) {
                    if (webhook.path("name").asString("").equals(failure.group(1))
                            && webhook.path("failurePolicy").asString("").equals("Fail")) {
                        return Optional.of(
                                new FailedWebhook(
                                        failure.group(1),
                                        kind
                                                + "/"
                                                + configuration.at("/metadata/name").asString(""),
                                        webhook.at("/clientConfig/service/namespace")
                                                .asString("")));
                    }
                }
            }
        }
        return Optional.empty();
    }

    Remedy remedy() {
        var patch =
                "kubectl patch %s -p '{\"webhooks\":[{\"name\":\"%s\",\"failurePolicy\":\"%%s\"}]}'"
                        .formatted(ShellText.quoted(configuration), name);
        return Remedy.shell(patch.formatted("Ignore"))
                .comment("admits all requests unchecked while the webhook is down")
                .then(
                        Remedy.check(
                                "run the same command again, and wait until the webhook's Pods are"
                                        + " ready"))
                .then(Remedy.shell(patch.formatted("Fail")));
    }
}
