/// Fixtures for Debian hosts with systemd and SSH, kubeadm and Docker, and their own tests.
@NullMarked
package dev.quorate.tests.support.hosts;

import org.jspecify.annotations.NullMarked;
