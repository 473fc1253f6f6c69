package dev.quorate.web.pages;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Holds the title, the tabs and the data age that `layout.jte` shows around every page.
///
/// @param url the address from which the page refreshes itself; null if it does not
/// @param probedAt the oldest probe that the page is based on
record Frame(
        String title,
        @Nullable String url,
        List<Link> tabs,
        Optional<Instant> probedAt,
        Instant now) {
    /// @param active whether the link leads to what is shown now
    record Link(String text, String url, boolean active) {
        /// Returns the value of `aria-current`. The templates omit an attribute that is null.
        @Nullable String current() {
            return active ? "true" : null;
        }
    }

    Optional<Duration> age() {
        return probedAt.map(time -> Duration.between(time, now))
                .map(age -> age.isNegative() ? Duration.ZERO : age);
    }
}
