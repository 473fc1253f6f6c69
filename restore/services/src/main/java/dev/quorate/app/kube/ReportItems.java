package dev.quorate.app.kube;

/// Receives the items of a report one at a time, because they may not fit in memory together. The
/// first arrives after the backups have been read and verified.
@FunctionalInterface
public interface ReportItems<T> {
    void add(T item);
}
