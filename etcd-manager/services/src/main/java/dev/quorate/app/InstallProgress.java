package dev.quorate.app;

import dev.quorate.manager.release.ReleaseProgress;

/// Reports the progress of an etcd installation: one line per phase, and byte counts for long
/// phases.
final class InstallProgress implements ReleaseProgress, AutoCloseable {

    private final ProgressListener.Transfer progress;
    private String phase = "";
    private long seen;

    InstallProgress(ProgressListener listener) {
        this.progress = listener.transfer();
    }

    @Override
    public void phase(String text) {
        phase = text;
        seen = 0;
        progress.note(text);
    }

    @Override
    public void bytes(long done, long total) {
        if (seen == 0) {
            progress.started(phase, total);
        }
        progress.transferred(done - seen);
        seen = done;
    }

    @Override
    public void close() {
        progress.close();
    }
}
