/// Sends conditions to webhooks, Alertmanager and commands, as configured in `daemon.yaml`.
@NullMarked
package dev.quorate.app.notify;

import org.jspecify.annotations.NullMarked;
