/// Fixtures for Debian hosts with systemd and SSH, kubeadm and Docker, and tests of the packages
/// and of `daemon install` on such hosts.
@NullMarked
package dev.quorate.tests.hosts;

import org.jspecify.annotations.NullMarked;
