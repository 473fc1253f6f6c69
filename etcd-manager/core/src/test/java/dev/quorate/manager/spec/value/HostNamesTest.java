package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.certs.AlternativeName;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.MemberUrls;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.util.List;
import java.util.Locale;

/// Tests that every place that takes a host accepts the names that etcdctl accepts.
class HostNamesTest {
    @ParameterizedTest
    @ValueSource(strings = {"etcd_1", "_a.b_c.example", "etcd.example.", "ETCD.Example", "1a.2b"})
    void acceptsName(String name) {
        String url = "https://" + name + ":2380";

        assertThat(Endpoint.of(URI.create(url))).isEqualTo(new Endpoint(name, 2380));
        assertThat(MemberUrls.parse(List.of(url))).hasSize(1);
        assertThat(S3AddressParser.endpoint(url)).hasToString(url);
        assertThat(HostAddress.parse(name).text()).isEqualTo(name.toLowerCase(Locale.ROOT));
        assertThat(AlternativeName.parse(name)).hasToString(name.replaceFirst("\\.$", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-oProxyCommand",
                "a_;id",
                "a_$(id)",
                "a_'b",
                "..",
                "a_..b",
                "a_%2fb",
                "127.1"
            })
    void rejectsWhatCouldBeAnOptionACommandOrAPath(String name) {
        String url = "https://" + name + ":2380";

        assertThat(MemberUrls.parse(List.of(url))).isEmpty();
        assertThatThrownBy(() -> S3AddressParser.endpoint(url))
                .isInstanceOf(OperatorException.class);
        assertThatThrownBy(() -> HostAddress.parse(name))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"LOCALHOST", "localhost."})
    void otherSpellingOfLocalhostIsStillLoopback(String name) {
        assertThat(MemberUrls.isLoopback(URI.create("http://" + name + ":1"))).isTrue();
    }
}
