package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.HttpHost;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/// The expected proxies are those that the AWS CLI selects.
class ProxyRoutesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    https://s3.example.com      | HTTPS_PROXY=http://a:1                          | http://a:1
                    https://s3.example.com      | HTTPS_PROXY=a:1 https_proxy=b:2                 | http://b:2
                    https://s3.example.com      | HTTPS_PROXY=a:1 https_proxy=                    | none
                    https://s3.example.com      | http_proxy=a:1 HTTP_PROXY=a:1 ALL_PROXY=a:1     | none
                    http://s3.example.com       | HTTP_PROXY=http://user:pw@a/ HTTPS_PROXY=b:2    | http://a:80
                    http://s3.example.com       | https_proxy=a:1                                 | none
                    https://s3.example.com      | HTTPS_PROXY=a:1 NO_PROXY=*                      | none
                    https://s3.example.com      | HTTPS_PROXY=a:1 NO_PROXY=other,.EXAMPLE.com     | none
                    https://s3.example.com      | HTTPS_PROXY=a:1 NO_PROXY=s3.example.com         | none
                    https://s3.example.com      | HTTPS_PROXY=a:1 NO_PROXY=ample.com,,            | http://a:1
                    https://s3.example.com      | HTTPS_PROXY=a:1 NO_PROXY=* no_proxy=other       | http://a:1
                    https://s3.example.com:9000 | HTTPS_PROXY=a:1 NO_PROXY=example.com:9000       | none
                    https://s3.example.com:9000 | HTTPS_PROXY=a:1 NO_PROXY=example.com:9001       | http://a:1
                    """)
    void selectsProxy(String url, String environment, String expected) throws Exception {
        var variables =
                Arrays.stream(environment.split(" "))
                        .map(each -> each.split("=", 2))
                        .collect(Collectors.toMap(each -> each[0], each -> each[1]));

        var proxy = new ProxyRoutes(variables).select(HttpHost.create(url));

        assertThat(proxy.map(found -> ProxyRoutes.hostOf(found).toString()).orElse("none"))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1234#x", "1234?x", "1234/x", "1234^x"})
    void refusesUnencodedPasswordWithoutRepeatingIt(String password) {
        var routes =
                new ProxyRoutes(
                        Map.of("HTTPS_PROXY", "http://ops:%s@proxy:3128".formatted(password)));

        assertThatThrownBy(() -> routes.select(HttpHost.create("https://s3.example.com")))
                .hasMessageContaining("HTTPS_PROXY is not")
                .hasMessageNotContaining("1234")
                .hasNoCause();
    }

    @Test
    void givesPasswordOnlyToProxy() throws Exception {
        var routes = new ProxyRoutes(Map.of("HTTPS_PROXY", "http://user:pw@proxy:3128"));
        var store = HttpHost.create("https://s3.example.com:443");

        var proxy = routes.determineRoute(store, HttpClientContext.create()).getProxyHost();

        assertThat(routes.login(new AuthScope(proxy))).isNotNull();
        assertThat(routes.login(new AuthScope(store))).isNull();
    }
}
