package dev.quorate.backup.store.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.regex.Pattern;

/// Keeps every listing of a client readable, whatever the bucket contains. A name may have control
/// characters, which XML 1.0 cannot represent, so one foreign object would fail the whole listing.
final class ListingEncoding implements ExecutionInterceptor {
    /// Matches the characters below the space that XML forbids, also as references.
    private static final Pattern FORBIDDEN =
            Pattern.compile(
                    "[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1f]|&#x0*(?i:[0-8bcef]|1[0-9a-f]);"
                            + "|&#0*(?:[0-8]|1[124-9]|2[0-9]|3[01]);");

    /// Asks for URL-encoded names. The SDK decodes them if the response says that they are encoded.
    @Override
    public SdkRequest modifyRequest(Context.ModifyRequest context, ExecutionAttributes attributes) {
        return switch (context.request()) {
            case ListObjectsV2Request list ->
                    list.toBuilder().encodingType(EncodingType.URL).build();
            case ListObjectVersionsRequest list ->
                    list.toBuilder().encodingType(EncodingType.URL).build();
            case ListMultipartUploadsRequest list ->
                    list.toBuilder().encodingType(EncodingType.URL).build();
            case SdkRequest other -> other;
        };
    }

    /// Replaces the control characters from a server that ignores the request. A name with a space
    /// is no valid key either, and sorts at the same place among the valid ones.
    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        if (context.responseBody().isEmpty()
                || context.httpRequest()
                        .firstMatchingRawQueryParameter("encoding-type")
                        .isEmpty()) {
            return context.responseBody();
        }
        try (InputStream body = context.responseBody().get()) {
            // This charset leaves all other bytes as they are.
            var xml = new String(body.readAllBytes(), ISO_8859_1);
            return Optional.of(
                    new ByteArrayInputStream(
                            FORBIDDEN.matcher(xml).replaceAll(" ").getBytes(ISO_8859_1)));
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }
}
