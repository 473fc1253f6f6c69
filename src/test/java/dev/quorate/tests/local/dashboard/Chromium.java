package dev.quorate.tests.local.dashboard;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.options.WaitUntilState;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// The Chromium or Chrome on the PATH, driven by Playwright. It resolves no host names, so it
/// reaches only the addresses that a test opens.
record Chromium(Playwright playwright, Browser browser) implements AutoCloseable {
    private static final List<String> PROGRAMS =
            List.of("chromium", "chromium-browser", "google-chrome");

    /// Skips the test if no browser is installed.
    static Chromium start() {
        var program =
                Arrays.stream(System.getenv("PATH").split(":"))
                        .flatMap(directory ->
                                PROGRAMS.stream().map(name -> Path.of(directory, name)))
                        .filter(Files::isExecutable)
                        .findFirst();
        assumeTrue(program.isPresent(), "no browser was found: install chromium or google-chrome");
        // The browser writes crash reports and a certificate database to the home directory.
        var environment =
                Map.of(
                        "PATH",
                        System.getenv("PATH"),
                        "HOME",
                        Path.of("target").toAbsolutePath().toString());
        var playwright =
                Playwright.create(
                        new Playwright.CreateOptions()
                                .setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        try {
            var options =
                    new BrowserType.LaunchOptions()
                            .setExecutablePath(program.orElseThrow())
                            .setEnv(environment)
                            .setArgs(
                                    List.of(
                                            "--disable-gpu",
                                            "--disable-quic",
                                            "--disable-background-networking",
                                            "--disable-component-update",
                                            "--disable-sync",
                                            "--no-proxy-server",
                                            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE"
                                                    + " 127.0.0.1"));
            return new Chromium(playwright, playwright.chromium().launch(options));
        } catch (RuntimeException failed) {
            playwright.close();
            throw failed;
        }
    }

    /// Opens a login link, and waits for the overview.
    static void logIn(Page page, String link) {
        page.navigate(link, new Page.NavigateOptions().setWaitUntil(WaitUntilState.COMMIT));
        page.waitForURL(URI.create(link).resolve("/").toString());
    }

    @Override
    public void close() {
        try (playwright) {
            browser.close();
        }
    }
}
