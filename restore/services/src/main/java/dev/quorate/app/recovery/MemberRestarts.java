package dev.quorate.app.recovery;

import java.io.IOException;
import java.util.List;

/// Starts the stopped members of an adopted cluster on their own data, which loses nothing.
public interface MemberRestarts {
    /// A member that is stopped and has its data.
    interface Stopped {
        /// Returns the member's name.
        String member();

        /// Starts the member without waiting for it, and returns a line of progress.
        String restart() throws IOException, InterruptedException;
    }

    /// Returns the members to start. There are none unless a majority has its data: members that
    /// start empty could overwrite the others.
    List<Stopped> restartable() throws IOException, InterruptedException;
}
