package dev.quorate.tests.local.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;

import dev.quorate.ShellText;
import dev.quorate.app.notify.RunbookUrl;
import dev.quorate.app.status.model.Condition;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Builds the documentation site, and uses it in a browser.
class DocumentationSiteIT {
    @TempDir private Path directory;

    @Test
    void siteFindsAndShowsPagesWithoutOtherServers() throws Exception {
        Workstation.withoutTools(Guide.ROOT)
                .succeed(".github/site/build " + ShellText.quoted(directory + "/quorate"));
        HttpServer server =
                SimpleFileServer.createFileServer(
                        new InetSocketAddress("127.0.0.1", 0),
                        directory,
                        SimpleFileServer.OutputLevel.NONE);
        server.start();
        try (var chromium = Chromium.start()) {
            String site = "http://127.0.0.1:%d/quorate/".formatted(server.getAddress().getPort());
            Page page = chromium.browser().newPage();
            var requests = new ArrayList<String>();
            page.route(
                    "**/*",
                    route -> {
                        requests.add(route.request().url());
                        if (route.request().url().startsWith(site)) {
                            route.resume();
                        } else {
                            route.abort();
                        }
                    });

            page.navigate(site);
            awaitResult(page, "QuorumLost", "#quorumlost");
            awaitResult(page, "recover-quorum", "#quorate-dr-recover-quorum");
            awaitResult(page, "mvcc: database space exceeded", "guide/defrag.html");
            page.screenshot(
                    new Page.ScreenshotOptions()
                            .setPath(Path.of("target/screenshots/site-search.png")));

            var runbook = new RunbookUrl(URI.create(site + "reference/conditions.html"));
            for (Condition.Reason reason : Condition.Reason.values()) {
                page.navigate(runbook.of(reason));
                assertThat(page.locator("h3:target").textContent()).startsWith(reason.text());
            }

            page.navigate(site + "guide/clients.html");
            assertThat(page.locator("article ol:first-of-type > li pre").count())
                    .as("code in the steps of one list")
                    .isEqualTo(3);
            page.navigate(site + "ARCHITECTURE.html");
            assertThat(requests).isNotEmpty().allMatch(url -> url.startsWith(site));
        } finally {
            server.stop(0);
        }
    }

    private static void awaitResult(Page page, String query, String target) {
        page.locator("input[name=query]").fill(query);
        page.keyboard().press("End");
        page.locator(".md-search-result a[href*='%s']".formatted(target)).first().waitFor();
    }

    @Test
    void brokenLinksAndAnchorsFailTheBuild() throws IOException {
        Workstation shell = Workstation.withoutTools(directory);
        shell.succeed(
                "cp -r %s/{.github,LICENSE} .; mkdir docs; touch README.md"
                        .formatted(ShellText.quoted(Guide.ROOT.toString())));
        Files.writeString(
                directory.resolve("docs/README.md"), "# Index\n\n- [Overview](../README.md)\n");
        shell.succeed(".github/site/build");

        for (String target : List.of("missing.md", "README.md#missing")) {
            Files.writeString(directory.resolve("README.md"), "[link](docs/%s)".formatted(target));
            assertThat(shell.run(".github/site/build").expect(1).toString()).contains(target);
        }
    }

    @Test
    void refusesToReplaceOtherFiles() throws IOException {
        Path file = Files.createFile(directory.resolve("notes"));

        Workstation.withoutTools(Guide.ROOT)
                .run(".github/site/build " + ShellText.quoted(directory.toString()))
                .expect(2);

        assertThat(file).exists();
    }
}
