package dev.quorate.manager.spec.value;

/// An absolute path on the host of a member. It is not a `java.nio.file.Path`, so that a path on
/// another machine cannot be passed to a file operation on this one.
public record HostPath(String text) {

    /// Returns the path of an entry in this directory.
    public HostPath resolve(String name) {
        return new HostPath(text + "/" + name);
    }

    @Override
    public String toString() {
        return text;
    }
}
