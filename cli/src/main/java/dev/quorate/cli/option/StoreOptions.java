package dev.quorate.cli.option;

import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Which store a command uses, when it is not the one of the specification.
public final class StoreOptions {
    /// One that takes these options; those about schedules know no store but the cluster's own.
    private static final Pattern COMMAND =
            Pattern.compile("quorate (?:backup (?!schedule)|restore |dr )[^;:]*?-c [a-z0-9-]+");

    @Option(
            names = "--store",
            paramLabel = "ADDRESS",
            description =
                    "file:///DIR or s3://BUCKET/PREFIX (default: what the specification names, else"
                            + " the directory store of the home).")
    @Nullable String store;

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "Where the S3-compatible server of --store is: scheme, host and port.")
    @Nullable String endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "Its region, as it calls it.")
    @Nullable String region;

    @Option(
            names = "--s3-path-style",
            description = "The bucket stands in the path, not in the host name.")
    boolean pathStyle;

    @Option(
            names = "--s3-ca",
            paramLabel = "FILE",
            description = "PEM file of the authorities to trust for it instead of the JDK's.")
    @Nullable String ca;

    /// The address that was given; empty when none was.
    public Optional<StoreAddress> address(CommandLine commandLine) {
        if (store == null) {
            if (endpoint != null || region != null || pathStyle || ca != null) {
                throw new ParameterException(
                        commandLine, "--s3-... say how to reach a --store, and there is none");
            }
            return Optional.empty();
        }
        return Optional.of(
                StoreAddress.parse(
                        store,
                        StoreAddress.Options.parse(
                                Optional.ofNullable(endpoint),
                                Optional.ofNullable(region),
                                pathStyle,
                                Optional.ofNullable(ca))));
    }

    /// The same options as they are typed; empty when none was given.
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        add(arguments, "--store", store);
        add(arguments, "--s3-endpoint", endpoint);
        add(arguments, "--s3-region", region);
        if (pathStyle) {
            arguments.add("--s3-path-style");
        }
        add(arguments, "--s3-ca", ca);
        return arguments;
    }

    /// A sentence that says what to type next, about the same store: without these options its
    /// commands would look at the cluster's own.
    public String completed(String next) {
        return store == null || next.contains("--store")
                ? next
                : COMMAND.matcher(next)
                        .replaceAll(command ->
                                Matcher.quoteReplacement(
                                        command.group() + ShellText.behind(arguments())));
    }

    private static void add(List<String> arguments, String name, @Nullable String value) {
        if (value != null) {
            arguments.add(name);
            arguments.add(value);
        }
    }
}
