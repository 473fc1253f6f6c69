package dev.quorate.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// A versioned bucket in memory that is as strict as AWS, where S3Proxy and MinIO are lenient:
///
/// - A listing has control characters as `&#x1;`, unless the request asks for URL encoding.
/// - Times have whole seconds, and a multipart upload has the time at which it began.
///
/// It checks no signatures, and lists everything on one page.
public final class StrictS3 implements AutoCloseable {
    /// The ways in which other products differ.
    public enum Quirk {
        /// Cloudflare R2: all parts but the last must have the same size.
        EQUAL_PARTS,
        /// An AWS directory bucket.
        NO_CONTENT_MD5,
        IGNORES_ENCODING_TYPE
    }

    private static final String BUCKET = "backups";
    private static final DateTimeFormatter HTTP_DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
                    .withZone(ZoneOffset.UTC);

    /// @param content null for a delete marker
    private record Version(int id, Instant time, byte @Nullable [] content) {}

    private record Upload(String key, Instant began, TreeMap<Integer, byte[]> parts) {}

    private record Response(int status, byte[] body) {
        static Response xml(String xml) {
            return new Response(200, xml.getBytes(UTF_8));
        }

        static Response error(int status, String code, String message) {
            String error = tag("Error", tag("Code", code) + tag("Message", message));
            return new Response(status, error.getBytes(UTF_8));
        }
    }

    private final Set<Quirk> quirks;
    private final HttpServer server;

    /// The newest version of each key is the first.
    private final TreeMap<String, List<Version>> objects = new TreeMap<>();

    private final Map<String, Upload> uploads = new TreeMap<>();
    private final List<Integer> partSizes = new ArrayList<>();
    private Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private int ids;

    public StrictS3(Quirk... quirks) throws IOException {
        this.quirks = Set.of(quirks);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.start();
    }

    public S3Address address(String prefix) {
        var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        return new S3Address(
                BUCKET,
                prefix,
                new S3Options(Optional.of(endpoint), Optional.empty(), true, Optional.empty()));
    }

    /// Opens the folder `etcd`, as it is now or as it was at a time.
    public BackupStore open(Optional<Instant> time) {
        return Stores.open(
                address("etcd").asOf(time),
                TestStoreSettings.withKeys(StoreSettings.DEFAULT, new S3Keys("key", "secret")));
    }

    /// Advances the bucket's clock, which otherwise stands still, and returns the new time.
    public synchronized Instant tick() {
        now = now.plusSeconds(10);
        return now;
    }

    public synchronized void put(String key, byte[] content) {
        add(key, now, content);
    }

    /// Begins an upload as another writer, and returns the action that completes it.
    public synchronized Runnable beginUpload(String key, byte[] content) {
        String id = begin(key);
        requireNonNull(uploads.get(id)).parts().put(1, content);
        return () -> complete(id);
    }

    public synchronized List<String> keysOfUploads() {
        return uploads.values().stream().map(Upload::key).toList();
    }

    /// Returns the sizes of the parts of the last completed upload.
    public synchronized List<Integer> partSizes() {
        return List.copyOf(partSizes);
    }

    private void add(String key, Instant time, byte @Nullable [] content) {
        List<Version> versions = objects.computeIfAbsent(key, _ -> new ArrayList<>());
        versions.addFirst(new Version(++ids, time, content));
        versions.sort(Comparator.comparing(Version::time).reversed());
    }

    private String begin(String key) {
        String id = Integer.toString(++ids);
        uploads.put(id, new Upload(key, now, new TreeMap<>()));
        return id;
    }

    private synchronized Response complete(String id) {
        Upload upload = requireNonNull(uploads.get(id));
        List<Integer> sizes = upload.parts().values().stream().map(part -> part.length).toList();
        if (quirks.contains(Quirk.EQUAL_PARTS)
                && Set.copyOf(sizes.subList(0, sizes.size() - 1)).size() > 1) {
            return Response.error(
                    400, "InvalidPart", "All non-trailing parts must have the same length.");
        }
        partSizes.clear();
        partSizes.addAll(sizes);
        var whole = new ByteArrayOutputStream();
        upload.parts().values().forEach(whole::writeBytes);
        add(upload.key(), upload.began(), whole.toByteArray());
        uploads.remove(id);
        return Response.xml("<CompleteMultipartUploadResult/>");
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Response response = respond(exchange, exchange.getRequestBody().readAllBytes());
            // On a reused connection, the JDK's server delays each body by 40 ms.
            exchange.getResponseHeaders().set("Connection", "close");
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.getResponseHeaders()
                        .set("Content-Length", Integer.toString(response.body().length));
                exchange.sendResponseHeaders(response.status(), -1);
                return;
            }
            int length = response.body().length;
            exchange.sendResponseHeaders(response.status(), length == 0 ? -1 : length);
            exchange.getResponseBody().write(response.body());
        }
    }

    private synchronized Response respond(HttpExchange exchange, byte[] body) {
        Map<String, String> query = queryOf(exchange.getRequestURI());
        String key = exchange.getRequestURI().getPath().replaceFirst("/[^/]+/?", "");
        String method = exchange.getRequestMethod();
        if (key.isEmpty()) {
            return ofBucket(query);
        }
        if (quirks.contains(Quirk.NO_CONTENT_MD5)
                && exchange.getRequestHeaders().containsKey("Content-MD5")) {
            return Response.error(
                    501, "NotImplemented", "This bucket does not support Content Md5 header.");
        }
        if (exchange.getRequestHeaders().containsKey("If-None-Match")
                && find(key, null).isPresent()) {
            return Response.error(412, "PreconditionFailed", "The object exists.");
        }
        if (query.containsKey("uploads")) {
            return Response.xml(tag("InitiateMultipartUploadResult", tag("UploadId", begin(key))));
        }
        if (query.containsKey("uploadId")) {
            exchange.getResponseHeaders().set("ETag", "\"part\"");
            return ofUpload(method, query, body);
        }
        if (method.equals("PUT") || method.equals("DELETE")) {
            add(key, now, method.equals("PUT") ? body : null);
            return Response.xml("");
        }
        return find(key, query.get("versionId"))
                .map(version -> download(exchange, version))
                .orElse(Response.error(404, "NoSuchKey", "The key does not exist."));
    }

    private Response ofUpload(String method, Map<String, String> query, byte[] body) {
        String id = requireNonNull(query.get("uploadId"));
        if (!uploads.containsKey(id)) {
            return Response.error(404, "NoSuchUpload", "The upload does not exist.");
        }
        if (method.equals("POST")) {
            return complete(id);
        }
        if (method.equals("PUT")) {
            requireNonNull(uploads.get(id))
                    .parts()
                    .put(Integer.valueOf(query.get("partNumber")), body);
        } else {
            uploads.remove(id);
        }
        return Response.xml("");
    }

    private Optional<Version> find(String key, @Nullable String id) {
        return objects.getOrDefault(key, List.of()).stream()
                .filter(version -> id == null || id.equals(Integer.toString(version.id())))
                .findFirst()
                .filter(version -> version.content() != null);
    }

    private static Response download(HttpExchange exchange, Version version) {
        byte[] content = requireNonNull(version.content());
        exchange.getResponseHeaders().set("ETag", "\"%d\"".formatted(version.id()));
        exchange.getResponseHeaders().set("Last-Modified", HTTP_DATE.format(version.time()));
        String range = exchange.getRequestHeaders().getFirst("Range");
        if (range == null) {
            return new Response(200, content);
        }
        String[] ends = range.substring("bytes=".length()).split("-", -1);
        int first = Integer.parseInt(ends[0]);
        int end = ends[1].isEmpty() ? content.length : Integer.parseInt(ends[1]) + 1;
        if (first >= content.length) {
            return Response.error(416, "InvalidRange", "The range is not satisfiable.");
        }
        exchange.getResponseHeaders()
                .set("Content-Range", "bytes %d-%d/%d".formatted(first, end - 1, content.length));
        return new Response(206, Arrays.copyOfRange(content, first, end));
    }

    private Response ofBucket(Map<String, String> query) {
        if (query.containsKey("versioning")) {
            return Response.xml(tag("VersioningConfiguration", tag("Status", "Enabled")));
        }
        if (query.containsKey("object-lock")) {
            return Response.error(404, "ObjectLockConfigurationNotFoundError", "No lock.");
        }
        boolean encoded =
                query.containsKey("encoding-type") && !quirks.contains(Quirk.IGNORES_ENCODING_TYPE);
        String prefix = query.getOrDefault("prefix", "");
        String head = tag("IsTruncated", false) + (encoded ? tag("EncodingType", "url") : "");
        if (query.containsKey("uploads")) {
            return Response.xml(
                    tag("ListMultipartUploadsResult", head + listUploads(prefix, encoded)));
        }
        if (query.containsKey("versions")) {
            return Response.xml(tag("ListVersionsResult", head + listVersions(prefix, encoded)));
        }
        return Response.xml(
                tag(
                        "ListBucketResult",
                        head + listObjects(prefix, query.containsKey("delimiter"), encoded)));
    }

    private String listUploads(String prefix, boolean encoded) {
        var xml = new StringBuilder();
        uploads.forEach((id, upload) -> {
            if (upload.key().startsWith(prefix)) {
                String key = tag("Key", escape(upload.key(), encoded));
                xml.append(
                        tag(
                                "Upload",
                                key + tag("UploadId", id) + tag("Initiated", upload.began())));
            }
        });
        return xml.toString();
    }

    private String listVersions(String prefix, boolean encoded) {
        var xml = new StringBuilder();
        for (String key : keysBelow(prefix)) {
            for (Version version : requireNonNull(objects.get(key))) {
                String entry = entry(key, version, encoded) + tag("VersionId", version.id());
                xml.append(tag(version.content() == null ? "DeleteMarker" : "Version", entry));
            }
        }
        return xml.toString();
    }

    private String listObjects(String prefix, boolean delimited, boolean encoded) {
        var xml = new StringBuilder();
        var folders = new TreeSet<String>();
        for (String key : keysBelow(prefix)) {
            Optional<Version> current = find(key, null);
            int slash = key.indexOf('/', prefix.length());
            if (current.isPresent() && delimited && slash >= 0) {
                folders.add(key.substring(0, slash + 1));
            } else if (current.isPresent()) {
                xml.append(tag("Contents", entry(key, current.get(), encoded)));
            }
        }
        folders.forEach(folder ->
                xml.append(tag("CommonPrefixes", tag("Prefix", escape(folder, encoded)))));
        return xml.toString();
    }

    private List<String> keysBelow(String prefix) {
        return objects.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    private static String entry(String key, Version version, boolean encoded) {
        return tag("Key", escape(key, encoded))
                + tag("LastModified", version.time())
                + tag("Size", version.content() == null ? 0 : version.content().length);
    }

    private static String escape(String key, boolean encoded) {
        if (encoded) {
            return URLEncoder.encode(key, UTF_8).replace("%2F", "/");
        }
        return Pattern.compile("[\\x00-\\x1f&<>]")
                .matcher(key)
                .replaceAll(found -> "&#x%x;".formatted((int) found.group().charAt(0)));
    }

    private static String tag(String name, Object content) {
        return "<%1$s>%2$s</%1$s>".formatted(name, content);
    }

    private static Map<String, String> queryOf(URI uri) {
        var query = new HashMap<String, String>();
        for (String parameter : Optional.ofNullable(uri.getRawQuery()).orElse("").split("&", -1)) {
            String[] parts = parameter.split("=", 2);
            query.put(parts[0], parts.length == 2 ? URLDecoder.decode(parts[1], UTF_8) : "");
        }
        return query;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
