package dev.quorate.app.top;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectDecoder;

/// Says which keys to rank, and how.
///
/// @param limit the number of rows in each ranking
public record TopRequest(
        KeyScope.Prefix keys, Ranking.Order order, int limit, ObjectDecoder decoder) {}
