package dev.quorate.backup.store.s3;

import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Kind;
import dev.quorate.backup.store.remote.ServerClock;
import dev.quorate.manager.spec.value.StoreAddress;

import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// Counts each attempt of each request to a bucket, and reads the server's clock in the responses.
final class RequestMeter implements ExecutionInterceptor {
    private static final ExecutionAttribute<Instant> SENT_AT =
            new ExecutionAttribute<>("QuorateSentAt");

    private final StoreAddress address;
    private volatile Optional<Duration> clockAhead = Optional.empty();

    RequestMeter(StoreAddress address) {
        this.address = address;
    }

    Optional<Duration> clockAhead() {
        return clockAhead;
    }

    @Override
    public void beforeTransmission(
            Context.BeforeTransmission context, ExecutionAttributes attributes) {
        StoreRequests.count(address, kind(context, attributes));
        attributes.putAttribute(SENT_AT, Instant.now());
    }

    @Override
    public void afterTransmission(
            Context.AfterTransmission context, ExecutionAttributes attributes) {
        // A long request, such as an upload, would hide a skew.
        if (clockAhead.isEmpty() || kind(context, attributes) == Kind.HEAD) {
            Instant sentAt = attributes.getAttribute(SENT_AT);
            clockAhead =
                    context.httpResponse()
                            .firstMatchingHeader("Date")
                            .flatMap(ServerClock::parse)
                            .map(theirs -> ServerClock.ahead(sentAt, Instant.now(), theirs));
        }
    }

    private static Kind kind(Context.BeforeTransmission context, ExecutionAttributes attributes) {
        if (attributes.getAttribute(SdkExecutionAttribute.OPERATION_NAME).startsWith("List")) {
            return Kind.LIST;
        }
        return Kind.ofMethod(context.httpRequest().method().name());
    }
}
