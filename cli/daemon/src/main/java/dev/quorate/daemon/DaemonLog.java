package dev.quorate.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;

import org.slf4j.LoggerFactory;

/// Sends the daemon's log to standard error, and limits libraries to warnings.
public final class DaemonLog {
    /// The AWS SDK's logger that quotes a proxy variable, with its password, if it cannot parse it.
    public static final String PROXY_PARSER = "software.amazon.awssdk.utils.internal.proxy";

    /// The logger of jetcd's retries. Quorate reports the failed call itself.
    public static final String ETCD_RETRIES = "io.etcd.jetcd.impl";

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
        var appender = new ConsoleAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.setTarget("System.err");
        appender.setEncoder(lines);
        appender.start();
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(appender);
        context.getLogger(PROXY_PARSER).setLevel(Level.OFF);
        context.getLogger(ETCD_RETRIES).setLevel(Level.OFF);
        context.getLogger("dev.quorate").setLevel(Level.INFO);
    }
}
