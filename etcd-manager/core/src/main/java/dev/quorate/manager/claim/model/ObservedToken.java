package dev.quorate.manager.claim.model;

/// A fencing token from an authentic source: a host's record, or an object that a trusted key has
/// signed.
///
/// @param source for messages, such as `host h2`
public record ObservedToken(FencingToken token, String source) {
    public static final String STORE = "the backup store";

    public static ObservedToken onHost(String host, FencingToken token) {
        return new ObservedToken(token, "host " + host);
    }

    public static ObservedToken inStore(FencingToken token) {
        return new ObservedToken(token, STORE);
    }

    public boolean fromStore() {
        return source.equals(STORE);
    }
}
