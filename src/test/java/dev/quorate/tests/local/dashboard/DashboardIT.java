package dev.quorate.tests.local.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/// Tests the dashboard and the API of a daemon whose cluster has had a bad script and a mass
/// deletion.
class DashboardIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int KEYS = 40;
    private static final int JUNK = 12;
    private static final String HOSTILE = "/<img src=x onerror=alert(1)>/";
    private static final String SPACED = "/two  spaces/key ";
    private static final int PHONE_WIDTH = 375;
    private static final String VALUE = "secret-value-";

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CreatedCluster cluster;
    private static ApiClient api;
    private static Instant scriptStart;
    private static Instant scriptRunning;
    private static Instant scriptEnd;

    @BeforeAll
    static void deleteKeys() throws Exception {
        var port = TestPorts.free();
        cluster = QUORATE.create("shop", 3, "3.6.18");
        etcdctl("put", HOSTILE + "key", VALUE);
        etcdctl("put", SPACED, VALUE);
        etcdctl("put", "/long/" + "k".repeat(3000), VALUE);
        QUORATE.succeed("backup", "now", "-c", "shop");
        QUORATE.start("daemon", "run", "--listen", "127.0.0.1:" + port);
        api = new ApiClient(port, QUORATE.succeed("ui", "--token").out().strip(), "shop");
        var endpoint = cluster.endpoints().getFirst();
        for (int i = 0; i < KEYS; i++) {
            cluster.etcdctl(endpoint, "put", "/orders/" + i, VALUE + i);
        }
        await("the daemon archives")
                .atMost(DEADLINE)
                .ignoreExceptions()
                .until(DashboardIT::archived);
        scriptStart = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        etcdctl("put", HOSTILE + "key", "overwritten");
        scriptRunning = Instant.now();
        for (int i = 0; i < JUNK; i++) {
            etcdctl("put", HOSTILE + "junk" + i, VALUE);
        }
        await("the script is archived").atMost(DEADLINE).until(DashboardIT::archived);
        scriptEnd = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        etcdctl("del", "--prefix", "/orders/");
        await("the deletion is archived and counted")
                .atMost(DEADLINE)
                .until(() ->
                        archived()
                                && api.send("/clusters/shop/activity")
                                        .body()
                                        .contains("\"deletes\":" + KEYS));
    }

    private static boolean archived() throws Exception {
        var status = api.get("/clusters/{name}", 200);
        return status.at("/protection/archivedRevision").equals(status.path("revision"));
    }

    private static String etcdctl(String... arguments) throws Exception {
        return cluster.etcdctl(cluster.endpoints().getFirst(), arguments);
    }

    @Test
    @Tag("journey")
    @Tag("smoke")
    void operatorLogsInSeesAMemberFailAndRecoverAndRestoresDeletedKeys() throws Exception {
        try (var chromium = Chromium.start()) {
            var page = chromium.browser().newPage();
            page.setDefaultTimeout(DEADLINE.toMillis());
            var stateRoot = "http://127.0.0.1:" + api.port() + "/";
            assertThat(statusOf(page, stateRoot)).isEqualTo(401);
            page.close();

            page = chromium.browser().newPage();
            page.setDefaultTimeout(DEADLINE.toMillis());
            var problems = recordProblems(page, stateRoot);
            var link = QUORATE.succeed("ui").out().strip();
            Chromium.logIn(page, link);
            assertThat(page.url()).isEqualTo(stateRoot);
            assertThat(statusOf(chromium.browser().newPage(), link))
                    .as("the link in another browser")
                    .isEqualTo(401);

            page.locator("td a", text("shop")).click();
            watchMemberFailAndRecover(page);
            unfoldWaits(page);

            page.locator("header a", text("Keys")).click();
            page.locator("main", text(HOSTILE)).waitFor();
            assertThat(page.locator("img").count()).isZero();
            assertThat(page.content()).doesNotContain(VALUE);

            page.locator("header a", text("Recovery")).click();
            restoreDeletedKeys(page);
            revertTypedRange(page);
            planTypedTime(page);
            assertThat(problems).isEmpty();

            // Stale data must not look current.
            page.evaluate("localStorage.clear()");
            page.locator("#offline").waitFor();
        }
    }

    @Test
    void nothingThatAnotherPortReceivesOpensTheApiOrAPage() throws Exception {
        try (var chromium = Chromium.start();
                var other = new OtherPort(url("/clusters/shop/keys"))) {
            Page page = keysPage(chromium);
            page.navigate(other.url());
            assertThat(page.evaluate("localStorage.length + document.cookie")).isEqualTo("0");
            page.evaluate("fetch('/again', {credentials: 'include'}).then(reply => reply.status)");
            page.locator("a").click();
            page.locator("#largest").waitFor();
            page.evaluate("url => location.assign(url)", other.url());
            page.waitForURL(other.url());

            var paths = new ArrayList<>(List.of("/", "/api/v1/openapi.json"));
            for (String tab : List.of("", "/keys", "/recovery", "/plan" + everyParameter())) {
                paths.add("/clusters/shop" + tab);
            }
            for (String path : api.document().path("paths").propertyNames()) {
                paths.add("/api/v1" + path.replace("{name}", "shop"));
            }
            for (String path : paths) {
                assertThat(other.replay(url(path)))
                        .as(path)
                        .hasSizeGreaterThan(2)
                        .containsOnly(401);
            }
        }
    }

    @Test
    void linksReloadAndBackWorkUntilTheSessionIsRevoked() {
        try (var chromium = Chromium.start()) {
            BrowserContext browser =
                    chromium.browser()
                            .newContext(
                                    new Browser.NewContextOptions()
                                            .setViewportSize(PHONE_WIDTH, 400));
            browser.setDefaultTimeout(DEADLINE.toMillis());
            Chromium.logIn(browser.newPage(), QUORATE.succeed("ui").out().strip());

            Page tab = browser.newPage();
            tab.navigate(url("/clusters/shop#history"));
            assertThat(tab.title()).isEqualTo("shop · Cluster · Quorate");
            tab.waitForFunction("scrollY > 500");

            tab.navigate(url("/clusters/shop/keys"));
            tab.evaluate("scrollTo(0, 200)");
            tab.reload();
            tab.locator("#largest").waitFor();
            tab.waitForFunction("scrollY === 200");

            tab.navigate(url("/api/v1/clusters"));
            assertThat(tab.locator("main pre").innerText()).contains("\"name\":\"shop\"");
            tab.goBack();
            tab.locator("#largest").waitFor();
            tab.waitForFunction("scrollY === 200");

            for (JsonNode each :
                    QUORATE.succeed("ui", "--list", "-o", "json").json().path("items")) {
                if (each.path("kind").asString().equalsIgnoreCase("session")) {
                    QUORATE.succeed("ui", "--revoke", each.path("id").asString());
                }
            }
            tab.reload();
            tab.locator("main", text("not logged in")).waitFor();
            assertThat(tab.content()).doesNotContain("shop");
        }
    }

    private static String url(String path) {
        return "http://127.0.0.1:" + api.port() + path;
    }

    @Test
    void loginErrorsCanBeReadOnAPhone() {
        try (var chromium = Chromium.start()) {
            Page page = phone(chromium);
            for (String path : List.of("/clusters/shop", "/login?code=used")) {
                assertThat(statusOf(page, url(path))).isEqualTo(401);

                assertThat(page.locator(".command code").first().innerText())
                        .contains("quorate ui");
                assertThat(page.evaluate("getComputedStyle(document.body).fontSize"))
                        .isEqualTo("14px");
                assertFitsThePhone(page);
            }
        }
    }

    @Test
    void keysKeepTheirSpacesAndLongOnesAreCut() {
        try (var chromium = Chromium.start()) {
            Page page = keysPage(chromium);

            assertThat(page.locator("#largest .key").allInnerTexts()).contains(SPACED);
            assertThat(
                            Objects.requireNonNull(
                                            page.locator("#largest .key", text("/long/"))
                                                    .boundingBox())
                                    .height)
                    .isLessThan(60);
            assertFitsThePhone(page);
        }
    }

    @Test
    void refreshKeepsTheFocusAndTheSelection() {
        try (var chromium = Chromium.start()) {
            Page page = keysPage(chromium);
            page.locator("#largest .key", text("/long/")).selectText();
            Object selected = page.evaluate("getSelection().toString()");
            awaitRefresh(page);
            assertThat(page.evaluate("getSelection().toString()"))
                    .isEqualTo(selected)
                    .asString()
                    .startsWith("/long/");

            // The text of this link changes with the cluster's health.
            page.locator("#verdict").focus();
            page.locator("#verdict").evaluate("link => link.textContent = 'EARLIER'");
            awaitRefresh(page);
            assertThat(page.evaluate("document.activeElement.id")).isEqualTo("verdict");
        }
    }

    @Test
    void sizesOfKeysAddUpAndTheRunningDatabaseHasItsOwn() throws Exception {
        await("key sizes")
                .atMost(DEADLINE)
                .until(() -> api.get("/clusters/{name}/keys", 200).path("snapshot").isObject());
        JsonNode usage = api.get("/clusters/{name}/keys", 200);
        long listed = 0;
        for (JsonNode prefix : usage.path("prefixes")) {
            listed += prefix.at("/size/bytes").asLong() + prefix.at("/size/historyBytes").asLong();
        }

        assertThat(usage.at("/snapshot/overheadBytes").asLong())
                .isPositive()
                .isEqualTo(usage.at("/snapshot/bytes").asLong() - listed);
        assertThat(usage.at("/database/inUseBytes").asLong()).isPositive();
        assertThat(usage.at("/database/revision").asLong()).isGreaterThan(KEYS);
    }

    private static Page phone(Chromium chromium) {
        Page page =
                chromium.browser()
                        .newPage(
                                new Browser.NewPageOptions()
                                        .setViewportSize(PHONE_WIDTH, 667)
                                        .setIsMobile(true));
        page.setDefaultTimeout(DEADLINE.toMillis());
        return page;
    }

    private static Page keysPage(Chromium chromium) {
        Page page = phone(chromium);
        Chromium.logIn(page, QUORATE.succeed("ui").out().strip());
        page.navigate(page.url() + "clusters/shop/keys");
        page.locator("#largest").waitFor();
        return page;
    }

    private static void assertFitsThePhone(Page page) {
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(PHONE_WIDTH);
    }

    private static void awaitRefresh(Page page) {
        String clock = page.locator("header .end").innerText().replaceAll(".*· ", "");
        page.locator("header .end", new Page.LocatorOptions().setHasNotText(clock)).waitFor();
    }

    /// Records script errors, violations of the content security policy and external requests.
    private static List<String> recordProblems(Page page, String stateRoot) {
        var problems = new ArrayList<String>();
        page.onPageError(problems::add);
        page.onConsoleMessage(message -> {
            // The browser reports the first request for each page, which has no session.
            if (message.type().equals("error") && !message.text().contains("status of 401")) {
                problems.add(message.text());
            }
        });
        page.onResponse(response -> {
            if (response.status() == 401 && !response.request().isNavigationRequest()) {
                problems.add("no session for " + response.url());
            }
        });
        page.onRequest(request -> {
            if (!request.url().startsWith(stateRoot)) {
                problems.add("request for " + request.url());
            }
        });
        return problems;
    }

    /// The page is never reloaded here, so it has to refresh itself.
    private static void watchMemberFailAndRecover(Page page) {
        var member = page.locator("#members tr", text("shop-3")).first();
        member.getByText("healthy").waitFor();

        // Otherwise the daemon could restart the member between two refreshes.
        QUORATE.succeed("cluster", "pause", "shop", "--reason", "test", "--yes");
        try {
            cluster.process("local-3").kill();
            member.getByText("down").waitFor();
            page.locator("#conditions", text("MemberUnhealthy")).waitFor();
        } finally {
            QUORATE.succeed("cluster", "resume", "shop", "--yes");
        }
        member.getByText("healthy").waitFor();
        page.locator("#history", text("repair")).waitFor();
        page.locator("#incidents tr", text("shop-3")).first().waitFor();
    }

    private static void unfoldWaits(Page page) throws IOException {
        recordPastWait("first wait");
        Locator first = page.locator("#waits td", text("first wait"));
        page.locator("#waits", text("first wait")).waitFor();
        assertThat(first.isVisible()).isFalse();
        page.locator("#waits summary").click();

        // This row becomes visible only if a refresh leaves the list unfolded.
        recordPastWait("second wait");
        page.locator("#waits td", text("second wait")).waitFor();
    }

    private static void recordPastWait(String text) throws IOException {
        StoredClusterState state = ManagerState.open(QUORATE.stateRoot()).clusterDirectory("shop");
        var wait = ClusterEvent.of(Instant.now(), "wait", text, "daemon");
        state.append(wait);
        state.append(wait.ended(Instant.now()));
    }

    private static void restoreDeletedKeys(Page page) throws Exception {
        page.locator("#timeline svg a[href*='spike=deletes'] rect").click();
        page.locator("#plan", text("Revert " + KEYS + " deletions under /orders/")).waitFor();
        var command = page.locator("#plan .command code").first().innerText();
        assertThat(etcdctl("get", "--prefix", "/orders/")).isBlank();

        assertThat(command)
                .matches(
                        "QUORATE_HOME=\\S+ quorate revert -c shop --deleted /orders/ --revisions"
                                + " \\d+");

        runInShell(command + " --yes");

        assertThat(etcdctl("get", "--prefix", "/orders/", "--print-value-only").lines())
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, KEYS).mapToObj(i -> VALUE + i).toList());
    }

    /// Runs a copied command in a new shell. Its last option stands for the operator's answer to
    /// the prompt.
    private static void runInShell(String command) throws Exception {
        var shell = new ProcessBuilder("sh", "-c", command).redirectErrorStream(true);
        shell.environment().putAll(QUORATE.environment());
        shell.environment().remove("QUORATE_HOME");
        shell.environment().put("PATH", Quorate.binDirectory() + ":" + System.getenv("PATH"));
        var process = shell.start();
        var output = process.inputReader().readAllAsString();
        assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
    }

    private static void revertTypedRange(Page page) throws Exception {
        page.locator("#since").fill(scriptStart.toString());
        page.locator("#until").fill(scriptEnd.toString());
        page.locator("#prefix").fill(HOSTILE);
        page.keyboard().press("Enter");

        page.locator("#plan", text("Revert the changes to keys under " + HOSTILE)).waitFor();
        assertThat(page.locator("#plan .facts").innerText())
                .containsSubsequence(
                        "Created", JUNK + " keys", "Overwritten", "1 key", "Deleted", "0 keys");
        assertThat(page.locator("img").count()).isZero();
        runInShell(page.locator("#plan .command code").innerText() + " --confirm shop");

        assertThat(etcdctl("get", "--prefix", HOSTILE).lines())
                .containsExactly(HOSTILE + "key", VALUE);
    }

    @Test
    void pageAndApiGiveTheSameRevertForARangeAndForASpikeOfPuts() throws Exception {
        String query =
                "?since=%s&until=%s&prefix=%s"
                        .formatted(scriptStart, scriptEnd, URLEncoder.encode(HOSTILE, UTF_8));

        JsonNode range = api.get("/clusters/{name}/revert-plan" + query, 200).at("/commands/0");
        JsonNode spike =
                api.get(
                        "/clusters/{name}/put-plan?from=%s&to=%s"
                                .formatted(scriptRunning, scriptEnd),
                        200);

        assertThat(range.at("/changes/keys").toString())
                .isEqualTo("{\"created\":%d,\"overwritten\":1,\"deleted\":0}".formatted(JUNK));
        assertThat(spike.path("commands")).contains(range);
        String command = range.at("/command/0/text").asString();
        assertThat(command)
                .matches(
                        "QUORATE_HOME=\\S+ quorate revert -c shop --prefix '/.x3cimg[^ <>]*'"
                                + " --revisions \\d+-\\d+");
        assertThat(api.page("/clusters/shop/plan" + query).replace("&#39;", "'"))
                .contains(command, JUNK + " keys")
                .doesNotContain("<img", VALUE);
    }

    @Test
    void rangeWithoutChangesHasNoCommand() throws Exception {
        JsonNode plan =
                api.get(
                        "/clusters/{name}/revert-plan?since=%s&until=%s&prefix=/orders/"
                                .formatted(scriptStart, scriptEnd),
                        200);

        assertThat(plan.path("commands")).isEmpty();
        assertThat(plan.at("/notes/0").asString()).contains("no changes to keys under /orders/");
    }

    /// A refresh in the middle of typing must keep the text and the focus.
    private static void planTypedTime(Page page) {
        page.locator("#time").fill("now");
        awaitRefresh(page);
        page.keyboard().type("-5s\n");

        page.waitForURL(url -> url.contains("time=now-5s"));
        assertThat(page.locator("#plan h2").first().innerText())
                .matches("Restore plan for [-0-9: ]+ UTC");
    }

    private static Page.LocatorOptions text(String text) {
        return new Page.LocatorOptions().setHasText(text);
    }

    @Test
    @Tag("journey")
    void everyPathMatchesTheOpenApiDocumentAndShowsNoValues() throws Exception {
        await("key sizes")
                .atMost(DEADLINE)
                .until(() -> api.get("/clusters/{name}/keys", 200).path("snapshot").isObject());
        var paths = api.document().path("paths").propertyNames();

        assertThat(paths).hasSizeGreaterThan(10);
        for (var path : paths) {
            var body = api.get(path + everyParameter(), 200);
            assertThat(body.toString()).doesNotContain(VALUE);
        }
        assertThat(api.get("/clusters/{name}/deletion-plan", 200).at("/deletions/0/keys").asInt())
                .isEqualTo(KEYS);
    }

    @Test
    void servesTheSameDocumentsAsTheCommands() {
        Map.of(
                        "/clusters", "cluster list",
                        "/clusters/{name}/history", "cluster history",
                        "/clusters/{name}/backups", "backup list",
                        "/clusters/{name}/window", "backup status",
                        "/clusters/{name}/schedules", "backup schedule list")
                // The daemon may change something between the two reads.
                .forEach((path, command) ->
                        await(path)
                                .atMost(DEADLINE)
                                .untilAsserted(() ->
                                        assertThat(withoutRpo(api.get(path, 200)))
                                                .isEqualTo(withoutRpo(documentOf(command)))));
    }

    /// The RPO is an age, which differs between two reads.
    private static JsonNode withoutRpo(JsonNode document) {
        document.findParents("rpoSeconds").forEach(row -> ((ObjectNode) row).put("rpoSeconds", 0));
        return document;
    }

    /// The API serves the recovery window without the archive's lag, which needs the cluster.
    private static JsonNode documentOf(String command) {
        var document = (ObjectNode) QUORATE.run((command + " -o json").split(" ")).json();
        return document.without("archive");
    }

    @Test
    void reportsErrorsAsTheCommandsDo() throws Exception {
        var unknown = new ApiClient(api.port(), api.token(), "nowhere");
        String ofCommand =
                QUORATE.run("cluster", "status", "nowhere", "-o", "json").json().toString();
        String withHome = "\"text\":\"QUORATE_HOME=" + QUORATE.stateRoot() + " quorate ";
        assertThat(unknown.get("/clusters/{name}", 404))
                .hasToString(ofCommand.replace("\"text\":\"quorate ", withHome));
        for (var path : api.document().path("paths").propertyNames()) {
            if (path.contains("{name}")) {
                unknown.get(path + everyParameter(), 404);
            }
        }

        api.get("/clusters/{name}/activity?from=yesterday", 400);
        api.get("/clusters/{name}/activity?from=2999-01-01T00:00:00Z", 400);
        api.get("/clusters/{name}/restore-plan", 400);
        api.get("/clusters/{name}/revert-plan?prefix=/&since=" + scriptStart, 400);
        api.get(
                "/clusters/{name}/revert-plan?since=%s&until=%s".formatted(scriptStart, scriptEnd),
                400);
        api.get(
                "/clusters/{name}/revert-plan?prefix=/&since=%s&until=%s"
                        .formatted(scriptEnd, scriptStart),
                400);
        assertThat(api.send("/clusters/shop/values").body()).contains("NOT_FOUND");
    }

    private static String everyParameter() {
        return "?at=%s&since=%s&until=%s&prefix=/".formatted(Instant.now(), scriptStart, scriptEnd);
    }

    private static int statusOf(Page page, String url) {
        return Objects.requireNonNull(page.navigate(url)).status();
    }
}
