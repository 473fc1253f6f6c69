package dev.quorate.tests.local.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/// Calls the API with a bearer token, and checks each response against the daemon's OpenAPI
/// document.
///
/// @param cluster replaces `{name}` in paths
record ApiClient(int port, String token, String cluster) {
    private static final JsonMapper JSON = new JsonMapper();

    JsonNode document() throws IOException, InterruptedException {
        return JSON.readTree(send("/openapi.json").body());
    }

    /// @param target a path of the document, with any query
    JsonNode get(String target, int status) throws IOException, InterruptedException {
        var response = send(target.replace("{name}", cluster));
        assertThat(response.statusCode()).as("%s: %s", target, response.body()).isEqualTo(status);
        var document = document();
        var schema =
                (ObjectNode)
                        document.required("paths")
                                .required(target.split("\\?", -1)[0])
                                .at(
                                        "/get/responses/%s/content/application~1json/schema"
                                                .formatted(status == 200 ? "200" : "default"));
        // Clients must accept new fields, but the document must not omit any current field.
        document.at("/components/schemas")
                .forEach(each -> ((ObjectNode) each).put("additionalProperties", false));
        schema.set("components", document.required("components"));
        var body = JSON.readTree(response.body());
        assertThat(
                        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                                .getSchema(schema)
                                .validate(body))
                .as("%s: %s", target, body)
                .isEmpty();
        return body;
    }

    HttpResponse<String> send(String target) throws IOException, InterruptedException {
        return request("/api/v1" + target);
    }

    /// Returns the HTML of a page of the dashboard.
    String page(String target) throws IOException, InterruptedException {
        return request(target).body();
    }

    private HttpResponse<String> request(String target) throws IOException, InterruptedException {
        var request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + target))
                        .header("Authorization", "Bearer " + token)
                        .timeout(Duration.ofMinutes(1));
        try (var client = HttpClient.newHttpClient()) {
            return client.send(request.build(), BodyHandlers.ofString());
        }
    }
}
