package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Map;

class ClientSettingsTest {
    private static SpecText with(String hook, String names) {
        return SpecText.good()
                .with(
                        "  tls:\n",
                        "  hooks: {endpointsChanged: %s}\n  tls:\n    extraNames: %s\n"
                                .formatted(hook, names));
    }

    @Test
    void keepsHookAndExtraNamesInCopiesAndInStoredSpec() {
        var spec = with("[/bin/reload, 'a: b', '', 5]", "[etcd.example.com, '2001:db8::1']").spec();
        var copy = spec.withMembers(1).withVersion(spec.version()).withFlags(Map.of());

        var stored = new SpecText(SpecWriter.yaml(copy)).spec();

        assertThat(stored.endpointsHook()).containsExactly("/bin/reload", "a: b", "", "5");
        assertThat(stored.tls().extraNames()).containsExactly("etcd.example.com", "2001:db8::1");
    }

    @Test
    void refusesHookThatIsNotAListWithAnAbsolutePath() {
        assertThat(with("[reload]", "[lb]").problems())
                .singleElement()
                .asString()
                .contains("not an absolute path");
        assertThat(with("/bin/reload now", "[lb]").problems())
                .singleElement()
                .asString()
                .contains("expected a non-empty list");
    }

    @Test
    void refusesExtraNamesThatACertificateCannotHold() {
        assertThat(with("[/bin/reload]", "['*.example.com', 'lb:2379', lb.1]").problems())
                .hasSize(3);
    }
}
