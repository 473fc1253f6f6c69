package dev.quorate.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;

import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Sends the daemon's log to standard error, and limits libraries to warnings.
public final class DaemonLog {
    /// The loggers of libraries that the daemon does not use. Quorate reports each failed call
    /// itself.
    private static final List<String> SILENCED =
            List.of(
                    // Quotes a proxy variable, with its password, if it cannot parse it.
                    "software.amazon.awssdk.utils.internal.proxy",
                    // Warns about sections of ~/.aws/config that only the AWS CLI uses.
                    "software.amazon.awssdk.profiles",
                    // These log every failed request, whose URL may have a SAS.
                    "com.azure",
                    "com.microsoft.aad",
                    "reactor",
                    // Logs jetcd's retries.
                    "io.etcd.jetcd.impl",
                    // Warns when a broken WebSocket is closed.
                    "io.fabric8");

    /// Warns about every name that does not resolve. Quorate reports the failed call itself.
    private static final String GRPC_CHANNELS = "io.grpc.internal.ManagedChannelImpl";

    private DaemonLog() {}

    /// Configures logging. Call it before any logger is created; a backend that is already active
    /// stays.
    public static void configure(LogFormat format, boolean stackTraces) {
        System.setProperty("slf4j.internal.verbosity", "WARN");
        System.setProperty("slf4j.provider", "ch.qos.logback.classic.spi.LogbackServiceProvider");
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            return;
        }
        // By default, logback writes everything to standard output.
        context.reset();
        var lines = new LogLayout(format, stackTraces);
        lines.setContext(context);
        lines.start();
        var appender = new OutputStreamAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.setEncoder(lines);
        appender.setOutputStream(new FileOutputStream(FileDescriptor.err));
        appender.start();
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(appender);
        SILENCED.forEach(name -> context.getLogger(name).setLevel(Level.OFF));
        context.getLogger(GRPC_CHANNELS).setLevel(Level.ERROR);
        context.getLogger("dev.quorate").setLevel(Level.INFO);
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        if (format == LogFormat.JSON) {
            var printed = new PrintStream(new PrintedLines(), true, StandardCharsets.UTF_8);
            System.setOut(printed);
            System.setErr(printed);
        }
    }

    /// Returns a listener that logs the messages that a command would print.
    public static ProgressListener progress() {
        var log = LoggerFactory.getLogger(Daemon.class);
        return new ProgressListener() {
            @Override
            public void report(Kind kind, String message) {
                (kind == Kind.WARNING ? log.atWarn() : log.atInfo()).log(message);
            }

            @Override
            public Transfer transfer() {
                return new Transfer() {
                    @Override
                    public void report(Kind kind, String message) {
                        log.info(message);
                    }

                    @Override
                    public void close() {}
                };
            }
        };
    }

    /// Logs the error that ends the daemon.
    public static void failed(OperatorException failure) {
        LoggerFactory.getLogger(Daemon.class)
                .atError()
                .addKeyValue("reason", failure.code().name())
                .addKeyValue("next", failure.remedy())
                .log(failure.problem());
    }

    /// Logs each line that is printed to a standard stream.
    private static final class PrintedLines extends ByteArrayOutputStream {
        @Override
        public synchronized void flush() {
            var text = toString(StandardCharsets.UTF_8);
            if (text.endsWith("\n")) {
                reset();
                LoggerFactory.getLogger("stderr").warn(text.stripTrailing());
            }
        }
    }
}
