package dev.quorate.app.activity;

import dev.quorate.app.cluster.HistoryItem;

import java.util.List;

/// The result of `cluster history`. Both lists are oldest first.
///
/// @param items the operations and events
public record HistoryReport(List<HistoryItem> items, List<IncidentPeriod> incidents) {}
