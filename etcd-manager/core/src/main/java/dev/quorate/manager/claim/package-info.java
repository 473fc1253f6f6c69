/// Decides whether this manager may still change a cluster, and with which settings. [ClaimState]
/// keeps its claim (ADR 11), and [SettingsGate] guards the settings in force (ADR 12).
/// `StoreClaims` and `FencedStore` apply both to a backup store.
@NullMarked
package dev.quorate.manager.claim;

import org.jspecify.annotations.NullMarked;
